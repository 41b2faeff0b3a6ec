/** Replays into a shard the changes that a session fsynced but could not write back. */
import type { TakenIntent } from '@holdfast/intent-log';
import { hostOfSession, intentLogsOf, parseIntent, type StateReader } from '@holdfast/metadata';
import {
  type BatchStep,
  type CommandResult,
  codeOf,
  describeFailure,
  ERROR_TABLE,
  type ErrorCode,
  HoldfastError,
  type IntendedBatch,
  type Intent,
  type IntentLogId,
  type Operation,
  type PeerNumber,
  ROOT_VOLUME,
  type SessionId,
  type ShardId,
  type VolumeNumber,
} from '@holdfast/protocol';
import { pause } from '@holdfast/runtime';

/**
 * Fetches some entries of a peer's intent log from a position on; an empty result marks the end.
 * This also seals the log against further appends. Throws NOT_FOUND if the peer lacks the log or
 * has left the cluster, and outages.
 */
export type TakeIntents = (
  peer: PeerNumber,
  id: IntentLogId,
  from: number,
) => Promise<readonly TakenIntent[]>;

/** Changes that a host has fsynced, or may have, and that the shard will never get. */
export interface SyncedLoss {
  readonly shard: ShardId;
  readonly syncedOn: string;
  /** If absent, any volume of the shard in which the host had a write delegation. */
  readonly volume?: VolumeNumber | undefined;
  readonly reason: string;
}

/** What {@link replayIntents} works with. */
export interface ReplayOptions {
  readonly shard: ShardId;
  readonly state: StateReader;
  /** If absent, replays fail with NO_QUORUM. */
  readonly take: TakeIntents | undefined;
  /** Proposes an internal operation. Throws outages. */
  readonly propose: (operation: Operation, volume: VolumeNumber) => Promise<CommandResult>;
  readonly onLost: ((loss: SyncedLoss) => void) | undefined;
  /** Changes whenever this peer begins or ceases to lead. */
  readonly leadership: () => number;
}

/**
 * Replays what a silent session had fsynced, in all volumes or only in the `wanted` one, whose
 * delegations are revoked in the same step. Returns the epoch of its intent logs, or 0 if it has
 * none and nothing was done. Throws outages: while no peer with the log is reachable, nobody knows
 * what was fsynced.
 */
export async function replayIntents(
  session: SessionId,
  { shard, state, take = nobody, propose, onLost }: ReplayOptions,
  wanted?: { readonly volume: VolumeNumber; readonly isVacant: () => boolean },
): Promise<number> {
  const { peers, epoch } = intentLogsOf(state, session);
  if (epoch === 0) return 0;
  const entries = await taken(peers, { shard, session, epoch }, take);
  if (entries === undefined) {
    // Another leader may have replayed the logs and ended the session. Commit an empty replay, so
    // that this peer's state shows that before a loss is reported.
    const replay = { of: session, epoch, batches: [], keepsDelegation: true };
    whyRefused(await propose({ op: 'replay-intents', ...replay }, ROOT_VOLUME));
  }
  // The session's next process has arrived meanwhile, and relies on its delegations.
  if (wanted?.isVacant() === false) return epoch;
  const lost = (reason: string, volume = wanted?.volume): void => {
    // A session that has since started new logs, or has closed, has written back all that these
    // had.
    if (intentLogsOf(state, session).epoch === epoch)
      onLost?.({ shard, syncedOn: hostOfSession(state, session), volume, reason });
  };
  if (entries === undefined)
    lost(`no peer has its intent log (it was on ${peers.join(', ')}): its last syncs may be lost`);
  const synced = batchesIn(entries ?? [], (why) =>
    lost(`its intent log cannot be read to the end: ${why}`),
  );
  const volumes = wanted === undefined ? synced.keys() : [wanted.volume];
  // A full replay keeps the delegations, which end with the session. A new leader may take over
  // before then, and let the session live.
  const keepsDelegation = wanted === undefined;
  for (const volume of volumes) {
    const batches = [...(synced.get(volume)?.values() ?? [])];
    const replay = { op: 'replay-intents', of: session, epoch, keepsDelegation } as const;
    const result = await propose({ ...replay, batches }, volume).catch(asRefusal);
    const refused = whyRefused(result);
    if (refused !== undefined && batches.length > 0)
      lost(`the shard refuses what it may have synced: ${refused}`, volume);
    // The replay failed before it revoked the delegations, and so would every retry.
    const hasStopped = !result.ok && ['CORRUPT', 'BAD_REQUEST'].includes(result.code);
    if (hasStopped && wanted?.isVacant() === true)
      whyRefused(await propose({ ...replay, batches: [] }, volume));
  }
  return epoch;
}

/**
 * Converts the BAD_REQUEST thrown for an oversized replay into a refusal, since no retry can
 * succeed. Rethrows all other errors.
 */
function asRefusal(error: unknown): CommandResult {
  if (codeOf(error) !== 'BAD_REQUEST') throw error;
  return { ok: false, code: 'BAD_REQUEST', message: describeFailure(error) };
}

/** Why a replay was refused, or undefined if it was not. Throws outages. */
function whyRefused(result: CommandResult): string | undefined {
  if (result.ok) return result.answer.refused;
  // CORRUPT is final too: every retry would hit the same undecodable record.
  if (ERROR_TABLE[result.code as ErrorCode].kind !== 'refusal' && result.code !== 'CORRUPT')
    throw new HoldfastError(result.code as ErrorCode, result.message);
  // Nothing is lost if the volume itself is gone.
  return result.code === 'ENOENT' ? undefined : (result.message ?? result.code);
}

/**
 * Replays what a silent session had fsynced, then expires it. Throws outages, and CONFLICT if the
 * session has started new logs meanwhile. If the error's detail has `isOutcomeUnknown`, the expiry
 * is in the log and may yet be committed.
 */
export async function expireSilent(session: SessionId, options: ReplayOptions): Promise<void> {
  const leadership = options.leadership();
  // Reading the logs may outlast a term. In the next term the session has a new lease, which it
  // relies on.
  const propose: ReplayOptions['propose'] = async (operation, volume) => {
    if (options.leadership() !== leadership) throw new HoldfastError('NOT_LEADER');
    return options.propose(operation, volume);
  };
  const intents = await replayIntents(session, { ...options, propose });
  const operation = { op: 'expire-session', expired: session, intents } as const;
  const result = await propose(operation, ROOT_VOLUME).catch((cause: unknown) => {
    if (codeOf(cause) !== 'NO_QUORUM') throw cause;
    throw new HoldfastError('NO_QUORUM', undefined, { cause, detail: { isOutcomeUnknown: true } });
  });
  if (!result.ok) throw new HoldfastError(result.code as ErrorCode, result.message);
}

const nobody: TakeIntents = async () => {
  throw new HoldfastError('NO_QUORUM', 'this peer reaches no intent logs');
};

/** Milliseconds to wait for the other peers once one has replied. */
const OTHERS_MS = 500;

/**
 * Each peer received everything that was fsynced, so one sound copy is enough. But a peer may mistake
 * damage at the end of a log for a torn write, so the longest log wins. Returns undefined if no peer
 * has the log. Throws the outage of a peer while the others have none, or only a damaged one.
 */
async function taken(
  peers: readonly PeerNumber[],
  id: IntentLogId,
  take: TakeIntents,
): Promise<readonly TakenIntent[] | undefined> {
  let furthest: readonly TakenIntent[] | undefined;
  const answers = peers.map(async (peer) => {
    const entries = await takenFrom(peer, id, take);
    if (furthest === undefined || reachOf(entries) > reachOf(furthest)) furthest = entries;
    if (isDamaged(entries)) throw new HoldfastError('NOT_FOUND', 'the log is damaged');
  });
  try {
    await Promise.any(answers);
  } catch (error) {
    const { errors } = error as AggregateError;
    const outage = errors.find((one) => !isNotFound(one));
    if (outage !== undefined) throw outage;
    return furthest;
  }
  const answered = new AbortController();
  void Promise.allSettled(answers).then(() => answered.abort());
  await pause(OTHERS_MS, answered.signal);
  return furthest;
}

function isDamaged(entries: readonly TakenIntent[]): boolean {
  return entries.at(-1)?.intent.length === 0;
}

/** How far a log can be read. A damaged entry counts a little, so that it is reported if no peer has it. */
export function reachOf(entries: readonly TakenIntent[]): number {
  return lastIndex(entries) - (isDamaged(entries) ? 0.5 : 0);
}

function lastIndex(entries: readonly TakenIntent[]): number {
  return entries.at(-1)?.index ?? 0;
}

/** All entries of one peer's log. Throws as {@link TakeIntents}. */
export async function takenFrom(
  peer: PeerNumber,
  id: IntentLogId,
  take: TakeIntents,
): Promise<readonly TakenIntent[]> {
  const all: TakenIntent[] = [];
  for (;;) {
    const some = await take(peer, id, lastIndex(all) + 1);
    if (some.length === 0) return all;
    all.push(...some);
    if (isDamaged(some)) return all;
  }
}

function isNotFound(error: unknown): boolean {
  return error instanceof HoldfastError && error.code === 'NOT_FOUND';
}

/** Decodes the entries up to the first malformed one, on which the later ones may build. */
export function readable(
  entries: readonly TakenIntent[],
  onUnreadable: (why: string) => void,
): readonly { readonly taken: TakenIntent; readonly intent: Intent }[] {
  const parsed = [];
  try {
    for (const taken of entries) {
      if (isDamaged([taken]))
        throw new HoldfastError('CORRUPT', `entry ${taken.index} is damaged or missing on disk`);
      parsed.push({ taken, intent: parseIntent(taken.intent) });
    }
  } catch (error) {
    onUnreadable(describeFailure(error));
  }
  return parsed;
}

type GrowingBatch = IntendedBatch & { readonly steps: BatchStep[] };

/** Each volume's batches by sequence number, in the order in which the session began them. */
function batchesIn(
  entries: readonly TakenIntent[],
  onUnreadable: (why: string) => void,
): ReadonlyMap<VolumeNumber, ReadonlyMap<number, IntendedBatch>> {
  const volumes = new Map<VolumeNumber, Map<number, GrowingBatch>>();
  for (const { intent } of readable(entries, onUnreadable)) {
    const { volume, follows: _, ...batch } = intent;
    const batches = volumes.getOrInsertComputed(volume, () => new Map<number, GrowingBatch>());
    const steps = batches.get(batch.sequence)?.steps ?? [];
    steps.push(...batch.steps);
    batches.set(batch.sequence, { ...batch, steps });
  }
  return volumes;
}
