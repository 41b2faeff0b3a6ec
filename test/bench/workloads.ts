import { FILE_WORKLOADS, type Figures } from '@holdfast/host/bench/workloads';
import { dbench, git, npm, postgresql, sqlite, steady, tar } from './applications.ts';
import { manyFiles } from './many-files.ts';
import { chosen } from './names.ts';
import { randomRates } from './random-rates.ts';
import type { Scale } from './scale.ts';
import { type Shared, twoHosts } from './two-hosts.ts';

/** Works in a directory of its own, or in a shared one if there is a second host. */
export type Workload = (directory: string, scale: Scale, shared?: Shared) => Promise<Figures>;

/** In the order they run. */
export const WORKLOADS: Readonly<Record<string, Workload>> = {
  ...FILE_WORKLOADS,
  'random-rates': randomRates,
  'many-files': manyFiles,
  tar,
  sqlite,
  dbench,
  git,
  npm,
  postgresql,
  'two-hosts': twoHosts,
  steady,
};

/** Those that a comma-separated list names, and what they need; all but `steady`, which takes ten minutes, without a list. */
export function workloadsFor(only: string | undefined): [string, Workload][] {
  const wanted = chosen('workload', only, WORKLOADS)
    .map(([name]) => name)
    .filter((name) => only !== undefined || name !== 'steady');
  // Random reads and writes use the file of the sequential ones.
  if (wanted.some((name) => name.startsWith('random'))) wanted.push('sequential');
  return Object.entries(WORKLOADS).filter(([name]) => wanted.includes(name));
}
