import { membershipOf } from '@holdfast/raft';
import { describe, expect, it } from 'vitest';
import type { LogDisk, LogFile } from './log-disk.ts';
import { FaultyDisk } from './testing/faulty-disk.ts';
import { Wal } from './wal.ts';

describe('a write of the log', () => {
  it('ends at the end of a page, or of its segment', async () => {
    const disk: LogDisk = new FaultyDisk();
    const create = disk.create.bind(disk);
    const ends = new Set<number>();
    disk.create = async (name, length): Promise<LogFile> => {
      const file = await create(name, length);
      return {
        ...file,
        writeThrough: (parts, position) => {
          ends.add(position + Buffer.concat(parts).length);
          return file.writeThrough(parts, position);
        },
      };
    };
    const wal = await Wal.open({ disk, segmentBytes: 18_000, onFatal: () => {} });
    await wal.create(1, membershipOf([1]));
    for (let index = 1; index <= 100; index++) {
      const entry = { index, term: 1, kind: 'normal', data: new Uint8Array(300) } as const;
      await wal.append({ group: 1, entries: [entry], mustSync: true });
    }
    await wal.close();
    expect([...ends]).toEqual([4_096, 8_192, 12_288, 16_384, 18_000]);
  });
});
