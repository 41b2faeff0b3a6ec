/** A volume that one session holds exclusively: the session applies its changes here, with the shard's own code. */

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
import { applyHeld } from '../apply.ts';
import { volumeOf } from '../context.ts';
import { inodeKey } from '../format/keys.ts';
import { INODE } from '../format/records.ts';
import { openSessionOf } from '../operations/sessions.ts';
import { presentTree } from '../snapshots/trees.ts';
import { askUntilKnown, missingIn } from '../state/ask-until-known.ts';
import { Transaction } from '../state/transaction.ts';
import { view } from '../views.ts';
import { ownDirectoriesAt, ownDirectoryWith, whereIsSeen } from './delegated-directories.ts';
import type { QuotaShare } from './delegation-record.ts';
import { type AskRecords, KnownState } from './known-state.ts';
import { nextNumberOf, ownHold, type Visitor } from './own-delegation.ts';
import { KNOWN_BYTES_MAX } from './page-choice.ts';
import { isShareSpent } from './quota-shares.ts';

/** Pieces whose chunks the shard has to count for unsent changes. So many block each peer for about 0.2 s. */
const RECOUNTS_MAX = 8_192;
/** Numbers for new inodes that are left when it is time for more: several changes may be under way. */
const NUMBERS_MIN = 128;

/** Refusals that the shard may see otherwise: others release space and locks without telling. */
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

/** Looks that are answered here: of what is there now, and of nothing that the shard does by itself. */
const LOOKS_HERE: ReadonlySet<View['view']> = new Set<View['view']>([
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

/** Whether {@link DelegatedVolume.view} answers a look. */
export function isLookHere(wanted: View): boolean {
  if (wanted.at !== undefined) return false;
  return wanted.view === 'test-lock' ? wanted.confirmed !== true : LOOKS_HERE.has(wanted.view);
}

/** Which volume is held, by whom. */
export interface DelegatedVolumeOptions {
  readonly session: SessionId;
  readonly volume: VolumeNumber;
  readonly ask: AskRecords;
  /** Lets the process do other work in the middle of a long look. */
  readonly pause?: () => Promise<void>;
  /** KNOWN_BYTES_MAX, but for tests. */
  readonly bytesMax?: number;
}

/** What a volume uses by its holder's count, which lacks what the shard has freed in the background. */
export interface OwnUse extends Pick<VolumeSpace, 'usedBytes' | 'usedInodes'> {
  /** The same for counts that differ by nothing but the holder's own changes. */
  readonly basis: symbol;
}

/**
 * A volume as the session that holds it exclusively sees and changes it, without the shard: with the same
 * answers. What was done has to be sent, in order, as batches.
 */
export class DelegatedVolume {
  readonly #options: DelegatedVolumeOptions;
  #state: KnownState;
  #basis = Symbol();
  #isSpent = false;
  /** The share of the quota, as it was after the first change. */
  #firstShare: QuotaShare | undefined;

  constructor(options: DelegatedVolumeOptions) {
    this.#options = options;
    this.#state = new KnownState(options.ask, undefined, options.pause);
  }

  /** So much is known that it is time to {@link forget}. */
  get isFull(): boolean {
    return this.#state.bytes > (this.#options.bytesMax ?? KNOWN_BYTES_MAX);
  }

  /**
   * The changes since {@link caughtUp} will take the shard long, however few their bytes are: as do the first writes to a
   * database after a snapshot. They are to be sent before more are made.
   */
  get isCostly(): boolean {
    return this.#state.recounts >= RECOUNTS_MAX;
  }

  /** The shard has applied what was done. */
  caughtUp(): void {
    this.#state.recounts = 0;
  }

  /** The numbers for new inodes are nearly used up, or half of the share of the quota. */
  get isSpent(): boolean {
    return this.#isSpent;
  }

  /** The next number for an inode, which a batch tells. Only after a step was done. */
  get nextInode(): number {
    return nextNumberOf(this.#visitor(this.#state));
  }

  /** Undefined while the volume's record is not known. */
  get use(): OwnUse | undefined {
    const record = this.#ifKnown(volumeOf);
    if (record === undefined) return undefined;
    return { usedBytes: record.usedBytes, usedInodes: record.usedInodes, basis: this.#basis };
  }

  /** Whether a part counts as uncached here that is not among these any more. It stays so until {@link forget}. */
  hasEndedPart(uncached: readonly InodeNumber[]): boolean {
    return this.#ifKnown(volumeOf)?.uncached.some(({ ino }) => !uncached.includes(ino)) === true;
  }

  /** Whether it is known, without asking, that an inode lies in a directory that is held by itself. */
  isInDirectories(ino: InodeNumber): boolean {
    const isInside = (visitor: Visitor): boolean =>
      whereIsSeen(visitor, { view: 'attributes', ino }) === 'inside';
    return this.#ifKnown(isInside) === true;
  }

  /** Whether it is known that an inode has exactly one name. Only a link can then take it out of a hold that goes on. */
  hasOneName(ino: InodeNumber): boolean {
    const read = ({ transaction, volume }: Visitor) =>
      transaction.read(INODE, inodeKey(volume, ino));
    return this.#ifKnown(read)?.nlink === 1;
  }

  /** The held directory in which an inode lies, if that is known without asking. */
  directoryWith(ino: InodeNumber): InodeNumber | undefined {
    return this.#ifKnown((visitor) => ownDirectoryWith(visitor, ino));
  }

  /** The held directories that an operation touches. Undefined: what is known contradicts itself. Throws outages of questions. */
  directoriesAt(operation: Operation): Promise<readonly InodeNumber[] | undefined> {
    return this.#untilKnown((state) => ownDirectoriesAt(this.#visitor(state), operation));
  }

  /** Undefined when the shard would have to be asked. */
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

  /** Bytes of memory that what is known takes, about. */
  get bytes(): number {
    return this.#state.bytes;
  }

  /** Forgets what is known. Only when all that was done has been sent, and applied. */
  forget(): void {
    this.#basis = Symbol();
    this.#state = this.#state.emptied();
  }

  /**
   * Does an operation. `prepare` is called right before each try: it may throw, or give another operation to do in its place.
   * `done` is called right after it takes effect, with the next number for an inode, before anything else can happen.
   * Undefined: this is for the shard to judge, and what is known is to be forgotten. 'outside': it is about nothing that is
   * held, and what is known stays. Throws outages of questions.
   */
  async execute(
    step: BatchStep,
    {
      prepare,
      done,
    }: {
      readonly prepare?: () => Operation;
      readonly done: (answer: OperationAnswer, nextInode: number) => void;
    },
  ): Promise<CommandResult | 'outside' | undefined> {
    const result = await this.#untilKnown((state) => {
      const operation = prepare?.() ?? step.operation;
      const outcome = applyIn(state, this.#commandOf({ timeNs: step.timeNs, operation }));
      if (outcome?.ok !== true) return outcome;
      state.settle();
      const visitor = this.#visitor(state);
      const own = ownHold(visitor);
      this.#firstShare ??= own?.share;
      this.#isSpent =
        own !== undefined &&
        (own.end - own.next < NUMBERS_MIN || isShareSpent(this.#firstShare, own.share));
      done(outcome.answer, nextNumberOf(visitor));
      return outcome;
    });
    if (result === undefined || result.ok || this.#isFinal(result)) return result;
    return result.detail?.['where'] === 'outside' ? 'outside' : undefined;
  }

  /** Undefined: when the attempt says so, or the answers do not go with what is known. */
  #untilKnown<T>(attempt: (state: KnownState) => T | Promise<T>): Promise<T | undefined> {
    let state = this.#state;
    return askUntilKnown(
      () => {
        state = this.#state; // after `forget` it is another one
        return attempt(state);
      },
      async (keys) => {
        for (const key of keys) if (!(await state.ask(key))) return false;
        return true;
      },
    );
  }

  #isFinal({ code, detail }: Extract<CommandResult, { ok: false }>): boolean {
    // A lock of our own programs, which nobody else gives up.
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
   * Answers a look of {@link isLookHere}. Undefined: the shard has to, and what is known is to be forgotten.
   * 'outside' and 'across': see {@link whereIsSeen}. Throws the view's refusals, and outages of questions.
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
        // Others give their locks up without telling.
        if ('conflict' in answer && answer.isOwn !== true) return 'across';
        // Files with names in several directories are listed here, and changed elsewhere.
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

/** Undefined: what is known contradicts itself. */
function applyIn(state: KnownState, command: Command): CommandResult | undefined {
  try {
    return applyHeld(state, command);
  } catch (error) {
    if (isMisfit(error)) return undefined;
    throw error;
  }
}

/**
 * Records that contradict each other: some were told before the shard moved bytes in the background, others
 * after it. If the shard's own records do, it says so itself.
 */
function isMisfit(error: unknown): boolean {
  if (!(error instanceof HoldfastError)) return false;
  const { kind } = ERROR_TABLE[error.code];
  return kind === 'bug' || kind === 'damage';
}
