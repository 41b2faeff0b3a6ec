import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { exportTree } from '@holdfast/archive';
import { backup, initRepository } from '@holdfast/backup';
import { type SourceEntry, VolumeSource, WalkListings } from '@holdfast/file-tree';
import { DirectoryStore } from '@holdfast/object-store';
import { HoldfastError, ROOT_INODE, type VolumeNumber } from '@holdfast/protocol';
import { fullFrames } from '@holdfast/send-stream';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { MemoryFileSystem } from '../posix/support/memory-file-system.ts';

const ROOT = { volume: 1 as VolumeNumber, ino: ROOT_INODE };
const DIRECTORIES = 80;

/** Directories with a file each. Listings that are asked for together are answered together, in one round. */
async function distantTree(onListing = (_count: number): void => {}) {
  const fileSystem = new MemoryFileSystem();
  const context = { uid: 0, gid: 0, pid: 0, requestId: 0 };
  const made = { kind: 'directory', mode: 0o700, rdev: 0, target: '', exclusive: true } as const;
  for (let at = 0; at < DIRECTORIES; at++) {
    const { node } = await fileSystem.create(ROOT, `d${at}`, made, context);
    await fileSystem.create(node, 'file', { ...made, kind: 'file' }, context);
  }
  const counts = { listings: 0, rounds: 0 };
  const read = fileSystem.readDirectory.bind(fileSystem);
  let round: Promise<void> | undefined;
  vi.spyOn(fileSystem, 'readDirectory').mockImplementation(async (...call) => {
    const count = ++counts.listings;
    round ??= nextTurn().then(() => {
      counts.rounds++;
      round = undefined;
    });
    await round;
    onListing(count);
    return read(...call);
  });
  return { source: new VolumeSource(fileSystem, ROOT), fileSystem, counts };
}

const WALKS = {
  async export(source: VolumeSource, signal: AbortSignal): Promise<void> {
    for await (const _ of exportTree(source, { format: 'tar', signal }).bytes);
  },
  async send(source: VolumeSource, signal: AbortSignal): Promise<void> {
    const snapshot = { name: 's', id: 'c/1/1' };
    const header = { volume: 'v', snapshot, usedBytes: 0, usedInodes: 0, policy: {} };
    for await (const _ of fullFrames(source, header, { signal }));
  },
  async backup(source: VolumeSource, signal: AbortSignal): Promise<void> {
    const directory = await mkdtemp(join(tmpdir(), 'holdfast-walk-'));
    onTestFinished(() => rm(directory, { recursive: true }));
    const store = new DirectoryStore(directory);
    const cost = { N: 1024, r: 8, p: 1 };
    const repository = await initRepository({ store, password: 'secret', cost });
    await backup(repository, { source, path: '/v', signal });
  },
};

describe.each(['export', 'send', 'backup'] as const)('the walk of %s', (name) => {
  const walk = WALKS[name];
  const { signal } = new AbortController();

  it('lists each directory once, and several at a time', async () => {
    const { source, counts } = await distantTree();
    await walk(source, signal);
    expect(counts.listings).toBe(DIRECTORIES + 1);
    expect(counts.rounds).toBeLessThan(DIRECTORIES / 4);
  });

  // Vitest fails the run if one of the later failures is left unhandled.
  it('fails with the first listing that fails, and leaves no file open', async () => {
    const { source, fileSystem } = await distantTree((count) => {
      if (count >= 20) throw new HoldfastError('NO_QUORUM', `listing ${count}`);
    });
    const [open, release] = [vi.spyOn(fileSystem, 'open'), vi.spyOn(fileSystem, 'release')];
    await expect(walk(source, signal)).rejects.toThrow('listing 20');
    await nextTurn();
    expect(release).toHaveBeenCalledTimes(open.mock.calls.length);
  });

  it('does not go on listing when it is stopped', async () => {
    const stop = new AbortController();
    const { source, counts } = await distantTree((count) => {
      if (count === 10) stop.abort(new HoldfastError('EINTR', 'stopped'));
    });
    await expect(walk(source, stop.signal)).rejects.toThrow('stopped');
    expect(counts.listings).toBeLessThan(30);
  });
});

describe('listings of a tree without end', () => {
  /** Goes down by the first entries. Answers how many entries were read ahead in other directories. */
  async function readBeside(known: Partial<SourceEntry>): Promise<number> {
    const entry = { ...(await new VolumeSource(new MemoryFileSystem(), ROOT).root()), ...known };
    const read = new Map<string, number>();
    const listings = new WalkListings({
      async *list(path) {
        for (let count = 1; ; count++) {
          read.set(path, count);
          yield { ...entry, name: String(count) };
        }
      },
    });
    for (let path = '1'; path.length < 200; path += '/1') {
      await listings.list(path, entry).next();
      read.delete(path);
    }
    return [...read.values()].reduce((sum, count) => sum + count, 0);
  }

  it('are begun 64 at most, however deep the walk is', async () => {
    expect(await readBeside({})).toBe(64);
  });

  it('are not begun for directories that are unchanged', async () => {
    expect(await readBeside({ unchanged: 'all' })).toBe(0);
  });
});
