/** What `holdfast cluster recover` prints for people. */
import type { RecoveryReport } from '@holdfast/api/shapes/recovery';
import { countText } from '@holdfast/protocol';
import { table } from './output.ts';

type Shard = RecoveryReport['shards'][number];

/** Volumes that a line names. `--json` has all. */
const VOLUMES_SHOWN = 20;

const OUTCOMES: Readonly<Record<Shard['outcome'], string>> = {
  whole: 'has a majority',
  latest: 'may lack its last changes',
  outdated: 'only an old copy is left',
  lost: 'no copy is left',
};

function namesOf(peers: RecoveryReport['survivors']): string {
  return peers.map(({ name }) => name).join(', ');
}

function volumesText(volumes: readonly string[]): string {
  const more = volumes.length - VOLUMES_SHOWN;
  return volumes.slice(0, VOLUMES_SHOWN).join(', ') + (more > 0 ? ` and ${more} more` : '');
}

/** What was found, and what may be missing afterwards. */
export function findingLines(report: RecoveryReport): string[] {
  const { stage, survivors, lost, shards } = report;
  const left = `Hosts that are left: ${namesOf(survivors)}`;
  if (stage === 'finished') return [left, 'The cluster has been recovered already.'];
  const begun = stage === 'begun' ? ['An earlier run has begun this recovery.'] : [];
  if (stage === 'begun' && lost.length === 0) return [left, ...begun];
  const rows = shards.map(({ shard, outcome, from = '-', lastIndex = '-', volumes }) => [
    shard === 0 ? '0 (system)' : String(shard),
    OUTCOMES[outcome],
    from,
    String(lastIndex),
    volumesText(volumes) || '-',
  ]);
  return [
    left,
    `Hosts that are lost: ${namesOf(lost) || 'none'}`,
    ...begun,
    '',
    ...table(['SHARD', 'METADATA', 'FROM', 'LAST ENTRY', 'VOLUMES'], rows),
    '',
    'What may be missing:',
    ...risks(report).map((risk) => `  - ${risk}`),
    '',
    'Files that are open become stale, so restart the containers that use volumes afterwards.',
    'The lost hosts can only come back empty, as new ones. Keep them off: as a majority, they would go on as a cluster of their own.',
  ];
}

function risks({ shards, partitions }: RecoveryReport): string[] {
  const volumesOf = (outcome: Shard['outcome']): string =>
    volumesText(shards.flatMap((shard) => (shard.outcome === outcome ? shard.volumes : [])));
  const [lost, outdated] = [volumesOf('lost'), volumesOf('outdated')];
  const { all, withoutCopy } = partitions;
  return [
    'What only the lost hosts had, even if it was synced: usually the last moments, but more if a host that is left was behind or off.',
    withoutCopy === 0
      ? 'Data with fewer than three copies. Files that lack data are named at the end.'
      : `Data of ${withoutCopy} of ${all} partitions (${Math.ceil((100 * withoutCopy) / all)} %), which had all three copies, or too many erasure-coded parts, on the lost hosts. Files that lack data are named at the end.`,
    ...(outdated === '' ? [] : [`All later changes in these volumes: ${outdated}.`]),
    ...(lost === '' ? [] : [`All of these volumes: ${lost}.`]),
  ];
}

/** What has become of the cluster, and what to do next. */
export function outcomeLines(report: RecoveryReport, lostVolumes: readonly string[]): string[] {
  const { survivors, incarnation } = report;
  const lost = `${countText(lostVolumes.length, 'volume')} lost: ${volumesText(lostVolumes)}. 'holdfast status' says how to restore a backup.`;
  return [
    `The cluster is recovered, on ${namesOf(survivors)}.`,
    ...(lostVolumes.length === 0 ? [] : [lost]),
    "Add hosts with 'holdfast token create' and 'holdfast join', and the data is replicated again.",
    `The old metadata is kept in the data directory as before-recovery-${incarnation}. Delete that when all is well.`,
  ];
}
