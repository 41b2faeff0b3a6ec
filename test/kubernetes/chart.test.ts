import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { lacksConda } from '../../scripts/conda-programs.ts';
import { HELM, KUBERNETES_FOLDER, manifests } from '../../scripts/manifests.ts';

const textOf = (path: string): string => readFileSync(join(KUBERNETES_FOLDER, path), 'utf8');

interface PodTemplate {
  readonly metadata: { readonly annotations?: object };
  readonly spec: { readonly tolerations: readonly { readonly key?: string }[] };
}

/** The pods of all objects of a kind in the plain manifests. */
function podsOf(kind: string): PodTemplate[] {
  return ['holdfast.yaml', 'snapshots.yaml']
    .flatMap((name) => [...parseAllDocuments(textOf(name))])
    .filter((document) => document.get('kind') === kind)
    .map((document) => (document.toJS() as { spec: { template: PodTemplate } }).spec.template);
}

it('has the plain manifests that `pnpm manifests` makes of the chart', {
  tags: 'long',
}, async (context) => {
  const reason = lacksConda(HELM);
  context.skip(reason !== undefined, reason);
  for (const [name, text] of Object.entries(await manifests())) expect(textOf(name)).toBe(text);
});

it("gives the chart Holdfast's version", () => {
  const { version } = JSON.parse(textOf('../../package.json')) as { version: string };
  expect(parse(textOf('chart/Chart.yaml'))).toMatchObject({ version, appVersion: version });
});

it('lets no sidecar return to a node that is being drained', () => {
  const sidecars = podsOf('Deployment');
  expect(sidecars).toHaveLength(3);
  // One without a key tolerates all.
  const ofDrains = [undefined, 'node.kubernetes.io/unschedulable', 'karpenter.sh/disrupted'];
  for (const { key } of sidecars.flatMap(({ spec }) => spec.tolerations))
    expect(ofDrains).not.toContain(key);
});

it('keeps autoscalers from deleting storage nodes, and from evicting mounts', () => {
  const annotationsOf = (kind: string) => podsOf(kind).map(({ metadata }) => metadata.annotations);
  expect(annotationsOf('ReplicaSet')).toEqual([
    {
      'cluster-autoscaler.kubernetes.io/safe-to-evict': 'false',
      'karpenter.sh/do-not-disrupt': 'true',
    },
  ]);
  const stays = { 'cluster-autoscaler.kubernetes.io/enable-ds-eviction': 'false' };
  expect(annotationsOf('DaemonSet')).toEqual([stays, stays, stays]);
});
