/** Brings into a shard what a session has synced and could not send any more. */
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
import { pause } from '@holdfast/waiting';

/** An entry of an intent log, with its position. */
export interface TakenIntent {
  readonly index: number;
  readonly intent: Uint8Array;
}

/**
 * Some entries of the intent log that a peer has, from a position on; none: that is all. From then on the peer adds nothing to
 * the log. Throws NOT_FOUND when the peer does not have it, or is no part of the cluster any more; and outages.
 */
export type TakeIntents = (
  peer: PeerNumber,
  id: IntentLogId,
  from: number,
) => Promise<readonly TakenIntent[]>;

/** Changes that a host has synced, or may have, and that the shard will never get. */
export interface SyncedLoss {
  readonly shard: ShardId;
  readonly syncedOn: string;
  /** Absent: any volume of the shard that the host held. */
  readonly volume?: VolumeNumber | undefined;
  readonly reason: string;
}

/** What {@link replayIntents} works with. */
export interface ReplayOptions {
  readonly shard: ShardId;
  readonly state: StateReader;
  /** NO_QUORUM when absent. */
  readonly take: TakeIntents | undefined;
  /** Proposes an operation of the shard's own. Throws outages. */
  readonly propose: (operation: Operation, volume: VolumeNumber) => Promise<CommandResult>;
  readonly onLost: ((loss: SyncedLoss) => void) | undefined;
  /** Changes whenever this peer begins or ceases to lead. */
  readonly leadership: () => number;
}

/**
 * Has the shard do what a silent session had synced: in all volumes, or in a `wanted` one, which is taken back in the same step.
 * Answers the turn of its intent logs, 0 when there are none: then nothing was done. Throws outages: while none of the peers
 * can be asked, nobody knows what was synced.
 */
export async function replayIntents(
  session: SessionId,
  { shard, state, take = nobody, propose, onLost }: ReplayOptions,
  wanted?: { readonly volume: VolumeNumber; readonly isVacant: () => boolean },
): Promise<number> {
  const { peers, turn } = intentLogsOf(state, session);
  if (turn === 0) return 0;
  const entries = await taken(peers, { shard, session, turn }, take);
  if (entries === undefined) {
    // Another leader may have replayed them and ended the session. This peer knows that only after a commit of its own.
    const replay = { of: session, turn, batches: [], keepsHold: true };
    whyRefused(await propose({ op: 'replay-intents', ...replay }, ROOT_VOLUME));
  }
  // Its next process has come meanwhile, and counts on what the session holds.
  if (wanted?.isVacant() === false) return turn;
  const lost = (reason: string, volume = wanted?.volume): void => {
    // A session that has begun other logs meanwhile, or has closed, has sent all that these had.
    if (intentLogsOf(state, session).turn === turn)
      onLost?.({ shard, syncedOn: hostOfSession(state, session), volume, reason });
  };
  if (entries === undefined)
    lost(`no peer has its intent log (it was on ${peers.join(', ')}): its last syncs may be lost`);
  const synced = batchesIn(entries ?? [], (why) =>
    lost(`its intent log cannot be read to the end: ${why}`),
  );
  const volumes = wanted === undefined ? synced.keys() : [wanted.volume];
  // All volumes go with the session's end. Another leader may come before that, and let it live.
  const keepsHold = wanted === undefined;
  for (const volume of volumes) {
    const batches = [...(synced.get(volume)?.values() ?? [])];
    const replay = { op: 'replay-intents', of: session, turn, keepsHold } as const;
    const result = await propose({ ...replay, batches }, volume).catch(asRefusal);
    const refused = whyRefused(result);
    if (refused !== undefined && batches.length > 0)
      lost(`the shard refuses what it may have synced: ${refused}`, volume);
    // That replay has stopped before it took the volume back, and so would every further one.
    const hasStopped = !result.ok && ['CORRUPT', 'BAD_REQUEST'].includes(result.code);
    if (hasStopped && wanted?.isVacant() === true)
      whyRefused(await propose({ ...replay, batches: [] }, volume));
  }
  return turn;
}

/** A replay that is too large for the log is refused by a throw, and would be at every try. Rethrows all other errors. */
function asRefusal(error: unknown): CommandResult {
  if (codeOf(error) !== 'BAD_REQUEST') throw error;
  return { ok: false, code: 'BAD_REQUEST', message: describeFailure(error) };
}

/** Of a replay; undefined: nothing was refused. Throws outages. */
function whyRefused(result: CommandResult): string | undefined {
  if (result.ok) return result.answer.refused;
  // A record that cannot be decoded is a verdict too: every further try would get it.
  if (ERROR_TABLE[result.code as ErrorCode].kind !== 'refusal' && result.code !== 'CORRUPT')
    throw new HoldfastError(result.code as ErrorCode, result.message);
  // Nobody misses anything of a volume that is gone.
  return result.code === 'ENOENT' ? undefined : (result.message ?? result.code);
}

/**
 * Ends a silent session when the shard has all that it has synced. Throws outages, and CONFLICT when it speaks again.
 * With `isOutcomeUnknown` in the detail, the end is in the log and may yet be committed.
 */
export async function expireSilent(session: SessionId, options: ReplayOptions): Promise<void> {
  const leadership = options.leadership();
  // Reading the logs may outlast a term. In the next one the session has a new lease, and trusts it.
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

/** Milliseconds for which the other peers are waited for when one has answered. */
const OTHERS_MS = 500;

/**
 * Each of the peers was given all that was synced, so one answer will do. But a peer may take damage at the end of its write-ahead
 * log for a write that was cut off: the answer that reaches furthest counts. Undefined: none of them has the log.
 */
async function taken(
  peers: readonly PeerNumber[],
  id: IntentLogId,
  take: TakeIntents,
): Promise<readonly TakenIntent[] | undefined> {
  let furthest: readonly TakenIntent[] = [];
  const answers = peers.map(async (peer) => {
    const entries = await takenFrom(peer, id, take);
    if (lastIndex(entries) > lastIndex(furthest)) furthest = entries;
  });
  try {
    await Promise.any(answers);
  } catch (error) {
    const { errors } = error as AggregateError;
    const outage = errors.find((one) => !isNotFound(one));
    if (outage !== undefined) throw outage;
    return undefined;
  }
  const answered = new AbortController();
  void Promise.allSettled(answers).then(() => answered.abort());
  await pause(OTHERS_MS, answered.signal);
  return furthest;
}

function lastIndex(entries: readonly TakenIntent[]): number {
  return entries.at(-1)?.index ?? 0;
}

async function takenFrom(
  peer: PeerNumber,
  id: IntentLogId,
  take: TakeIntents,
): Promise<readonly TakenIntent[]> {
  const all: TakenIntent[] = [];
  for (;;) {
    const some = await take(peer, id, lastIndex(all) + 1);
    if (some.length === 0) return all;
    all.push(...some);
  }
}

function isNotFound(error: unknown): boolean {
  return error instanceof HoldfastError && error.code === 'NOT_FOUND';
}

type GrowingBatch = IntendedBatch & { readonly steps: BatchStep[] };

/** The batches of each volume by their sequence, in the order in which the session began them. */
function batchesIn(
  entries: readonly TakenIntent[],
  onUnreadable: (why: string) => void,
): ReadonlyMap<VolumeNumber, ReadonlyMap<number, IntendedBatch>> {
  const volumes = new Map<VolumeNumber, Map<number, GrowingBatch>>();
  for (const { intent } of entries) {
    let parsed: Intent;
    try {
      parsed = parseIntent(intent);
    } catch (error) {
      // Later entries build on this one, so they cannot be applied either.
      onUnreadable(describeFailure(error));
      break;
    }
    const { volume, ...batch } = parsed;
    const batches = volumes.get(volume) ?? new Map<number, GrowingBatch>();
    volumes.set(volume, batches);
    const steps = batches.get(batch.sequence)?.steps ?? [];
    steps.push(...batch.steps);
    batches.set(batch.sequence, { ...batch, steps });
  }
  return volumes;
}
