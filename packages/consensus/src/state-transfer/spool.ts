/**
 * A state on its way in: all of it is on disk before the group hears of it. One file a group,
 * `<group>.state`: u32 length (little-endian) and MessagePack of its meta, then the stream.
 */
import { createReadStream } from 'node:fs';
import { mkdir, open, rename, unlink } from 'node:fs/promises';
import { join } from 'node:path';
import { diskReserve, syncDirectory } from '@holdfast/durable';
import { decode, encode, HoldfastError } from '@holdfast/protocol';
import type { SnapshotMeta } from '@holdfast/raft';
import { isNoSpace } from '../wal-segments.ts';

/** A whole state, ready to be installed. */
export interface SpooledState {
  readonly meta: SnapshotMeta;
  /** The stream as it was sent. */
  read(): AsyncIterable<Uint8Array>;
}

/** Bytes of a meta that can be real. */
const META_BYTES_MAX = 65_536;
/** Bytes of the disk that an incoming state leaves to the log and to deletions. */
const FLOOR_BYTES = 32 * 2 ** 20;
/** A database rewrites some of what it is given before it deletes the first copy: space is kept for up to so many bytes. */
const REWRITTEN_BYTES_MAX = 64 * 2 ** 20;

/** Incoming states of all groups, in one directory. */
export class StateSpool {
  readonly #directory: string;
  /** Bytes taken in so far, by group. Installing writes them a second time. */
  readonly #bytes = new Map<number, number>();

  /** `directory` is made when first needed. */
  constructor(directory: string) {
    this.#directory = directory;
  }

  #path(group: number): string {
    return join(this.#directory, `${group}.state`);
  }

  #partPath(group: number): string {
    return `${this.#path(group)}.part`;
  }

  /**
   * Takes in a whole stream, durably; the one before it is replaced. Throws ENOSPC as soon as the disk has no space
   * to install it as well. Nothing stays of a stream that fails.
   */
  async store(
    group: number,
    meta: SnapshotMeta,
    stream: AsyncIterable<Uint8Array>,
  ): Promise<SpooledState> {
    try {
      await this.#writePart(group, meta, stream);
      await rename(this.#partPath(group), this.#path(group));
    } catch (cause) {
      await this.#removePart(group);
      throw isNoSpace(cause) ? new HoldfastError('ENOSPC', undefined, { cause }) : cause;
    }
    // A crash after the state was replaced must find it: see ConsensusDriver.openShard.
    await syncDirectory(this.#directory);
    return this.#spooled(group, meta, 4 + encode(meta).length);
  }

  async #writePart(
    group: number,
    meta: SnapshotMeta,
    stream: AsyncIterable<Uint8Array>,
  ): Promise<void> {
    await mkdir(this.#directory, { recursive: true, mode: 0o700 });
    const handle = await open(this.#partPath(group), 'w', 0o600);
    try {
      const head = encode(meta);
      const length = Buffer.alloc(4);
      length.writeUInt32LE(head.length);
      await handle.writeFile(Buffer.concat([length, head]));
      let bytes = 0;
      for await (const piece of stream) {
        bytes += piece.length;
        this.#bytes.set(group, bytes);
        await this.#checkSpace();
        await handle.writeFile(piece);
      }
      await handle.sync();
    } finally {
      await handle.close();
    }
  }

  async #checkSpace(): Promise<void> {
    const { freeBytes } = await diskReserve(this.#directory);
    const bytes = [...this.#bytes.values()].reduce((sum, one) => sum + one, 0);
    if (freeBytes < FLOOR_BYTES + bytes + Math.min(bytes, REWRITTEN_BYTES_MAX))
      throw new HoldfastError('ENOSPC', 'the disk has no space to install the state');
  }

  async #removePart(group: number): Promise<void> {
    this.#bytes.delete(group);
    await unlink(this.#partPath(group)).catch(() => {});
  }

  #spooled(group: number, meta: SnapshotMeta, start: number): SpooledState {
    const path = this.#path(group);
    return { meta, read: () => createReadStream(path, { start, highWaterMark: 256 * 1024 }) };
  }

  /** The meta of a state that a crash may have left half installed. */
  async find(group: number): Promise<SnapshotMeta | undefined> {
    const handle = await open(this.#path(group), 'r').catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'ENOENT') throw error;
    });
    if (handle === undefined) return undefined;
    try {
      const length = Buffer.alloc(4);
      await handle.read(length, 0, 4, 0);
      const head = Buffer.alloc(Math.min(length.readUInt32LE(0), META_BYTES_MAX));
      await handle.read(head, 0, head.length, 4);
      return decode<SnapshotMeta>(head);
    } finally {
      await handle.close();
    }
  }

  /** Also what a crash has left of a state that was coming in. */
  async remove(group: number): Promise<void> {
    await unlink(this.#path(group)).catch(() => {});
    await this.#removePart(group);
  }
}
