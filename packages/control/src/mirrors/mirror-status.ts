/** What the status says of mirrors. */
import type { MirrorStatus } from '@holdfast/api/shapes/mirror';
import type { StatusReason } from '@holdfast/api/status/reason';
import {
  durationText,
  isSplitBrain,
  MIRROR_SNAPSHOTS,
  type MirrorRecord,
} from '@holdfast/protocol';

/** A mirror is behind after so many intervals, but not before so many milliseconds. */
const BEHIND = { intervals: 3, ms: 300_000 };

/** `nowMs`: since the epoch. */
export function mirrorStatus(mirror: MirrorRecord, nowMs = Date.now()): MirrorStatus {
  const { name, role, intervalMs, bytesPerSecond, partner, since } = mirror;
  const isSplit = isSplitBrain(mirror);
  // During a split-brain, and right after a resync, neither cluster has a copy of the other's version.
  const isCopy = !isSplit && mirror.synced?.snapshot.startsWith(MIRROR_SNAPSHOTS) === true;
  const synced = isCopy ? mirror.synced : undefined;
  const volumes = mirror.volumes.map((volume) => {
    const unmetOptions = mirror.options?.find((one) => one.volume === volume)?.unmet ?? [];
    return {
      volume,
      ...(synced?.volumes.includes(volume) && { syncedAt: synced.at }),
      ...(unmetOptions.length > 0 && { unmetOptions }),
    };
  });
  const isWhole = synced?.volumes.length === volumes.length;
  const ageMs = Math.max(0, nowMs - Date.parse(synced?.at ?? since));
  const ofStandby = partner?.role === 'standby' && role !== 'standby' ? partner.problem : '';
  const isLong = ageMs > Math.max(BEHIND.ms, BEHIND.intervals * intervalMs);
  const problem = ofStandby === '' ? mirror.problem : `on the standby: ${ofStandby}`;
  // A first copy may take days, and is in no trouble while it goes on.
  const isCopying = synced === undefined && partner !== undefined && problem === '';
  return {
    name,
    role,
    volumes,
    ...(synced && { snapshot: synced.snapshot }),
    ...(isWhole && { lagMs: ageMs }),
    intervalMs,
    bytesPerSecond,
    ...(partner && { partner: { clusterId: partner.clusterId, role: partner.role } }),
    isBehind: isLong && !isCopying && !isSplit,
    isSplitBrain: isSplit,
    ...(mirror.isAlone === true && { isAlone: true }),
    ...(problem !== '' && { problem }),
  };
}

/** The reasons that mirrors give. */
export function troubledMirrors(mirrors: readonly MirrorStatus[]): StatusReason[] {
  return mirrors.flatMap((mirror): StatusReason[] => {
    const { name, lagMs, partner, problem } = mirror;
    const volumes = mirror.volumes.map(({ volume }) => volume);
    if (mirror.isSplitBrain) {
      const message = `mirror '${name}' is split: the other cluster was a primary too when it was last heard, and nothing is copied`;
      const fix = mirror.isAlone
        ? `when the other cluster is back, run 'holdfast mirror resync ${name}' there; if it is gone for good, run 'holdfast mirror rm ${name}' here`
        : `when both clusters run, run 'holdfast mirror resync ${name}' on the one that is to become the standby; it keeps its version as a snapshot`;
      return [{ code: 'mirror.split-brain', message, fix, volumes }];
    }
    if (!mirror.isBehind) return [];
    const what = lagMs === undefined ? 'has no whole copy' : `is ${durationText(lagMs)} behind`;
    const message = `the standby of mirror '${name}' ${what}${problem ? `: ${problem}` : ''}`;
    const fix =
      partner === undefined
        ? "run 'holdfast mirror join' on the other cluster"
        : "check that both clusters run, that the standby reaches the primary's peers, and that the link and the mirror's limit are fast enough";
    return [{ code: 'mirror.behind', message, fix, volumes, command: 'holdfast mirror ls' }];
  });
}
