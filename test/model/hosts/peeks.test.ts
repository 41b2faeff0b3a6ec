import { describe, expect, it } from 'vitest';
import { type PathHost, withTwoHosts } from './path-host.ts';
import type { TestShard } from './shard.ts';
import { pause } from './virtual-time.ts';

const STEP_MS = 100;

/** Each host has worked in its own directory for long enough to hold it. `/a/old` has not been changed in that time. */
function withHolds(
  play: (a: PathHost, b: PathHost, shard: TestShard) => Promise<void>,
): Promise<void> {
  return withTwoHosts(async (a, b, shard) => {
    for (const path of ['/a', '/b', '/a/old']) await a.make(path, 'directory');
    for (const path of ['/a/log', '/a/old/file']) await a.make(path);
    for (let step = 0; step < 60; step++)
      await Promise.all([a.make(`/a/${step}`), b.make(`/b/${step}`), pause(STEP_MS)]);
    expect(await isHeld(a)).toBe(true);
    await play(a, b, shard);
  });
}

const isHeld = async (a: PathHost) => a.mount.writeBehind.holds(await a.node('/a'));

describe('a look into the directory of a busy task', () => {
  it('sees each change, ends no hold, and costs no host its cache', () =>
    withHolds(async (a, b) => {
      const before = [a.recalls, b.recalls];
      const [directory, log] = [await b.node('/a'), await b.node('/a/log')];
      const list = () =>
        b.call((by) => b.files.readDirectory(directory, 0, 99, { ...by, leavesHolds: true }));
      for (const text of ['x', 'yy', 'zzz']) {
        await a.write('/a/log', text);
        expect(await b.read(log)).toBe(text);
        await expect(b.call((by) => b.files.lookup(directory, text, by))).rejects.toMatchObject({
          code: 'ENOENT',
          detail: { validMs: 0 },
        });
        await a.make(`/a/${text}`);
        expect(await b.call((by) => b.files.lookup(directory, text, by))).toMatchObject({
          validMs: 0,
        });
        await a.write(`/a/${text}`, text);
        expect((await list()).entries.at(-1)).toMatchObject({
          validMs: 0,
          attributes: { size: text.length },
        });
        await pause(STEP_MS);
      }
      expect([a.recalls, b.recalls]).toEqual(before);
      expect(await isHeld(a)).toBe(true);
    }));

  it('sees a name that was moved in, and one that was replaced', () =>
    withHolds(async (a, b) => {
      const directory = await b.node('/a');
      const find = async (name: string) => b.call((by) => b.files.lookup(directory, name, by));
      const node = await a.node('/a/old/file');
      await a.move('/a/old/file', '/a/new');
      expect(await find('new')).toMatchObject({ node });
      await a.move('/a/new', '/a/log');
      expect(await find('log')).toMatchObject({ node });
      expect(await isHeld(a)).toBe(true);
    }));

  it('needs no batch for a file without unsent changes', () =>
    withHolds(async (a, b, shard) => {
      const log = await b.node('/a/log');
      await b.mount.writeBehind.syncAll();
      await a.make('/a/other');
      const { commits } = shard;
      await b.read(log);
      expect(shard.commits).toBe(commits);
    }));

  it('goes through a directory that does not change', () =>
    withHolds(async (a, b) => {
      await b.stat('/a/old');
      expect(await isHeld(a)).toBe(true);
    }));
});

describe('such a look recalls, so that its answer can be cached,', () => {
  it('when it is for a file beside which nothing changes', () =>
    withHolds(async (_, b) => {
      expect((await b.stat('/a/old/file')).validMs).toBeGreaterThan(0);
    }));

  it('when the task has stopped', () =>
    withHolds(async (_, b) => {
      await pause(2_500);
      expect((await b.stat('/a/log')).validMs).toBeGreaterThan(0);
    }));

  it('when many follow each other', () =>
    withHolds(async (_, b) => {
      for (let file = 0; file < 13; file++) await b.stat(`/a/${file}`);
      expect((await b.stat('/a/log')).validMs).toBeGreaterThan(0);
    }));

  it('when the holder does not answer', () =>
    withHolds(async (a, b) => {
      await a.write('/a/log', 'unsent');
      a.mount.writeBehind.allowPeek = () => new Promise(() => {});
      const { attributes, validMs } = await b.stat('/a/log');
      expect(attributes.size).toBe(6);
      expect(validMs).toBeGreaterThan(0);
    }));
});
