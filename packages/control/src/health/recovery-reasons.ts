/** Explains what a recovery from a lost majority has left to do, and where the peers disagree on the cluster's past. */

import { type RatedReason, rated, type StatusReason, shortened } from '@holdfast/api/status/reason';
import { hostNamed, volumeNamed } from '@holdfast/api/status/subject';
import type { ClusterIncarnation, ClusterMap, PeerNumber } from '@holdfast/protocol';
import type { StoredVolume } from '@holdfast/registry';

/** A recovery whose command has ended before it had checked the volumes. */
export function unfinishedRecovery({ recovery }: ClusterMap): readonly StatusReason[] {
  if (recovery?.isFinished !== false) return [];
  return [
    {
      code: 'recovery.unfinished',
      message: `the recovery of ${recovery.at} has not checked the volumes yet, so deleted files free no space`,
      fix: "unless it still runs, see with 'holdfast cluster recover' that no host that is left counts as lost, and then add --yes",
    },
  ];
}

/** Volumes whose metadata only the lost hosts had. */
export function lostVolumes(volumes: Iterable<StoredVolume>): readonly StatusReason[] {
  const code = 'volume.lost' as const;
  const reasons = [...volumes].flatMap(
    ({ record: { name, state, isLost, lastBackup, policy } }) => {
      if (isLost !== true || state !== 'ready') return [];
      const restore =
        lastBackup === undefined
          ? 'no backup of it is known'
          : `then restore its backup of ${lastBackup.at} with 'holdfast backup restore ${lastBackup.id.slice(0, 8)} --repo ${policy.backupRepository ?? lastBackup.repository} --to ${name}'`;
      return {
        code,
        message: `volume '${name}' is lost: only hosts that are gone had its metadata`,
        subject: volumeNamed(name),
        fix: `remove it with 'holdfast volume rm --force ${name}'; ${restore}`,
      };
    },
  );
  return shortened(code, reasons);
}

/** What one peer knows of other pasts than its own. */
export interface ConflictFacts {
  readonly self: PeerNumber;
  readonly map: ClusterMap | undefined;
  /** See GenerationNote. */
  readonly note: {
    readonly wentBack?: object | undefined;
    readonly forks: readonly { readonly left: PeerNumber; readonly wentBack: PeerNumber }[];
  };
  /** See PeerCatchUp.awaited. */
  readonly awaited: readonly PeerNumber[];
  /** See LeftBehindWatch.rival. */
  readonly rival: ClusterIncarnation | undefined;
  /** See Incarnation.stillCalling. */
  readonly stillCalling: readonly string[];
}

/** Peers that know the same say it in the same words. */
export function conflictReasons(facts: ConflictFacts): readonly RatedReason[] {
  return [
    ...rated('error', [...forks(facts), ...splits(facts)]),
    ...rated('warning', wentBack(facts)),
  ];
}

function namesOf(map: ClusterMap | undefined, peers: readonly PeerNumber[]): string {
  const nameOf = (peer: PeerNumber): string =>
    map?.peers.find(({ number }) => number === peer)?.name ?? `peer ${peer}`;
  return peers.map(nameOf).join(', ');
}

function wentBack({ self, map, note, awaited }: ConflictFacts): StatusReason[] {
  if (note.wentBack === undefined) return [];
  const [name, others] = [namesOf(map, [self]), namesOf(map, awaited) || 'the other peers'];
  return [
    {
      code: 'peer.went-back',
      message: `peer ${self} '${name}' runs from an old copy of its data, and does not vote until ${others} can bring it up to date`,
      subject: hostNamed(name),
      fix: `start ${others}, and it catches up by itself; if they are gone for good, run 'holdfast cluster recover'`,
    },
  ];
}

/** A fork ends when the peer that was left is removed. */
function forks({ map, note }: ConflictFacts): StatusReason[] {
  const open = note.forks.filter(({ left }) => map?.peers.some(({ number }) => number === left));
  return open.map((fork) => {
    const [left, back] = [namesOf(map, [fork.left]), namesOf(map, [fork.wentBack])];
    const cause =
      fork.left === fork.wentBack
        ? `${back} went back to when it was the only host, and has taken writes by itself`
        : `${back} went back in time while ${left} was away, and the cluster has gone on with it`;
    return {
      code: 'history.forked',
      message: `${cause}: synced files may be missing here that only ${left} has`,
      subject: hostNamed(left),
      fix: `keep the data directory of ${left}, get the files out there with 'holdfast volume export NAME --offline DIRECTORY', and read docs/how-to/copied-host.md`,
    };
  });
}

/** The hosts that a fork has left behind. Their peers do not start, and the advice to replace them would lose their files. */
export function forkedHosts(conflicts: readonly RatedReason[] = []): string[] {
  return conflicts.flatMap(({ code, subject: { name } }) =>
    code === 'history.forked' && name !== undefined ? name : [],
  );
}

function splits({ map, rival, stillCalling }: ConflictFacts): StatusReason[] {
  const causes = [
    ...(rival === undefined
      ? []
      : [
          `'holdfast cluster recover' was run on ${namesOf(map, rival.survivors)} without this majority`,
        ]),
    ...(stillCalling.length === 0
      ? []
      : [
          `the cluster was recovered without ${stillCalling.join(', ')}, where Holdfast still runs`,
        ]),
  ];
  return causes.map((cause) => ({
    code: 'cluster.split',
    message: `${cause}: there may be two clusters now, and neither sees what is written in the other`,
    fix: "choose one side, and stop Holdfast on the other; get its files out with 'holdfast volume export NAME --offline DIRECTORY' before its hosts join again (docs/how-to/recover.md)",
  }));
}
