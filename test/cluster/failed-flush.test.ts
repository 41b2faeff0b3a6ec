import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { open, readdir } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { promisify } from 'node:util';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { encodeHead, recordBytes } from '../../packages/chunk-store/src/record.ts';
import { openTestStore } from '../../packages/chunk-store/src/testing/store.ts';
import { Wal } from '../../packages/consensus/src/wal.ts';
import { blockChecksums } from '../../packages/durable/src/checksummed-blocks.ts';
import type { ChunkId } from '../../packages/protocol/src/index.ts';

const run = promisify(execFile);
const PAGE = 4096;
const ENTRY_BYTES = 16 * PAGE;
const MEMBERS = { voters: [1], votersOutgoing: [], learners: [], learnersNext: [] };

/**
 * A real disk that fails: ext4 on a loop device whose blocks have no space behind them any more. The
 * kernel reports it to one flush, and goes on showing what was written until the disk is unmounted.
 */
describe('a flush that failed', () => {
  let root: string;
  let backing: string;
  let disk: string;

  beforeEach(async () => {
    root = mkdtempSync(join(tmpdir(), 'holdfast-flush-'));
    [backing, disk] = [join(root, 'backing'), join(root, 'disk')];
    for (const path of [backing, disk]) mkdirSync(path);
    await run('mount', ['-t', 'tmpfs', '-o', 'size=96m', 'tmpfs', backing]);
    await run('truncate', ['-s', '512M', join(backing, 'image')]);
    const options = ['-E', 'lazy_itable_init=1', '-J', 'size=4', '-b', String(PAGE)];
    await run('mkfs.ext4', ['-q', '-F', ...options, join(backing, 'image')]);
    await plugIn();
  });
  afterEach(async () => {
    await run('umount', [disk]).catch(() => undefined);
    await run('umount', [backing]);
    rmSync(root, { recursive: true });
  });

  async function plugIn(): Promise<void> {
    const image = join(backing, 'image');
    await run('mount', ['-o', 'loop', image, disk]);
    // The loop driver says that all is written when a part of a request was: so each has one page.
    const { stdout } = await run('losetup', ['-n', '-O', 'NAME', '-j', image]);
    writeFileSync(
      `/sys/block/${basename(stdout.trim())}/queue/max_sectors_kb`,
      String(PAGE / 1024),
    );
  }

  /** What the disk has, and nothing that only the kernel had. */
  async function replug(): Promise<void> {
    await run('umount', [disk]);
    await plugIn();
  }

  /** From now on nothing can be written to a file from an offset on. */
  async function breakFrom(path: string, offset: number): Promise<void> {
    await run('sync', ['-f', disk]);
    const { stdout } = await run('filefrag', ['-v', `-b${PAGE}`, path]);
    for (const [, first, last, place] of stdout.matchAll(
      /^ +\d+: +(\d+)\.\. +(\d+): +(\d+)\.\./gm,
    )) {
      const from = Math.max(Number(first), Math.ceil(offset / PAGE));
      const pages = Number(last) + 1 - from;
      if (pages <= 0) continue;
      const at = (Number(place) + from - Number(first)) * PAGE;
      const hole = ['--punch-hole', '--offset', String(at), '--length', String(pages * PAGE)];
      await run('fallocate', [...hole, join(backing, 'image')]);
    }
    await run('dd', ['if=/dev/zero', `of=${join(backing, 'foreign')}`, 'bs=4k']).catch(() => {});
  }

  /** The disk takes writes again; those that failed it does not have. */
  function mend(): void {
    rmSync(join(backing, 'foreign'));
  }

  const entry = (index: number) =>
    ({ index, term: 1, kind: 'normal', data: new Uint8Array(ENTRY_BYTES).fill(index) }) as const;
  const openWal = () => Wal.open({ disk, segmentBytes: 1 << 20, onFatal: () => {} });
  const append = (wal: Wal, index: number) =>
    wal.append({ group: 1, entries: [entry(index)], mustSync: true });

  it('leaves a log that shows what the disk has', async () => {
    const wal = await openWal();
    await wal.create(1, MEMBERS);
    await append(wal, 1);
    const segments = (await readdir(disk)).filter((name) => name.endsWith('.wal'));
    await breakFrom(join(disk, segments.sort()[0]!), ENTRY_BYTES + 2 * PAGE);
    await expect(append(wal, 2)).rejects.toMatchObject({ code: 'DISK_FAILED' });
    await wal.abandon();
    mend();
    const again = await openWal();
    const last = again.groups.get(1)!.lastIndex();
    await append(again, last + 1);
    await again.abandon();
    await replug();
    const afterPowerCut = await openWal();
    const entries = afterPowerCut.groups.get(1)!.entries(1, 9, 1e9);
    expect(entries).toEqual(Array.from({ length: last + 1 }, (_, i) => entry(i + 1)));
    await afterPowerCut.abandon();
  });

  it('leaves a chunk store that has on the disk what it lists', async () => {
    const bytes = Buffer.alloc(ENTRY_BYTES, 'b');
    const [sound, failed] = ['1', '2'].map((digit) => digit.repeat(32) as ChunkId) as [
      ChunkId,
      ChunkId,
    ];
    const store = await openTestStore(disk);
    await store.write(sound, bytes);
    await store.close();
    const segment = join(disk, 'segment-00000001');
    const offset = recordBytes(bytes.length);
    await breakFrom(segment, offset);
    // As the store does it, up to where the process is killed.
    const head = { kind: 'chunk', chunk: failed, length: bytes.length, copies: 0 } as const;
    const file = await open(segment, 'r+');
    await file.writev(
      [encodeHead({ ...head, blocks: blockChecksums(bytes) }, true), bytes],
      offset,
    );
    await expect(file.datasync()).rejects.toThrow('ENOSPC');
    await file.close();
    mend();
    const again = await openTestStore(disk);
    const listed = [sound, failed].filter((chunk) => again.length(chunk) !== undefined);
    await again.close();
    await replug();
    const afterPowerCut = await openTestStore(disk);
    for (const chunk of listed)
      expect(bytes.equals((await afterPowerCut.read(chunk, 0, bytes.length)).bytes)).toBe(true);
    await afterPowerCut.close();
  });
});
