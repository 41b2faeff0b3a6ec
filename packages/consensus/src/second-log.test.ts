import { existsSync, readdirSync } from 'node:fs';
import {
  mkdir,
  mkdtemp,
  readdir,
  readFile,
  rename,
  rm,
  truncate,
  writeFile,
} from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Entry, membershipOf } from '@holdfast/raft';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { openLog } from './second-log.ts';
import type { Wal } from './wal.ts';

/** The file whose second sector cannot be read. */
const bad = vi.hoisted(() => ({ path: '' }));
vi.mock('node:fs/promises', async (original) => {
  const real = await original<typeof import('node:fs/promises')>();
  const open: typeof real.open = async (path, ...rest) => {
    const file = await real.open(path, ...rest);
    if (path !== bad.path) return file;
    const readSound = file.read.bind(file);
    const read = (into: Buffer, offset: number, length: number, at: number) =>
      at < 8192 && at + length > 4096
        ? Promise.reject(Object.assign(new Error('i/o error'), { code: 'EIO' }))
        : readSound(into, offset, length, at);
    return Object.assign(file, { read });
  };
  return { ...real, open, rename: vi.fn<typeof real.rename>(real.rename) };
});

const ENTRIES = 100;
let parent = '';
let directory = '';
let isOnlyCopy = true;
let mended: string[] = [];

beforeEach(async () => {
  parent = await mkdtemp(join(tmpdir(), 'holdfast-log-'));
  directory = join(parent, 'wal');
  isOnlyCopy = true;
  mended = [];
  await mkdir(directory);
});
afterEach(() => rm(parent, { recursive: true }));

function openHere(): Promise<Wal> {
  return openLog({
    directory,
    segmentBytes: 16_384,
    retryMs: 1,
    isOnlyCopy: () => isOnlyCopy,
    onMended: (files) => mended.push(...files),
    onFatal: (error) => {
      throw error;
    },
  });
}

function entry(index: number): Entry {
  const data = new TextEncoder().encode(`entry ${index} `.repeat(50));
  return { index, term: 1, kind: 'normal', data };
}

async function append(wal: Wal, from: number, to: number): Promise<void> {
  for (let index = from; index <= to; index++)
    await wal.append({ group: 1, entries: [entry(index)], mustSync: true });
}

/** Writes entries of several segments, and ends as a killed process does. */
async function write(): Promise<void> {
  const wal = await openHere();
  await wal.create(1, membershipOf([1]));
  await append(wal, 1, ENTRIES);
  await wal.abandon();
}

/** How many entries are there, each as it was written. */
async function count(): Promise<number> {
  const wal = await openHere();
  const log = wal.groups.get(1);
  const entries = log?.entries(1, log.lastIndex() + 1, Number.MAX_SAFE_INTEGER) ?? [];
  await wal.abandon();
  if (entries === 'compacted') throw new RangeError('compacted');
  expect(entries).toEqual(Array.from(entries, (_, at) => entry(at + 1)));
  return entries.length;
}

/** Where the last written byte of a file is. */
async function endOf(path: string): Promise<number> {
  return (await readFile(path)).findLastIndex((byte) => byte !== 0);
}

async function flip(path: string, at: number): Promise<void> {
  const bytes = await readFile(path);
  bytes[at]! ^= 16;
  await writeFile(path, bytes);
}

const HARMS: Readonly<Record<string, (path: string) => Promise<void>>> = {
  'a flipped bit in its header': (path) => flip(path, 3),
  'a flipped bit in its middle': async (path) => flip(path, (await endOf(path)) >> 1),
  'a flipped bit in what came last': async (path) => flip(path, await endOf(path)),
  'its end cut off': (path) => truncate(path, 5_000),
  'its file gone': (path) => rm(path),
};

describe('the log of a peer that alone has it', () => {
  for (const [what, harm] of Object.entries(HARMS))
    it(`has all entries after ${what}, whichever segment it is`, async () => {
      await write();
      const names = (await readdir(directory)).sort();
      expect(names.length).toBeGreaterThan(3);
      for (const name of names) {
        if ((await endOf(join(directory, name))) < 0) continue; // made ahead, and not used yet
        mended = [];
        await harm(join(directory, name));
        expect([await count(), mended]).toEqual([ENTRIES, [name]]);
      }
    });

  it('is written once as soon as another peer has it, and its old copy is never used', async () => {
    await write();
    expect(existsSync(`${directory}.copy`)).toBe(true);
    const wal = await openHere();
    isOnlyCopy = false;
    await append(wal, ENTRIES + 1, ENTRIES + 2);
    expect(existsSync(`${directory}.copy`)).toBe(false);
    await wal.abandon();
    expect(await count()).toBe(ENTRIES + 2);
    isOnlyCopy = true;
    expect(await count()).toBe(ENTRIES + 2);
  });

  it.each([
    ['made', 'wal'],
    ['made in the copy', 'wal.copy'],
  ])('gives its copy up while the next file is being %s', async (_when, watched) => {
    let isWatching = false;
    const failures: Error[] = [];
    const wal = await openLog({
      directory,
      isOnlyCopy: () => !isWatching || readdirSync(join(parent, watched)).length === 1,
      onMended: () => {},
      onFatal: (error) => failures.push(error),
    });
    await wal.create(1, membershipOf([1]));
    isWatching = true;
    let index = 0;
    while (existsSync(`${directory}.copy`)) await append(wal, ++index, index);
    // These need the next file.
    const data = new Uint8Array(3 * 2 ** 20);
    const entries = [1, 2].map((more) => ({ ...entry(index + more), data }));
    await wal.append({ group: 1, entries, mustSync: true });
    await wal.close();
    expect(failures).toEqual([]);
  });

  it('leaves a sector alone that cannot be read now, and that its copy lacks', async () => {
    await write();
    const [name] = (await readdir(directory)).sort() as [string];
    const copy = join(`${directory}.copy`, name);
    await writeFile(copy, (await readFile(copy)).fill(0, 4096));
    bad.path = join(directory, name);
    await expect(count()).rejects.toMatchObject({ code: 'DISK_FAILED' });
    bad.path = '';
    expect(await count()).toBe(ENTRIES);
  });

  it.for(['wal', 'wal.copy'])(
    'names an unreadable file of %s, and does without it',
    async (copy) => {
      await write();
      const [name] = (await readdir(directory)).sort() as [string];
      bad.path = join(parent, copy, name);
      await expect(count()).rejects.toThrow(`${bad.path} cannot be read`);
      await rm(bad.path);
      bad.path = '';
      expect(await count()).toBe(ENTRIES);
    },
  );

  it('notices damage to its copy, and mends it, before it needs it', async () => {
    await write();
    const [name] = (await readdir(directory)).sort() as [string];
    await flip(join(`${directory}.copy`, name), 100);
    expect(await count()).toBe(ENTRIES);
    await flip(join(directory, name), 200);
    expect(await count()).toBe(ENTRIES);
  });
});

it('removes what a crash left of a segment that was being mended', async () => {
  await write();
  const both = [directory, `${directory}.copy`];
  const left = both.map((one) => join(one, '0000000000000001.wal.0123abcd.tmp'));
  for (const path of left) await writeFile(path, 'half');
  expect(await count()).toBe(ENTRIES);
  expect(left.filter((path) => existsSync(path))).toEqual([]);
});

it.each([false, true])(
  'goes on when a full disk held up the removal of the copy (it was renamed: %s)',
  async (isRenamed) => {
    await write();
    const wal = await openHere();
    onTestFinished(() => wal.abandon());
    const renameSoundly = vi.mocked(rename).getMockImplementation()!;
    vi.mocked(rename).mockImplementationOnce(async (from, to) => {
      if (isRenamed) await renameSoundly(from, to);
      throw Object.assign(new Error('disk full'), { code: 'ENOSPC' });
    });
    isOnlyCopy = false;
    await append(wal, ENTRIES + 1, ENTRIES + 1);
    expect(await readdir(parent)).toEqual(['wal']);
  },
);
