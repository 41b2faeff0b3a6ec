// Writes the plain manifests of packaging/kubernetes from the Helm chart beside them.
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { condaPrograms } from './conda-programs.ts';

/** The package of conda-forge that has helm. */
export const HELM = 'kubernetes-helm=4.2.0';
/** Where chart and manifests are. */
export const KUBERNETES_FOLDER = join(import.meta.dirname, '..', 'packaging', 'kubernetes');

const HEAD = '# Made from the chart by `pnpm manifests`. Change that, and not this file.\n';
const NAMESPACE = `apiVersion: v1
kind: Namespace
metadata:
  name: holdfast
  labels: { pod-security.kubernetes.io/enforce: privileged }
`;

/** The text of each manifest, by the name of its file. Snapshots have their own, which a cluster without their kinds would refuse. */
export async function manifests(): Promise<Record<string, string>> {
  const helm = join(await condaPrograms(HELM), 'helm');
  const chart = ['holdfast', join(KUBERNETES_FOLDER, 'chart'), '--namespace=holdfast'];
  const render = (...options: string[]): string =>
    execFileSync(helm, ['template', ...chart, ...options], { encoding: 'utf8' });
  const only = (file: string, group: string): string =>
    render(`--api-versions=${group}.storage.k8s.io/v1`, `--show-only=templates/${file}`);
  return {
    'holdfast.yaml': `${HEAD}${NAMESPACE}${render()}`,
    'snapshots.yaml': `${HEAD}${only('snapshots.yaml', 'snapshot')}`,
    'group-snapshots.yaml': `${HEAD}${only('group-snapshots.yaml', 'groupsnapshot')}`,
  };
}

if (import.meta.main)
  for (const [name, text] of Object.entries(await manifests()))
    writeFileSync(join(KUBERNETES_FOLDER, name), text);
