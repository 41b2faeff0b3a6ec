/**
 * A volume under a write delegation. The holder applies its changes locally, with the shard's own
 * code.
 */

import {
  type BatchStep,
  type Command,
  type CommandResult,
  ERROR_TABLE,
  type ErrorCode,
  HoldfastError,
  type InodeNumber,
  type Operation,
  type OperationAnswer,
  type SessionId,
  type View,
  type ViewAnswers,
  type VolumeNumber,
  type VolumeSpace,
} from '@holdfast/protocol';
import { applyDelegated } from '../apply.ts';
import { volumeOf } from '../context.ts';
import { inodeKey } from '../format/keys.ts';
import { INODE } from '../format/records.ts';
import { openSessionOf } from '../operations/sessions.ts';
import { presentTree } from '../snapshots/trees.ts';
import { askUntilKnown, missingIn } from '../state/ask-until-known.ts';
import { Transaction } from '../state/transaction.ts';
import { view } from '../views.ts';
import { ownDirectoriesAt, ownDirectoryWith, whereIsSeen } from './delegated-directories.ts';
import type { QuotaGrant } from './delegation-record.ts';
import { type AskRecords, KnownState } from './known-state.ts';
import { nextNumberOf, ownDelegation, type Visitor } from './own-delegation.ts';
import { KNOWN_BYTES_MAX } from './page-choice.ts';
import { isShareSpent } from './quota-grants.ts';

/**
 * The limit on pieces whose chunks the shard must recount for unsent changes. This many block each
 * peer for about 0.2 s.
 */
const RECOUNTS_MAX = 8_192;
/** With fewer inode numbers left, the session needs more. The margin covers changes in flight. */
const NUMBERS_MIN = 128;

/**
 * Refusals that the shard may decide differently: others release space and locks without notifying
 * the holder.
 */
const ASK_THE_SHARD: ReadonlySet<string> = new Set<ErrorCode>([
  'EDQUOT',
  'ENOSPC',
  'EAGAIN',
  'EDEADLK',
  'CHUNK_FREED',
  'SESSION_EXPIRED',
  'ROLLED_BACK',
  'CONFLICT',
]);

/**
 * Queries that are answered locally: they read the current state, and nothing that the shard
 * changes by itself.
 */
const LOCAL_QUERIES: ReadonlySet<View['view']> = new Set<View['view']>([
  'lookup',
  'attributes',
  'read-directory',
  'read-link',
  'xattr',
  'xattr-names',
  'extents',
  'seek',
  'data-ranges',
  'parent',
]);

/** Whether {@link DelegatedVolume.view} can answer a query. */
export function isLocalQuery(wanted: View): boolean {
  if (wanted.at !== undefined) return false;
  return wanted.view === 'test-lock' ? wanted.confirmed !== true : LOCAL_QUERIES.has(wanted.view);
}

/** The delegated volume, its holder, and how to fetch its records. */
export interface DelegatedVolumeOptions {
  readonly session: SessionId;
  readonly volume: VolumeNumber;
  readonly ask: AskRecords;
  /** Yields to the event loop during a long query. */
  readonly pause?: () => Promise<void>;
  /** Overrides KNOWN_BYTES_MAX in tests. */
  readonly bytesMax?: number;
}

/**
 * A volume's usage as its holder counts it, which misses what the shard has freed in the
 * background.
 */
export interface OwnUse extends Pick<VolumeSpace, 'usedBytes' | 'usedInodes'> {
  /** Two counts with the same basis differ only by the holder's own changes. */
  readonly basis: symbol;
}

/** What the holder does around a step. */
export interface StepHooks {
  /** Called right before each attempt. It may throw, or return another operation to apply instead. */
  readonly prepare?: () => Operation;
  /** Called synchronously after the operation takes effect, with the next inode number. */
  readonly done: (answer: OperationAnswer, nextInode: number) => void;
}

/**
 * The holder's local copy of a volume under a write delegation. It answers queries and applies
 * changes as the shard would, without a round trip. The caller must write the changes back in
 * order, as batches.
 */
export class DelegatedVolume {
  readonly #options: DelegatedVolumeOptions;
  #state: KnownState;
  #basis = Symbol();
  #isSpent = false;
  /** The quota grant as it was after the first change. */
  #firstShare: QuotaGrant | undefined;

  constructor(options: DelegatedVolumeOptions) {
    this.#options = options;
    this.#state = new KnownState(options.ask, undefined, options.pause);
  }

  /** Whether the cache is so large that the caller should {@link forget} it. */
  get isFull(): boolean {
    return this.#state.bytes > (this.#options.bytesMax ?? KNOWN_BYTES_MAX);
  }

  /**
   * Whether the changes since {@link caughtUp} will be slow for the shard to apply, however small
   * they are, like the first writes to a database after a snapshot. The caller should write them
   * back before it makes more.
   */
  get isCostly(): boolean {
    return this.#state.recounts >= RECOUNTS_MAX;
  }

  /** Notes that the shard has applied all changes so far. */
  caughtUp(): void {
    this.#state.recounts = 0;
  }

  /** Whether nearly all inode numbers, or half of the quota grant, are used up. */
  get isSpent(): boolean {
    return this.#isSpent;
  }

  /** The next inode number, which a batch reports. Valid only after a step has been applied. */
  get nextInode(): number {
    return nextNumberOf(this.#visitor(this.#state));
  }

  /** Undefined while the volume's record is not known. */
  get use(): OwnUse | undefined {
    const record = this.#ifKnown(volumeOf);
    if (record === undefined) return undefined;
    return { usedBytes: record.usedBytes, usedInodes: record.usedInodes, basis: this.#basis };
  }

  /**
   * Whether the local copy has a no-cache subtree that is no longer in `noCache`. It keeps that
   * subtree until {@link forget}.
   */
  hasEndedPart(noCache: readonly InodeNumber[]): boolean {
    return this.#ifKnown(volumeOf)?.noCache.some(({ ino }) => !noCache.includes(ino)) === true;
  }

  /**
   * Whether the cached records show that an inode lies in one of the session's subtree delegations.
   */
  isInDirectories(ino: InodeNumber): boolean {
    const isInside = (visitor: Visitor): boolean =>
      whereIsSeen(visitor, { view: 'attributes', ino }) === 'inside';
    return this.#ifKnown(isInside) === true;
  }

  /**
   * Whether the cached records show that an inode has exactly one name. Only a link can then take
   * it out of a delegation that is still in force.
   */
  hasOneName(ino: InodeNumber): boolean {
    const read = ({ transaction, volume }: Visitor) =>
      transaction.read(INODE, inodeKey(volume, ino));
    return this.#ifKnown(read)?.nlink === 1;
  }

  /** The delegated directory that contains an inode, if the cached records show it. */
  directoryWith(ino: InodeNumber): InodeNumber | undefined {
    return this.#ifKnown((visitor) => ownDirectoryWith(visitor, ino));
  }

  /**
   * The delegated directories that an operation touches; undefined if the cached records are
   * inconsistent. Throws outages from fetching records.
   */
  directoriesAt(operation: Operation): Promise<readonly InodeNumber[] | undefined> {
    return this.#untilKnown((state) => ownDirectoriesAt(this.#visitor(state), operation));
  }

  /** Runs `read` on the cached records; undefined if one would have to be fetched. */
  #ifKnown<T>(read: (visitor: Visitor) => T): T | undefined {
    try {
      return read(this.#visitor(this.#state));
    } catch (error) {
      if (missingIn(error) === undefined) throw error;
      return undefined;
    }
  }

  #visitor(state: KnownState): Visitor {
    const { session, volume } = this.#options;
    const transaction = new Transaction(state);
    const { ordinal } = openSessionOf(transaction, session);
    return { transaction, volume: presentTree(transaction, volume), ordinal, isHolder: true };
  }

  /** The approximate size of the cached records in bytes. */
  get bytes(): number {
    return this.#state.bytes;
  }

  /** Drops the cached records. The shard must have applied all local changes first. */
  forget(): void {
    this.#basis = Symbol();
    this.#state = this.#state.emptied();
  }

  /**
   * Applies an operation locally.
   *
   * Returns undefined if the shard must decide; the caller must then drop the cache. Returns
   * 'outside' if the operation touches nothing delegated; the cache stays valid. Throws outages
   * from fetching records.
   */
  async execute(step: BatchStep, hooks: StepHooks): Promise<CommandResult | 'outside' | undefined> {
    const result = await this.#untilKnown((state) => this.#attempt(state, step, hooks));
    if (result === undefined || result.ok || this.#isFinal(result)) return result;
    return result.detail?.['where'] === 'outside' ? 'outside' : undefined;
  }

  /** Like {@link execute}, if the cached records are enough and the operation succeeds. Otherwise nothing happens. */
  executeIfKnown(step: BatchStep, hooks: StepHooks): OperationAnswer | undefined {
    try {
      const result = this.#attempt(this.#state, step, hooks);
      return result?.ok === true ? result.answer : undefined;
    } catch (error) {
      if (missingIn(error) === undefined) throw error;
      return undefined;
    }
  }

  #attempt(
    state: KnownState,
    { timeNs, operation }: BatchStep,
    { prepare, done }: StepHooks,
  ): CommandResult | undefined {
    const outcome = applyIn(
      state,
      this.#commandOf({ timeNs, operation: prepare?.() ?? operation }),
    );
    if (outcome?.ok !== true) return outcome;
    state.settle();
    const visitor = this.#visitor(state);
    const own = ownDelegation(visitor);
    this.#firstShare ??= own?.share;
    this.#isSpent =
      own !== undefined &&
      (own.end - own.next < NUMBERS_MIN || isShareSpent(this.#firstShare, own.share));
    done(outcome.answer, nextNumberOf(visitor));
    return outcome;
  }

  /**
   * Returns undefined if the attempt does, or if fetched records are inconsistent with the cache.
   */
  #untilKnown<T>(attempt: (state: KnownState) => T | Promise<T>): Promise<T | undefined> {
    let state = this.#state;
    return askUntilKnown(
      () => {
        state = this.#state; // `forget` may have replaced it
        return attempt(state);
      },
      async (keys) => {
        for (const key of keys) if (!(await state.ask(key))) return false;
        return true;
      },
    );
  }

  #isFinal({ code, detail }: Extract<CommandResult, { ok: false }>): boolean {
    // The conflicting lock is this session's own, so no other host can release it.
    if (code === 'EAGAIN' && detail?.['session'] === this.#options.session) return true;
    return ERROR_TABLE[code as ErrorCode].kind === 'refusal' && !ASK_THE_SHARD.has(code);
  }

  #commandOf({ timeNs, operation }: BatchStep): Command {
    const { session, volume } = this.#options;
    return {
      v: 1,
      session,
      sequence: Number.MAX_SAFE_INTEGER,
      answeredBelow: 0,
      timeNs,
      volume,
      operation,
    };
  }

  /**
   * Answers a query that passes {@link isLocalQuery}. Returns undefined if the shard must answer; the
   * caller must then drop the cache. For 'outside' and 'across', see {@link whereIsSeen}. Throws
   * the query's refusals, and outages from fetching records.
   */
  async view<V extends View>(
    wanted: V,
  ): Promise<ViewAnswers[V['view']] | 'outside' | 'across' | undefined> {
    const { session, volume } = this.#options;
    if (this.isFull) return undefined;
    return this.#untilKnown(async (state) => {
      try {
        const visitor = this.#visitor(state);
        const isWhole = volumeOf(visitor).isExclusive;
        const where = isWhole ? 'inside' : whereIsSeen(visitor, wanted);
        if (where !== 'inside') return where;
        const answer = await view(state, { session, volume, view: wanted });
        // Other sessions release their locks without notifying the holder.
        if ('conflict' in answer && answer.isOwn !== true) return 'across';
        // Files with names in several directories appear in the listing, but only the shard changes
        // them.
        const listed = 'entries' in answer ? answer.entries : [];
        const isInside = ({ attributes: { ino } }: (typeof listed)[number]): boolean =>
          whereIsSeen(visitor, { view: 'attributes', ino }) === 'inside';
        return isWhole || listed.every(isInside) ? answer : 'across';
      } catch (error) {
        if (isMisfit(error)) return undefined;
        throw error;
      }
    });
  }
}

/** Returns undefined if the cached records are inconsistent. */
function applyIn(state: KnownState, command: Command): CommandResult | undefined {
  try {
    return applyDelegated(state, command);
  } catch (error) {
    if (isMisfit(error)) return undefined;
    throw error;
  }
}

/**
 * Whether an error may come from inconsistent cached records: some fetched before the shard moved
 * bytes in the background, others after. If the shard's own records are inconsistent, it reports
 * that itself.
 */
function isMisfit(error: unknown): boolean {
  if (!(error instanceof HoldfastError)) return false;
  const { kind } = ERROR_TABLE[error.code];
  return kind === 'bug' || kind === 'damage';
}
