/**
 * How a mirror's record changes. Each cluster changes only its own, and nothing that the partner says makes a primary's volumes
 * read-only: a stolen standby must not be able to stop or overwrite them.
 */
import {
  HoldfastError,
  isSplitBrain,
  type MirrorRecord,
  type MirrorRole,
  type MirrorRound,
  type MirrorSide,
} from '@holdfast/protocol';

function inRole(mirror: MirrorRecord, role: MirrorRole, now: string): MirrorRecord {
  return { ...mirror, role, since: now, problem: '' };
}

/** The partner has said how it stands, and which round it has whole. Throws CONFLICT for a second partner. `now`: ISO 8601. */
export function heard(
  known: MirrorRecord,
  { side, synced: has }: { readonly side: MirrorSide; readonly synced?: MirrorRound | undefined },
  now: string,
): MirrorRecord {
  if (known.partner !== undefined && known.partner.clusterId !== side.clusterId)
    throw new HoldfastError(
      'CONFLICT',
      `mirror '${known.name}' is paired with another cluster; to move it, run 'holdfast mirror create --replace' on its primary`,
    );
  const { isAlone: _, ...others } = known;
  const mirror = { ...others, partner: side };
  const { taken, synced, ...rest } = mirror;
  if (mirror.role === 'standby' || mirror.role === 'promoting') return mirror;
  if (side.role === 'primary') {
    const hasAll = taken?.isFinal === true && has?.snapshot === taken.snapshot;
    return hasAll ? inRole({ ...rest, synced: taken }, 'standby', now) : mirror;
  }
  if (has === undefined) return { ...rest, ...(taken && { taken }) };
  const round = [taken, synced].find((one) => one?.snapshot === has.snapshot);
  if (round === undefined) return mirror;
  const volumes = mirror.volumes.filter((volume) => has.volumes.includes(volume));
  return { ...mirror, synced: { ...round, volumes } };
}

/** Whether a primary is to take a round. It takes none until the standby has the last, so they never pile up. */
export function isRoundDue(
  { role, taken, synced, intervalMs }: MirrorRecord,
  nowMs: number,
): boolean {
  if (taken === undefined) return true;
  if (taken.snapshot !== synced?.snapshot || taken.isFinal === true) return false;
  // The absolute value: the clock may have been set back.
  return role === 'demoted' || Math.abs(nowMs - Date.parse(taken.at)) >= intervalMs;
}

/** A standby has fetched a round. With the last one of a demoted primary, it takes over. Throws CONFLICT in other roles. */
export function fetched(mirror: MirrorRecord, round: MirrorRound, now: string): MirrorRecord {
  if (mirror.role !== 'standby')
    throw new HoldfastError('CONFLICT', `this is not the standby of '${mirror.name}' any more`);
  const { isFinal, ...synced } = round;
  const next = { ...mirror, synced, problem: '' };
  const hasAll = isFinal === true && synced.volumes.length === mirror.volumes.length;
  return hasAll ? inRole(next, 'promoting', now) : next;
}

/** The copies show the last whole round, and may be written. */
export function settled(mirror: MirrorRecord, now: string): MirrorRecord {
  const { options: _, ...rest } = mirror;
  return mirror.role === 'promoting' ? inRole(rest, 'primary', now) : mirror;
}

/** Throws CONFLICT unless a standby is there to take over. */
export function demoted(mirror: MirrorRecord, now: string): MirrorRecord {
  const { name, role, partner, synced, volumes } = mirror;
  if (isSplitBrain(mirror))
    throw new HoldfastError(
      'CONFLICT',
      `both clusters are the primary of '${name}'; first run 'holdfast mirror resync ${name}' on the one that is to become the standby`,
    );
  if (role === 'demoted') return mirror;
  if (role !== 'primary')
    throw new HoldfastError(
      'CONFLICT',
      `this cluster is not the primary of '${name}'; run this on the other one, or if that is lost, 'holdfast mirror promote ${name} --force' here`,
    );
  if (partner?.role !== 'standby' || synced?.volumes.length !== volumes.length)
    throw new HoldfastError(
      'CONFLICT',
      `no standby has a whole copy of '${name}' yet, so none could take over; see 'holdfast mirror ls'`,
    );
  return inRole(mirror, 'demoted', now);
}

/** Begins a promotion, or takes a demotion back. Throws CONFLICT without `force`, and where there is no copy. */
export function promoted(mirror: MirrorRecord, force: boolean, now: string): MirrorRecord {
  const { name, role, partner, synced, taken } = mirror;
  if (role === 'primary' || role === 'promoting') return mirror;
  if (role === 'demoted') {
    if (!force)
      throw new HoldfastError(
        'CONFLICT',
        `this cluster is handing '${name}' over; --force takes that back, and causes a split-brain if the other cluster has taken over meanwhile`,
      );
    const notFinal = taken && { taken: { ...taken, isFinal: false } };
    return inRole({ ...mirror, ...notFinal }, 'primary', now);
  }
  if (synced === undefined || synced.volumes.length === 0)
    throw new HoldfastError(
      'CONFLICT',
      `the first copy of '${name}' is not whole yet, so there is nothing to promote`,
    );
  if (force) return inRole({ ...mirror, isAlone: true }, 'promoting', now);
  // It takes over by itself when it has the last round.
  if (partner?.role === 'demoted') return mirror;
  throw new HoldfastError(
    'CONFLICT',
    `the primary of '${name}' has not been demoted. If it runs, 'holdfast mirror demote ${name}' there switches over and loses nothing. If it is lost, add --force to go on with the state of ${synced.at}`,
  );
}

/** The first step of a resync: the volumes become read-only. Throws CONFLICT if there is no split-brain. */
export function givingWay(mirror: MirrorRecord, now: string): MirrorRecord {
  const { name, role } = mirror;
  if (isSplitBrain(mirror) && mirror.isAlone === true)
    throw new HoldfastError(
      'CONFLICT',
      `the other cluster has not answered since '${name}' was promoted here, and this would leave no volume that can be written; when it is back, run this on the cluster that is to become the standby`,
    );
  if (isSplitBrain(mirror)) return role === 'demoted' ? mirror : inRole(mirror, 'demoted', now);
  const why =
    role === 'primary' || role === 'demoted'
      ? 'this cluster has not heard that the other one was promoted'
      : 'this cluster is its standby already';
  throw new HoldfastError('CONFLICT', `'${name}' has no split-brain to end: ${why}`);
}

/** The second step. Until a round has arrived, a promotion goes back to `kept`, which is this cluster's own version. */
export function following(mirror: MirrorRecord, kept: MirrorRound, now: string): MirrorRecord {
  const { taken: _, ...rest } = mirror;
  if (mirror.role === 'demoted') return inRole({ ...rest, synced: kept }, 'standby', now);
  throw new HoldfastError('CONFLICT', `the role in '${mirror.name}' has changed meanwhile`);
}
