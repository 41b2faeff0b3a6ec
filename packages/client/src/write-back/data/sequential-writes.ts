/**
 * Lets sequential writes of 4 to 256 KiB fill chunks directly. Their bytes bypass the change log
 * and the local records, and each chunk is sent as soon as it is full.
 *
 * The steps that refer to one chunk are consecutive in the log, and go in one batch. So the shard
 * learns of the chunk once, with its final length, and nothing can free it between two of them.
 */
import type { ExtentWrite, InodeNumber, Operation, OperationAnswer } from '@holdfast/protocol';
import type { VolumeAddress } from '../../session/session.ts';
import { bytesOf, type WriteExtents } from '../steps.ts';
import { type DirtyChunks, GROWN_BYTES_MAX, type GrowingChunk } from './dirty-chunks.ts';

/**
 * Bytes of sequential writes before a chunk is begun. Fewer may still go to an intent log, or share
 * a chunk with other files.
 */
const RUN_BYTES_MIN = 512 * 1024;
/** Bytes of the smallest write that counts. */
const WRITE_BYTES_MIN = 4096;
/** Limit on the steps that refer to one chunk. */
export const STEPS_OF_CHUNK_MAX = GROWN_BYTES_MAX / WRITE_BYTES_MIN;
/**
 * Milliseconds after which a chunk is closed anyway, since other volumes may wait for its memory.
 */
const OPEN_MS_MAX = 1_000;

/** What {@link SequentialWrites} works with. */
export interface SequentialWritesOptions {
  readonly address: VolumeAddress;
  readonly contents: Pick<DirtyChunks, 'grow'>;
  /** Overrides RUN_BYTES_MIN, for tests with small files. */
  readonly runBytesMin?: number | undefined;
}

/** The chunk that the next write may go to. */
interface OpenChunk {
  readonly ino: InodeNumber;
  readonly growing: GrowingChunk;
  readonly timer: NodeJS.Timeout;
  /** Bytes that logged steps refer to. */
  length: number;
}

/** Detects sequential writes among the steps of one volume. */
export class SequentialWrites {
  readonly #options: SequentialWritesOptions;
  readonly #runBytesMin: number;
  /** The last steps, if they wrote one file up to `end` without a gap. */
  #run: { readonly ino: InodeNumber; readonly end: number; readonly bytes: number } | undefined;
  #bytesSinceBatch = 0;
  #open: OpenChunk | undefined;

  constructor(options: SequentialWritesOptions) {
    this.#options = options;
    this.#runBytesMin = options.runBytesMin ?? RUN_BYTES_MIN;
  }

  /** Whether the operation is a write that needs a new chunk. */
  needsChunk(operation: Operation): operation is WriteExtents {
    return this.#isLong(operation) && this.#openFor(operation) === undefined;
  }

  /** Begins a chunk for the next writes to a file. Throws as DirtyChunks.grow. */
  async begin(ino: InodeNumber, signal: AbortSignal | undefined): Promise<void> {
    this.#close();
    const { contents, address } = this.#options;
    const growing = await contents.grow(address.volume, signal);
    if (growing === undefined) return;
    this.#close();
    const timer = setTimeout(() => this.#close(), OPEN_MS_MAX).unref();
    this.#open = { ino, growing, timer, length: 0 };
  }

  /**
   * Returns the operation with its bytes moved to the open chunk, or unchanged. This has no effect
   * until {@link done}, which must follow synchronously if at all.
   */
  inChunk(operation: Operation): Operation {
    if (!this.#isLong(operation)) return operation;
    const open = this.#openFor(operation);
    if (open === undefined || !open.growing.put(open.length, partsOf(operation))) return operation;
    const { offset } = operation.extents[0] as ExtentWrite;
    const length = bytesOf(operation.extents);
    const place = { chunkOffset: open.length, chunkLength: open.length + length };
    const source = { kind: 'chunk', chunk: open.growing.chunk, ...place } as const;
    return { ...operation, extents: [{ offset, length, source }] };
  }

  /**
   * Call synchronously after each step is logged, because a chunk must not be closed with bytes
   * that the log lacks. `logged` is the result of {@link inChunk} for `wanted`.
   */
  done(wanted: Operation, logged: Operation, answer: OperationAnswer): void {
    if (logged === wanted) this.#close();
    if (!isCandidate(wanted)) {
      this.#run = undefined;
      return;
    }
    const length = bytesOf(wanted.extents);
    const end = (answer.offset ?? 0) + (wanted.extents[0] as ExtentWrite).offset + length;
    this.#run = { ino: wanted.ino, end, bytes: this.#bytesBefore(wanted) + length };
    this.#bytesSinceBatch += length;
    if (this.#open === undefined) return;
    this.#open.length += length;
    // Readers and the shard's records divide a file at these places too.
    if (end % GROWN_BYTES_MAX === 0) this.#close();
  }

  /**
   * Call before a batch is taken from the log. It ends the run of a slow writer, which would
   * otherwise get a tiny chunk with each batch.
   */
  beforeBatch(): void {
    this.#close();
    if (this.#bytesSinceBatch < this.#runBytesMin) this.#run = undefined;
    this.#bytesSinceBatch = 0;
  }

  /** Ends the run. Called at `fsync`, and when changes no longer go to the log. */
  end(): void {
    this.#close();
    this.#run = undefined;
  }

  #isLong(operation: Operation): operation is WriteExtents {
    return isCandidate(operation) && this.#bytesBefore(operation) >= this.#runBytesMin;
  }

  /** Bytes of the run that a write continues. */
  #bytesBefore({ ino, append, extents }: WriteExtents): number {
    const run = this.#run;
    return run?.ino === ino && (append || extents[0]?.offset === run.end) ? run.bytes : 0;
  }

  #openFor({ ino, extents }: WriteExtents): OpenChunk | undefined {
    const open = this.#open;
    const fits = open?.ino === ino && open.length + bytesOf(extents) <= GROWN_BYTES_MAX;
    return fits ? open : undefined;
  }

  #close(): void {
    const open = this.#open;
    this.#open = undefined;
    clearTimeout(open?.timer);
    open?.growing.close(open.length);
  }
}

/**
 * Whether it is a `write` of contiguous inline bytes. Mapped pages may be cut short, and do not
 * count.
 */
function isCandidate(operation: Operation): operation is WriteExtents {
  if (operation.op !== 'write-extents' || operation.keepSize === true) return false;
  const start = operation.extents[0]?.offset ?? 0;
  let end = start;
  for (const { offset, length, source } of operation.extents) {
    if (source.kind !== 'inline' || offset !== end) return false;
    end += length;
  }
  return end - start >= WRITE_BYTES_MIN;
}

function partsOf({ extents }: WriteExtents): Uint8Array[] {
  return extents.flatMap(({ source }) => (source.kind === 'inline' ? [source.bytes] : []));
}
