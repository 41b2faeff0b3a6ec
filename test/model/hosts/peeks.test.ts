import { type PeerNumber, ROOT_VOLUME, type SessionId } from '@holdfast/protocol';
import { describe, expect, it, vi } from 'vitest';
import { type PathHost, withTwoHosts } from './path-host.ts';
import type { TestShard } from './shard.ts';
import { pause } from './virtual-time.ts';

const STEP_MS = 100;
const LEADER = 1 as PeerNumber;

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

/** Runs `act` when a holder is next asked for a peek, before it looks at its changes. */
function beforePeek({ mount: { writeBehind } }: PathHost, act: () => Promise<unknown>): void {
  vi.spyOn(writeBehind, 'allowPeek').mockImplementationOnce(async (notice) => {
    await act();
    return writeBehind.allowPeek(notice);
  });
}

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

  it('goes on peeking after a file was replaced under one look', () =>
    withHolds(async (a, b) => {
      await a.write('/a/log', 'earlier');
      const log = await b.node('/a/log');
      beforePeek(a, async () => {
        await a.move('/a/59', '/a/log');
        a.files.forgotten(log, 99);
        await pause(STEP_MS);
        await a.mount.writeBehind.syncAll();
      });
      expect(await b.read(log)).toBe('earlier');
      expect((await b.stat('/a/log')).attributes.size).toBe(0);
      expect(await isHeld(a)).toBe(true);
    }));

  it('sees a lock that was not sent', () =>
    withHolds(async (a, b) => {
      const log = await b.node('/a/log');
      const lock = {
        family: 'posix',
        type: 'write',
        start: 0,
        end: 9,
        owner: '1',
        pid: 1,
      } as const;
      await a.call((by) => a.files.setLock(log, lock, { wait: false }, by));
      expect(await b.call((by) => b.files.testLock(log, lock, by))).toBeDefined();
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

  it('makes the next change in that directory wait for further looks', () =>
    withHolds(async (a, b) => {
      const log = await b.node('/a/log');
      await pause(STEP_MS);
      await b.read(log);
      const written = a.write('/a/log', 'later');
      expect([await b.read(log), await b.read(log)]).toEqual(['', '']);
      await written;
    }));

  it('goes through a directory that does not change', () =>
    withHolds(async (a, b) => {
      await b.stat('/a/old');
      expect(await isHeld(a)).toBe(true);
    }));
});

describe('such a look shows', () => {
  it('that a name is gone', () =>
    withHolds(async (a, b) => {
      const directory = await b.node('/a');
      await a.move('/a/log', '/a/log.1');
      const found = b.call((by) => b.files.lookup(directory, 'log', by));
      await expect(found).rejects.toMatchObject({ code: 'ENOENT' });
    }));

  it('what was stored to a mapping before an unlock', () =>
    withHolds(async (a, b) => {
      const log = await b.node('/a/log');
      const writeBack = vi
        .fn<() => Promise<void>>()
        .mockImplementationOnce(() => a.write('/a/log', 'stored'));
      a.files.onInvalidate(async ({ what }) => {
        if (what === 'hold') await writeBack();
      });
      expect(await b.read(log)).toBe('stored');
      expect(await isHeld(a)).toBe(true);
    }));

  it('the unsent changes of a file whose new name was on its way', () =>
    withHolds(async (a, b, shard) => {
      const directory = await b.node('/a');
      await Promise.all([a, b].map(({ mount }) => mount.writeBehind.syncAll()));
      await a.move('/a/0', '/a/log');
      const [leader, arrival] = [shard.service(LEADER), Promise.withResolvers<void>()];
      vi.spyOn(leader, 'execute').mockImplementationOnce((command) =>
        arrival.promise.then(() => leader.execute(command)),
      );
      const sent = a.mount.writeBehind.syncAll();
      await a.write('/a/log', 'unsent');
      beforePeek(a, () => {
        arrival.resolve();
        return sent;
      });
      const { attributes } = await b.call((by) => b.files.lookup(directory, 'log', by));
      expect(attributes).toMatchObject({ size: 6, isUncached: true });
    }));

  it('the unsent changes of a host that has got the file meanwhile', () =>
    withHolds(async (a, b, shard) => {
      const { volume, ino } = await a.node('/a/log');
      vi.spyOn(a.mount.writeBehind, 'allowPeek').mockImplementationOnce(async () => {
        await a.move('/a/log', '/log');
        await b.move('/log', '/b/log');
        while (!b.mount.writeBehind.holds({ volume, ino })) await b.write('/b/log', 'x');
        await b.write('/b/log', 'unsent');
        return true;
      });
      const [leader, session] = [shard.service(LEADER), 'c'.repeat(16) as SessionId];
      const first = { v: 1, sequence: 1, answeredBelow: 1, timeNs: 1n } as const;
      const operation = { op: 'open-session', host: 'c' } as const;
      await leader.execute({ ...first, session, volume: ROOT_VOLUME, operation });
      const answer = await leader.view({ session, volume, view: { view: 'attributes', ino } });
      expect(answer).toMatchObject({ attributes: { size: 6 } });
    }));

  it('nothing of a leader that has been replaced', () =>
    withHolds(async (a, b, shard) => {
      const { volume, ino } = await a.node('/a/log');
      const leader = shard.service(LEADER);
      vi.spyOn(leader, 'answered').mockImplementationOnce((...answer) => {
        leader.answered(...answer);
        shard.lead(0);
      });
      const view = { view: 'attributes', ino } as const;
      const answer = leader.view({ session: b.mount.sessionId, volume, view });
      await expect(answer).rejects.toMatchObject({ code: 'NOT_LEADER' });
      shard.lead(LEADER);
    }));
});

describe('the name of an uncached part', () => {
  it('is not cached inside a held directory, where it changes without a recall', () =>
    withHolds(async (a, b, shard) => {
      const [log, old] = [await a.node('/a/log'), await a.node('/a/old')];
      await shard.run({ op: 'stop-caching', ino: log.ino });
      // With names in two directories, a part does not keep these from being held.
      await a.call((by) => a.files.link(log, old, 'log', by));
      for (let step = 0; !(await isHeld(a)); step++)
        await Promise.all([a.make(`/a/more-${step}`), pause(STEP_MS)]);
      while ((await b.stat('/')).validMs === 0)
        await Promise.all([a.write('/a/log', 'x'), pause(STEP_MS)]);
      const { validMs } = await b.stat('/a/log');
      const { recalls } = b;
      await a.move('/a/log', '/a/log.1');
      expect([await isHeld(a), b.recalls, validMs]).toEqual([true, recalls, 0]);
    }));
});

describe('a host does not cache a file that it holds', () => {
  it('without a delegation', () =>
    withHolds(async (a, b) => {
      const log = await a.node('/a/log');
      await b.make('/other');
      expect([a.mount.writeBehind.holds(log), a.files.isCached(log)]).toEqual([true, false]);
    }));

  it('in an uncached part', () =>
    withHolds(async (a, _, shard) => {
      const log = await a.node('/a/log');
      await shard.run({ op: 'stop-caching', ino: log.ino });
      while ((await a.stat('/')).validMs === 0 || !a.mount.writeBehind.holds(log))
        await Promise.all([a.write('/a/log', 'x'), pause(STEP_MS)]);
      expect(a.files.isCached(log)).toBe(false);
    }));
});

describe('such a look recalls, so that its answer can be cached,', () => {
  it('when it is for a file beside which nothing changes', () =>
    withHolds(async (_, b) => {
      expect((await b.stat('/a/old/file')).validMs).toBeGreaterThan(0);
    }));

  it('when it is for the pages of a mapping, which the next change then drops', () =>
    withHolds(async (a, b) => {
      await a.write('/a/log', 'old');
      const log = await b.node('/a/log');
      await b.call((by) => b.files.read(log, 0, 4096, { ...by, isForCache: true }));
      const { recalls } = b;
      await a.write('/a/log', 'new');
      expect(b.recalls).toBeGreaterThan(recalls);
    }));

  it('when the task has stopped, also for a file that is only read', () =>
    withHolds(async (_, b) => {
      const log = await b.node('/a/log');
      await b.read(log);
      expect(b.files.isCached(log)).toBe(false);
      await pause(2_500);
      for (let read = 0; read < 2; read++) await b.read(log);
      expect(b.files.isCached(log)).toBe(true);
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

  it('when the holder has much to send', () =>
    withHolds(async (a, b) => {
      const { writeBehind } = a.mount;
      const holdings = { ...writeBehind.holdings, dirtyBytes: 2 ** 23 };
      vi.spyOn(writeBehind, 'holdings', 'get').mockReturnValue(holdings);
      expect((await b.stat('/a/log')).validMs).toBeGreaterThan(0);
    }));

  it('when there are many between two changes', () =>
    withHolds(async (a, b) => {
      const poll = async (): Promise<void> => {
        for (let look = 0; look < 5; look++) await b.stat('/a/log');
        await pause(STEP_MS);
      };
      for (let round = 0; round < 6; round++) await a.make(`/a/more${round}`).then(poll);
      expect(await isHeld(a)).toBe(true);
      for (let round = 0; round < 4; round++) await poll();
      expect(await isHeld(a)).toBe(false);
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
