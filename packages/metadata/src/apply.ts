/** Applies commands of the shard's log to its state. Every change goes through here. */
import {
  type BatchStep,
  BESIDE_DELEGATION,
  type Command,
  type CommandResult,
  gcWatermarkOf,
  HoldfastError,
  INTERNAL_SESSION,
  type InodeNumber,
  LIMITS,
  type Operation,
  type OperationAnswer,
} from '@holdfast/protocol';
import { CommittedRefusal, isFinal, refusalOf } from './commands/refusal.ts';
import { checkCommand, checkOperation } from './commands/validate.ts';
import { FREEING_REFUSALS, freeUnusedOf } from './content/unused-chunks.ts';
import { type Context, volumeOf } from './context.ts';
import { isAllNoCache, isInOwnDelegation, whereIs } from './delegation/delegated-directories.ts';
import { holdingsOfSession } from './delegation/holdings.ts';
import { isHolderGone, skipLostNumbers } from './delegation/lost-numbers.ts';
import { nextNumberOf, ownDelegation } from './delegation/own-delegation.ts';
import { answerKey, sessionKey } from './format/keys.ts';
import { ANSWER, SESSION, type SessionRecord } from './format/shard-records.ts';
import { checkReachable } from './gc/trash.ts';
import { attributesOf, inodeOf } from './namespace/inodes.ts';
import { isLeftToOthers } from './namespace/orphan-inodes.ts';
import { answerWithCaching } from './no-cache/subtrees.ts';
import { shardLevel } from './operations/levels.ts';
import { refuseSealed } from './operations/seal.ts';
import { checkReplayed, openSessionOf } from './operations/sessions.ts';
import { checkDelegation, exclusiveHolder } from './operations/volumes.ts';
import { perform } from './perform.ts';
import { useVolume } from './sessions/single-host.ts';
import { checkGcWatermark, presentTree } from './snapshots/trees.ts';
import type { StateReader, StateWriter } from './state/state.ts';
import { Transaction } from './state/transaction.ts';

/** The outcome of applying a command. */
export interface Outcome {
  readonly result: CommandResult;
  /** True if the command is a retry: it had no effect, and `result` is the stored first answer. */
  readonly isRepeated: boolean;
  /** For a batch: the steps that were applied, each with its answer. */
  readonly steps?: readonly AppliedStep[];
}

/**
 * Applies one command of the shard's log and returns its result, which is the same on every
 * replica. This is the only way to change the state. A command is atomic: if it is refused, none of
 * its changes reach `state`, except that the chunks of a refused write may be freed ({@link
 * FREEING_REFUSALS}). A retried command gets its first answer.
 *
 * Throws only if the state itself is broken (CORRUPT, NEWER_FORMAT, INTERNAL). Nothing has been
 * written then, and this replica must stop.
 */
export function apply(state: StateWriter, command: Command): CommandResult {
  return outcomeOf(state, command).result;
}

/** The result that an internal operation other than 'replay-intents' would have now. Changes nothing. */
export function dryRun(state: StateReader, command: Command): CommandResult {
  return apply({ get: (key) => state.get(key), put: () => {}, delete: () => {} }, command);
}

/** Like {@link apply}, but also reports whether the result is the stored answer to a retry. */
export function outcomeOf(state: StateWriter, command: Command): Outcome {
  try {
    // Check the shape first, so that the code below can trust it, whoever sent the command.
    checkCommand(command);
    const { operation } = command;
    const { op } = operation;
    if (command.session === INTERNAL_SESSION)
      return op === 'replay-intents'
        ? replayIntents(state, command, operation)
        : first(run(state, command, NOBODY));
    if (op === 'open-session') return first(run(state, command, NOBODY));
    const session = new Transaction(state).read(SESSION, sessionKey(command.session));
    // A command from an earlier process could undo its successor's work. `answeredBelow` does not
    // reject it while an older request is still being retried.
    if ((command.process ?? 0) < (session?.process ?? 0))
      throw new HoldfastError('CONFLICT', 'a later process has taken over the session');
    // A session that has closed itself may retry the close.
    if (op === 'close-session' && session !== undefined) {
      return first(run(state, command, session));
    }
    return applyOnce(state, command, openSessionOf(new Transaction(state), command.session));
  } catch (error) {
    return first(refusalOf(error));
  }
}

/**
 * Applies an operation that can be written back (`mayBeSentLater`) to the holder's local copy of
 * the shard's state, under a write delegation. The shard reaches the same result later, when it
 * receives the operation in a batch.
 */
export function applyDelegated(state: StateWriter, command: Command): CommandResult {
  try {
    const { operation, volume: home } = command;
    checkOperation(operation, () => shardLevel(state));
    const transaction = new Transaction(state);
    const session = openSessionOf(transaction, command.session);
    const { ordinal, origin } = session;
    const volume = presentTree(transaction, home);
    const here = { ordinal, transaction, volume, isHolder: true };
    const where = volumeOf(here).isExclusive ? 'inside' : whereIs(here, operation);
    if (where !== 'inside') throw new HoldfastError('CONFLICT', undefined, { detail: { where } });
    if ('ino' in operation && isLeftToOthers(here, operation.ino))
      throw new HoldfastError('CONFLICT', 'the inode may be gone at any time');
    return run(state, command, { ordinal, origin, isHolder: true });
  } catch (error) {
    return refusalOf(error);
  }
}

function first(result: CommandResult): Outcome {
  return { result, isRepeated: false };
}

/**
 * See 'replay-intents'. Batches after a refused one are dropped, as they are when the session sends
 * them.
 */
function replayIntents(
  state: StateWriter,
  command: Command,
  { of, epoch, batches, keepsDelegation }: Extract<Operation, { op: 'replay-intents' }>,
): Outcome {
  checkReplayed(new Transaction(state), of, epoch);
  const steps: AppliedStep[] = [];
  let answer: OperationAnswer = {};
  for (const { sequence, ...batch } of batches) {
    const session = openSessionOf(new Transaction(state), of);
    const own = {
      ...command,
      session: of,
      sequence,
      operation: { op: 'batch', ...batch },
    } as const;
    if (sequence < session.answeredBelow) continue;
    if (session.kept.includes(sequence)) {
      if (keptAnswer(state, own).ok) continue;
      break;
    }
    const tried = run(state, own, session, steps);
    // Do not wait for a batch that can never be applied: the session could not end, and would keep
    // its other volumes.
    const result = isFinal(tried) || mayWriteBack(state, own) ? tried : NOT_DELEGATED;
    if (!isFinal(result)) return first(result);
    const book = new Transaction(state);
    book.write(ANSWER, answerKey(of, sequence), { result: REPLAYED });
    book.write(SESSION, sessionKey(of), { ...session, kept: [...session.kept, sequence] });
    book.commit(state);
    if (result.ok) continue;
    answer = { refused: result.message ?? result.code };
    break;
  }
  const back = { op: 'return-delegation', of, intents: epoch } as const;
  const returned = keepsDelegation
    ? undefined
    : run(state, { ...command, operation: back }, NOBODY);
  const result: CommandResult = returned?.ok === false ? returned : { ok: true, answer };
  return { ...first(result), ...(steps.length > 0 && { steps }) };
}

function mayWriteBack(state: StateWriter, { volume, session }: Command): boolean {
  const held = holdingsOfSession(state, volume, session);
  return held !== undefined && (held.whole === 'exclusive' || held.directories.length > 0);
}

const NOT_DELEGATED: CommandResult = {
  ok: false,
  code: 'CONFLICT',
  message: 'this session has no write delegation of the volume',
};

/**
 * The reply to a session that sends a batch which the shard has already replayed, at least in part,
 * from its intent logs.
 */
const REPLAYED: CommandResult = {
  ok: false,
  code: 'CONFLICT',
  message: 'the session was silent, and the shard has taken from its intent logs what was synced',
};

/**
 * Applies a command of an open session unless its answer is already stored, and stores the answer.
 */
function applyOnce(state: StateWriter, command: Command, session: SessionRecord): Outcome {
  const { sequence, process = 0 } = command;
  if (sequence < session.answeredBelow) {
    throw new HoldfastError('CONFLICT', 'the answer to this request was received before');
  }
  if (session.kept.includes(sequence)) {
    return { result: keptAnswer(state, command), isRepeated: true };
  }
  const answeredBelow = Math.max(session.answeredBelow, command.answeredBelow);
  const kept = session.kept.filter((other) => other >= answeredBelow);
  // Always admit the oldest request: the answers to all others are stored until it has its own.
  if (kept.length >= LIMITS.sessionRequestsMax && sequence > answeredBelow) {
    throw new HoldfastError('OVERLOADED', 'the session has too many requests without an answer');
  }
  const steps: AppliedStep[] = [];
  const result = run(state, command, session, steps);
  const book = new Transaction(state);
  // A write or batch whose chunks were below the GC watermark is retried with new chunks, under the
  // same sequence number.
  const comesAgain = !result.ok && gcWatermarkOf(result.detail) > 0;
  if (isFinal(result) && !comesAgain) {
    kept.push(sequence);
    book.write(ANSWER, answerKey(command.session, sequence), { result });
  }
  for (const other of session.kept) {
    if (other < answeredBelow) book.remove(ANSWER, answerKey(command.session, other));
  }
  // 'keep-intents' is the only operation here that changes the session's record, so re-read it.
  const after =
    command.operation.op === 'keep-intents'
      ? openSessionOf(new Transaction(state), command.session)
      : session;
  book.write(SESSION, sessionKey(command.session), { ...after, answeredBelow, kept, process });
  book.commit(state);
  return { ...first(result), ...(steps.length > 0 && { steps }) };
}

function keptAnswer(state: StateWriter, { session, sequence }: Command): CommandResult {
  const answer = new Transaction(state).read(ANSWER, answerKey(session, sequence));
  if (answer === undefined) throw new HoldfastError('INTERNAL', 'a kept answer is missing');
  return answer.result;
}

/** The sender of a command. */
type Sender = Pick<SessionRecord, 'ordinal' | 'origin'> & Pick<Context, 'isHolder'>;

/** The sender of commands without an open session: the leader, or a client that is opening one. */
const NOBODY: Sender = { ordinal: 0, origin: 0 };

/** Runs the operation and commits its staged changes if it succeeds. */
function run(
  state: StateWriter,
  command: Command,
  by: Sender,
  steps: AppliedStep[] = [],
): CommandResult {
  const transaction = new Transaction(state);
  const { volume: home, operation, session, sequence } = command;
  // The leader names the tree in which it found the inline data, even if the volume now shows
  // another.
  const isMove = operation.op === 'move-inline' || operation.op === 'repack';
  const isOfTree = isMove && session === INTERNAL_SESSION;
  const volume = isOfTree ? home : presentTree(transaction, home);
  const nowNs = command.timeNs;
  const { ordinal, origin, isHolder = false } = by;
  const context: Context = {
    transaction,
    volume,
    home,
    nowNs,
    session,
    sequence,
    ordinal,
    origin,
    isHolder,
    isDone: false,
  };
  let isAdmitted = false;
  try {
    checkDoor(context, operation);
    isAdmitted = true;
    const answer =
      operation.op === 'batch'
        ? performBatch(context, operation, steps)
        : answerWithCaching(
            context,
            withDirectories(context, operation, perform(context, operation)),
          );
    transaction.commit(state);
    return { ok: true, answer };
  } catch (error) {
    const refusal = refusalOf(error);
    if (
      isAdmitted &&
      !isHolder &&
      operation.op === 'write-extents' &&
      FREEING_REFUSALS.has(refusal.code)
    ) {
      const freeing = new Transaction(state);
      freeUnusedOf({ ...context, transaction: freeing }, operation.extents);
      freeing.commit(state);
    }
    if (!(error instanceof CommittedRefusal)) return refusal;
    // A batch cannot contain refused steps, so the holder leaves this operation to the shard.
    if (isHolder) return { ok: false, code: 'CONFLICT', message: 'only the shard does this' };
    transaction.commit(state);
    return refusal;
  }
}

/** A step of a batch that was applied. */
export interface AppliedStep extends BatchStep {
  readonly answer: OperationAnswer;
}

/**
 * Applies the changes that the holder of a write delegation writes back. Throws CONFLICT if the
 * shard and the holder disagree.
 */
function performBatch(
  context: Context,
  { steps, nextInode }: Extract<Operation, { op: 'batch' }>,
  applied: AppliedStep[],
): OperationAnswer {
  const isWhole = exclusiveHolder(context) === context.session;
  if (!isWhole && ownDelegation(context) === undefined)
    throw new HoldfastError('CONFLICT', 'this session has no write delegation of the volume');
  context.transaction.together(() => {
    for (const { timeNs, operation } of steps) {
      const here = { ...context, nowNs: timeNs, isDone: true, isHolder: true };
      if (!isWhole && whereIs(here, operation) !== 'inside')
        throw new HoldfastError('CONFLICT', 'the session has no delegation of what it has changed');
      const answer = performStep(here, operation);
      applied.push({ timeNs, operation, answer });
    }
  });
  if (nextNumberOf(context) !== nextInode)
    throw new HoldfastError('CONFLICT', 'the shard numbers inodes otherwise than the session did');
  return {};
}

/**
 * Turns ENOSPC into CONFLICT. The session would take ENOSPC for a full disk and retry the batch for
 * ever.
 */
function performStep(context: Context, operation: Operation): OperationAnswer {
  try {
    return perform(context, operation);
  } catch (cause) {
    if (!(cause instanceof HoldfastError) || cause.code !== 'ENOSPC') throw cause;
    throw new HoldfastError('CONFLICT', cause.message, { cause });
  }
}

/** Operations on the shard as a whole, which address no volume. */
export const OF_SHARD: ReadonlySet<Operation['op']> = new Set<Operation['op']>([
  'open-session',
  'close-session',
  'expire-session',
  'note-absence',
  'keep-intents',
  'reclaim',
  'chunks-collected',
  'raise-gc-watermark',
  'enter-incarnation',
  'prepare-level',
  'raise-level',
  'adopt-base-records',
  'note-loan',
  'return-chunks',
  'begin-flatten',
  'flatten',
]);

/** Operations that only the leader itself may do. */
const INTERNAL: ReadonlySet<Operation['op']> = new Set<Operation['op']>([
  'expire-session',
  'note-absence',
  'replay-intents',
  'reclaim',
  'repack',
  'chunks-collected',
  'raise-gc-watermark',
  'enter-incarnation',
  'prepare-level',
  'recall-delegations',
  'raise-level',
  'hold-snapshot',
  'release-snapshot',
  'clone-remote',
  'adopt-base-records',
  'lend-chunks',
  'note-loan',
  'return-chunks',
  'begin-flatten',
  'flatten',
  'set-access',
  'attach-volume',
  'detach-volume',
  'enter-volume',
  'trash-volume',
  'untrash-volume',
  'stop-caching',
  'resume-caching',
  'snapshot-before-outage',
]);

/** Operations that may address a volume that does not exist yet, or no longer exists. */
const ON_ANY: ReadonlySet<Operation['op']> = new Set<Operation['op']>([
  'init-volume',
  'clone-volume',
  'clone-remote',
  'destroy-volume',
  'release-snapshot',
  'lend-chunks',
]);

/**
 * Operations that others may perform during a write delegation of the volume, because they change
 * nothing that the holder reports to programs.
 */
const BESIDE_EXCLUSIVE: ReadonlySet<Operation['op']> = new Set<Operation['op']>([
  'set-access',
  'attach-volume',
  'detach-volume',
  'enter-volume',
  'leave-volume',
  'use-alone',
  'downgrade-delegation',
  'return-delegation',
  'acknowledge-rollback',
  'release-orphans',
  'release-locks',
  'release-snapshot',
  'move-inline',
  'repack',
  'resume-caching',
  'snapshot-before-outage',
]);

/** Operations that others may perform during subtree delegations. */
const BESIDE_DIRECTORIES: ReadonlySet<Operation['op']> = BESIDE_EXCLUSIVE.difference(
  new Set<Operation['op']>(['set-access']),
).union(new Set<Operation['op']>(['acquire-delegation']));

function checkDoor(context: Context, operation: Operation): void {
  const { op } = operation;
  const isInternal = context.session === INTERNAL_SESSION;
  if (INTERNAL.has(op) && !isInternal) {
    throw new HoldfastError('FORBIDDEN', 'only the leader of the shard does this');
  }
  if (OF_SHARD.has(op)) return;
  if (context.volume === 0) throw new HoldfastError('ENOENT', 'volume 0 has no records');
  if (ON_ANY.has(op)) return;
  checkReachable(context, op);
  // A tree that a rollback has closed must not change any more.
  if (volumeOf(context).isClosed) throw new HoldfastError('ESTALE', 'the volume was rolled back');
  if (!isInternal && op !== 'acknowledge-rollback') checkGcWatermark(context);
  if (isHolderGone(context)) skipLostNumbers(context);
  refuseSealed(context, operation);
  useVolume(context, operation);
  // Most reads change no access time and should recall nothing, so `noteAccesses` checks the
  // delegations itself.
  if (op === 'note-accesses') return;
  // A batch without a write delegation is refused for good, not with DELEGATED: nobody recalls on
  // behalf of a replay, so it would wait for ever.
  if (op === 'batch') return;
  if (volumeOf(context).isExclusive) {
    if (!BESIDE_EXCLUSIVE.has(op)) checkDelegation(context);
    return;
  }
  // No other session caches anything inside this session's subtree delegations.
  const isOwn = !BESIDE_DIRECTORIES.has(op) && isInOwnDelegation(context, operation);
  if (isOwn || isInternal || BESIDE_DELEGATION.has(op)) return;
  if (!isAllNoCache(context, operation)) checkDelegation(context);
}

/** Adds the attributes of the changed directories to the answer, which saves the client a query. */
function withDirectories(
  context: Context,
  operation: Operation,
  answer: OperationAnswer,
): OperationAnswer {
  if (answer.created === false) return answer;
  const changed = directoriesOf(operation);
  if (changed.length === 0) return answer;
  return { ...answer, directories: changed.map((ino) => attributesOf(inodeOf(context, ino))) };
}

function directoriesOf(operation: Operation): readonly InodeNumber[] {
  switch (operation.op) {
    case 'create':
    case 'link':
    case 'unlink':
    case 'rmdir':
      return [operation.parent];
    case 'rename': {
      const { parent, newParent } = operation;
      return parent === newParent ? [parent] : [parent, newParent];
    }
    default:
      return [];
  }
}
