/** The status of the cluster as a restricted client sees it. */

import type { VolumeRights } from '@holdfast/protocol';
import type { SentStatus } from '../shapes/status.ts';
import { volumesText } from '../status/reason.ts';
import { CLUSTER } from '../status/subject.ts';

type SentReason = SentStatus['reasons'][number];

/**
 * Has the peers and shards, and what concerns the client's volumes. Any other sentence may name another volume, and is
 * left out. The fields are listed one by one, so that a new one is not shown before somebody has thought about it.
 * `volumes`: how many the client may see.
 */
export function restrictedStatus(
  status: SentStatus,
  rights: VolumeRights,
  volumes: number,
): SentStatus {
  const { clusterId, clusterName, health, level, epoch, answeredBy, shards, partitions } = status;
  const isOwn = ({ volume }: { readonly volume: string }): boolean => rights.allows('read', volume);
  const isAboutOwn = ({ subject: { kind, name = '' } }: Pick<SentReason, 'subject'>): boolean =>
    kind === 'volume' && isOwn({ volume: name });
  const others = status.reasons.filter((one) => !isAboutOwn(one) && one.severity !== 'info');
  return {
    clusterId,
    clusterName,
    health,
    level,
    epoch,
    answeredBy,
    shards,
    partitions,
    volumes,
    reasons: [...status.reasons.filter(isAboutOwn), ...summaryOf(others, rights)],
    reminders: [],
    builds: status.builds.filter(({ host }) => status.nodes.some(({ name }) => name === host)),
    work: status.work.filter(isAboutOwn),
    nodes: status.nodes.map(({ parts: _, ...node }) => node),
    schedules: status.schedules.filter(isOwn),
    backups: status.backups.filter(isOwn),
    repositories: [],
    restores: status.restores.filter(isOwn),
    leftVolumes: status.leftVolumes.filter(isOwn),
    copyChanges: status.copyChanges.filter(isOwn),
  };
}

/** One reason that explains the health, in place of those that are left out. */
function summaryOf(hidden: readonly SentReason[], rights: VolumeRights): SentReason[] {
  if (hidden.length === 0) return [];
  const codes = [...new Set(hidden.map(({ code }) => code))].join(', ');
  const concerned = new Set(hidden.flatMap(({ volumes = [] }) => volumes));
  const volumes = [...concerned].filter((name) => rights.allows('read', name));
  const own = volumes.length === 0 ? '' : `; they concern ${volumesText(volumes)}`;
  return [
    {
      code: 'status.restricted',
      severity: hidden.some(({ severity }) => severity === 'error') ? 'error' : 'warning',
      subject: CLUSTER,
      message: `the cluster has problems whose details this host may not see: ${codes}${own}`,
      ...(volumes.length > 0 && { volumes }),
      fix: "run 'holdfast status' on a peer",
    },
  ];
}
