/**
 * Recognizes a read(2) whose buffer is a shared mapping of a file on this mount. The kernel pins these pages for the reply, yet
 * lets an invalidation take them out of the file meanwhile (`invalidate_inode_pages2_range`). The bytes then reach nobody.
 *
 * Kernels: all.
 */
import { type NodeReference, nodeKey, type PlacedBytes } from '@holdfast/protocol';
import { procText } from '../device/caller.ts';
import type { OpenInodes } from '../inodes/open-inode.ts';
import { nodeOfShown } from '../kernel/node-id.ts';
import type { PendingRequest } from '../server/pending-request.ts';
import { memoryOf, type SharedMapping, sharedMappingsOf } from './caller-memory.ts';
import { type SystemCall, waitingCallOf } from './system-call.ts';

/** Callers that are remembered; then all are forgotten. */
const CALLERS_MAX = 1_024;
/** Milliseconds for which a caller is taken to have no mapping here. */
const KNOWN_MS = 1_000;
/** UIO_MAXIOV, and the size of `struct iovec`. */
const VECTORS_MAX = 1_024;
const VECTOR_BYTES = 16;

/** Bytes of a read, and the place in a mapped file that they are meant for. */
export interface MappedBytes extends PlacedBytes {
  readonly node: NodeReference;
}

interface Buffered {
  readonly address: number;
  readonly length: number;
}

interface Reader {
  /** The count of write-backs at its last read. */
  writeBacks: number;
  /** Until then it is taken to have no mapping here. */
  unmappedUntilMs: number;
  /** Its last read went into a mapping, so the next may well do so too. */
  readsIntoMapping: boolean;
}

/**
 * A pinned page is dirty, so the kernel writes it back before it drops it. Only a read during which a write-back came is in danger,
 * and no other pays for a look at its caller.
 */
export class ReadsIntoMappings {
  readonly #inodes: OpenInodes;
  readonly #device: string | undefined;
  #writeBacks = 0;
  /** The open files that have had a write-back. */
  readonly #storedTo = new Set<string>();
  readonly #readers = new Map<number, Reader>();

  /** `device` is that of the mount, as major:minor. Without it no mapping is recognized. */
  constructor(inodes: OpenInodes, device: string | undefined) {
    this.#inodes = inodes;
    this.#device = device;
  }

  /** Records that a write-back has come. */
  writingBack(node: NodeReference): void {
    this.#writeBacks += 1;
    this.#storedTo.add(nodeKey(node));
  }

  /** Records that a thread uses a mapping. */
  pagingIn(pid: number): void {
    const reader = this.#readers.get(pid);
    if (reader !== undefined) reader.unmappedUntilMs = 0;
  }

  /** Records the last close of a file. */
  closed(node: NodeReference): void {
    if (this.#storedTo.size > 0) this.#storedTo.delete(nodeKey(node));
  }

  /** Whether a read that is about to be answered needs {@link find}. */
  isInDanger({ pid, isResent, readAtMs }: PendingRequest): boolean {
    // An earlier daemon may have had the write-back.
    if (isResent) return true;
    if (this.#storedTo.size === 0) return false;
    const reader = this.#readers.get(pid);
    if (reader === undefined || reader.readsIntoMapping) return true;
    return reader.writeBacks !== this.#writeBacks && readAtMs >= reader.unmappedUntilMs;
  }

  /** The parts of the reply to a read from `offset` that go into mapped files. */
  async find(
    { pid }: PendingRequest,
    offset: number,
    data: readonly Uint8Array[],
  ): Promise<MappedBytes[]> {
    const writeBacks = this.#writeBacks;
    const mappings = (await sharedMappingsOf(pid)).filter(({ device }) => device === this.#device);
    const call = mappings.length === 0 ? undefined : await waitingCallOf(pid);
    const buffers = call === undefined ? [] : await buffersOf(pid, call, offset);
    const found = this.#inMappings(Buffer.concat(data), buffers, mappings);
    const unmappedUntilMs = mappings.length === 0 ? performance.now() + KNOWN_MS : 0;
    if (this.#readers.size >= CALLERS_MAX) this.#readers.clear();
    this.#readers.set(pid, { writeBacks, unmappedUntilMs, readsIntoMapping: found.length > 0 });
    return found;
  }

  #inMappings(
    data: Buffer,
    buffers: readonly Buffered[],
    mappings: readonly SharedMapping[],
  ): MappedBytes[] {
    const found: MappedBytes[] = [];
    let rest = data;
    for (const { address, length } of buffers) {
      const bytes = rest.subarray(0, length);
      rest = rest.subarray(length);
      for (const { start, end, offset, inode } of mappings) {
        const [from, to] = [Math.max(start, address), Math.min(end, address + bytes.length)];
        const node = nodeOfShown(inode);
        if (from >= to || this.#inodes.get(node)?.isWritten !== true) continue;
        const part = bytes.subarray(from - address, to - address);
        found.push({ node, offset: offset + from - start, bytes: part });
      }
    }
    return found;
  }
}

/** The buffers of a call that reads, from the place for the file's byte at `offset` on. The kernel splits a large call. */
async function buffersOf(
  pid: number,
  { name, values }: SystemCall,
  offset: number,
): Promise<Buffered[]> {
  const [fd, address = 0, count = 0, named = 0] = values;
  const isVector = name === 'readv' || name === 'preadv' || name === 'preadv2';
  if (!isVector && name !== 'read' && name !== 'pread') return [];
  // The position moves only when the call ends. preadv2 takes -1 for it.
  const isAtPosition = name === 'read' || name === 'readv' || !Number.isSafeInteger(named);
  const position = () => Number(/^pos:\t(\d+)/.exec(procText(pid, `fdinfo/${fd}`))?.[1]);
  let done = offset - (isAtPosition ? position() : named);
  if (!(done >= 0)) return [];
  const all = isVector ? await vectorsAt(pid, address, count) : [{ address, length: count }];
  return all.map((buffer) => {
    const filled = Math.min(done, buffer.length);
    done -= filled;
    return { address: buffer.address + filled, length: buffer.length - filled };
  });
}

async function vectorsAt(pid: number, address: number, count: number): Promise<Buffered[]> {
  const bytes = await memoryOf(pid, address, Math.min(count, VECTORS_MAX) * VECTOR_BYTES);
  return Array.from({ length: Math.floor(bytes.length / VECTOR_BYTES) }, (_, index) => ({
    address: Number(bytes.readBigUInt64LE(index * VECTOR_BYTES)),
    length: Number(bytes.readBigUInt64LE(index * VECTOR_BYTES + 8)),
  }));
}
