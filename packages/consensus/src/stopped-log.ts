/** Reads the write-ahead log of a stopped peer, without writing to it. */
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { codeOf, describeFailure, HoldfastError, isWithheld } from '@holdfast/protocol';
import { EarlierIntents } from './earlier-intents.ts';
import type { GroupLog, ReadBack } from './group-log.ts';
import type { LogDisk, LogFile } from './log-disk.ts';
import { bufferOf, decodeRecord, recordBytes } from './wal-format.ts';
import { entryOf, Replay, replaySegments, type Segment } from './wal-recovery.ts';

/** Bytes of entries that stay in memory. */
const CACHE_BYTES = 16 * 2 ** 20;

/** A write-ahead log as far as it could be read. */
export interface StoppedLog {
  readonly groups: ReadonlyMap<number, GroupLog>;
  readonly intents: Pick<EarlierIntents, 'take'>;
  /** Why the log was not read to its end. `groups` then has what lies before that place. */
  readonly damage: string | undefined;
  close(): void;
}

/** Reads the log in a directory, and ignores a last write that a crash cut off. Throws NEWER_FORMAT. */
export async function readStoppedLog(directory: string): Promise<StoppedLog> {
  const descriptors: number[] = [];
  const close = (): void => {
    for (const descriptor of descriptors.splice(0)) closeSync(descriptor);
  };
  const segments: Segment[] = [];
  const readBack: ReadBack = ({ segment: number, offset }, payloadBytes) => {
    const segment = segments.find(({ header }) => header.number === number);
    const bytes = segment?.file.readSync(offset, recordBytes(payloadBytes));
    const record = segment && bytes && decodeRecord(bufferOf(bytes), 0, segment.header.salt);
    if (record === undefined) throw new HoldfastError('CORRUPT', 'an entry of the log is damaged');
    return entryOf(record);
  };
  const replay = new Replay(readBack);
  let damage: string | undefined;
  try {
    await replaySegments(readOnlyDisk(directory, descriptors), replay, segments, CACHE_BYTES);
  } catch (error) {
    if (codeOf(error) === 'NEWER_FORMAT' || isWithheld(error)) {
      close();
      throw error;
    }
    // The advice behind the first sentence is for a peer that wants to start.
    damage = describeFailure(error).split('. ')[0];
  }
  const { groups } = replay;
  const intents = new EarlierIntents({ groups, drop: nothing });
  return { groups, intents, damage, close };
}

async function nothing(): Promise<void> {}

/** Recovery tidies up as it reads. On this disk that has no effect. */
function readOnlyDisk(directory: string, descriptors: number[]): LogDisk {
  return {
    place: directory,
    list: () => readdir(directory),
    freeBytes: async () => 0,
    create: () => Promise.reject(new HoldfastError('EROFS')),
    remove: nothing,
    async open(name) {
      const descriptor = openSync(join(directory, name), 'r');
      descriptors.push(descriptor);
      return readOnlyFile(descriptor);
    },
  };
}

function readOnlyFile(descriptor: number): LogFile {
  const read = (position: number, length: number): Uint8Array => {
    const bytes = Buffer.allocUnsafe(length);
    for (let filled = 0; filled < length;) {
      const count = readSync(descriptor, bytes, filled, length - filled, position + filled);
      if (count === 0) throw new RangeError('a file of the log ends early');
      filled += count;
    }
    return bytes;
  };
  return {
    read: async (position, length) => read(position, length),
    readSync: read,
    size: async () => fstatSync(descriptor).size,
    write: nothing,
    writeThrough: nothing,
    sync: nothing,
    close: nothing,
  };
}
