/** A session that holds a volume of a test exclusively, and tells the shard later what it did. */
import { DelegatedVolume, isLocalQuery } from '@holdfast/metadata';
import {
  type ChunkId,
  type CommandResult,
  type InodeNumber,
  mayBeSentLater,
  type Operation,
  type OperationAnswer,
  type OperationName,
  type View,
  type ViewAnswers,
  type VolumeNumber,
} from '@holdfast/protocol';
import { packed } from '../../packages/client/src/write-back/data/small-writes.ts';
import type { LoggedStep } from '../../packages/client/src/write-back/journal/log-records.ts';
import type { AskRecords } from '../../packages/metadata/src/delegation/known-state.ts';
import type { TestSession } from './test-session.ts';

/** The way to the shard. */
export interface HolderOptions {
  readonly volume: VolumeNumber;
  readonly nowNs: () => bigint;
  /** A whole number below `count`. */
  readonly roll: (count: number) => number;
  readonly execute: (session: TestSession, operation: Operation) => Promise<CommandResult>;
  /** Answers questions from the state as it is now, whenever they come. */
  readonly recordsOfNow: (session: TestSession) => AskRecords;
  /** Writes a chunk. */
  readonly store: (bytes: Uint8Array) => ChunkId;
}

interface Held {
  readonly session: TestSession;
  readonly volume: DelegatedVolume;
  /** The top of the subtree; undefined: all of the volume is held. */
  readonly directory: InodeNumber | undefined;
  readonly steps: LoggedStep[];
}

/** What the shard does by itself, whoever holds the volume. */
const OF_SHARD: ReadonlySet<OperationName> = new Set<OperationName>([
  'reclaim',
  'chunks-collected',
  'raise-gc-watermark',
]);

/** One volume, held now by this session, now by that one, and sometimes by none. */
export class Holder {
  readonly #options: HolderOptions;
  #held: Held | undefined;

  constructor(options: HolderOptions) {
    this.#options = options;
  }

  /** Does an operation without the shard; undefined: the shard has to do it. */
  async execute(session: TestSession, operation: Operation): Promise<CommandResult | undefined> {
    if (this.#held !== undefined && this.#held.session !== session) await this.release();
    if (operation.op === 'close-session' || operation.op === 'rollback-volume')
      await this.release();
    if (!mayBeSentLater(operation)) {
      await this.#send();
      // The holder need not know of bytes that are moved in the background.
      if (operation.op !== 'move-inline') this.#held?.volume.forget();
      return undefined;
    }
    this.#held ??= await this.#hold(session, operation);
    if (this.#held === undefined) return undefined; // its session has ended
    const { volume, steps, directory } = this.#held;
    const step = { timeNs: this.#options.nowNs(), operation };
    const unused = { request: 0, nextInode: 0, bytes: 0 };
    const done = (answer: OperationAnswer): void => void steps.push({ ...step, answer, ...unused });
    const result = await volume.execute(step, { done });
    if (result === 'outside') {
      await this.#send();
      return undefined;
    }
    if (result === undefined && directory !== undefined) {
      await this.release();
      return undefined;
    }
    if (result === undefined) {
      await this.#send();
      volume.forget();
      return undefined;
    }
    const lot = this.#options.roll(12);
    if (lot < 3) await this.#send();
    if (lot === 0) volume.forget();
    if (lot === 1) await this.release();
    return result;
  }

  /** Looks without the shard; undefined: the shard has to be asked, and can be. */
  async view<V extends View>(
    session: TestSession,
    wanted: V,
  ): Promise<ViewAnswers[V['view']] | undefined> {
    if (this.#held === undefined) return undefined;
    if (this.#held.session !== session) await this.release();
    if (this.#held === undefined) return undefined;
    const { volume } = this.#held;
    const answer = isLocalQuery(wanted) ? await volume.view(wanted) : undefined;
    if (answer !== undefined && typeof answer !== 'string') return answer;
    await this.#send();
    if (isLocalQuery(wanted)) volume.forget();
    return undefined;
  }

  /** To be called before the cluster does something. */
  async internal({ op }: Operation): Promise<void> {
    if (!OF_SHARD.has(op)) await this.release();
  }

  /** Holds the volume, or only a directory that an operation is about, if it is about one. */
  async #hold(session: TestSession, operation: Operation): Promise<Held | undefined> {
    const { execute, volume, roll } = this.#options;
    const around = 'parent' in operation ? operation.parent : 'ino' in operation && operation.ino;
    const acquire = { op: 'acquire-delegation', mode: 'write' } as const;
    const wanted = around && roll(2) === 0 ? { ...acquire, directories: [around] } : acquire;
    let acquired = await execute(session, wanted);
    if (acquired.ok && acquired.answer.delegation?.granted === false)
      acquired = await execute(session, acquire);
    if (!acquired.ok || acquired.answer.delegation?.granted !== true) return undefined;
    const [directory] = acquired.answer.delegation.directories ?? [];
    const held = new DelegatedVolume({ session: session.id, volume, ask: this.#lagging(session) });
    return { session, volume: held, steps: [], directory };
  }

  /** Tells a few records at a time, and often as old ones as the holder allows: a deposed leader would. */
  #lagging(session: TestSession): AskRecords {
    const { recordsOfNow, roll } = this.#options;
    let ask = recordsOfNow(session);
    return async (from, count, since) => {
      if (since === undefined || roll(4) === 0) ask = recordsOfNow(session);
      return { ...(await ask(from, 1 + (count % 5))), applied: 1 };
    };
  }

  /** All that was done takes effect in the shard. */
  async #send(): Promise<void> {
    if (this.#held === undefined || this.#held.steps.length === 0) return;
    const { session, volume, steps } = this.#held;
    const { nextInode } = volume;
    const { roll, store } = this.#options;
    // Never, for every file, or for those that are written a lot.
    const bytesMin = [Number.POSITIVE_INFINITY, 1, 5000][roll(3)];
    const sending = await packed(steps.splice(0), async (bytes) => store(bytes), bytesMin);
    const batch = { op: 'batch', steps: sending, nextInode } as const;
    const sent = await this.#options.execute(session, batch);
    if (!sent.ok) throw new Error(`a batch was refused: ${sent.code} ${sent.message}`);
  }

  /** Sends what was done and gives the volume back. */
  async release(): Promise<void> {
    if (this.#held === undefined) return;
    await this.#send();
    const { session, directory } = this.#held;
    this.#held = undefined;
    const back = { op: 'return-delegation' } as const;
    await this.#options.execute(
      session,
      directory === undefined ? back : { ...back, directories: [directory] },
    );
  }
}
