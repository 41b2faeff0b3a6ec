import type { PeerNumber } from '@holdfast/protocol';
import { describe, expect, it, vi } from 'vitest';
import { type PathHost, withTwoHosts } from './path-host.ts';
import type { TestShard } from './shard.ts';
import { pause } from './virtual-time.ts';

const STEP_MS = 100;
const FILES = 200;
const LEADER = 1 as PeerNumber;

/** Each host has worked in its own directory for long enough to hold it. */
function withDelegations(
  play: (a: PathHost, b: PathHost, shard: TestShard) => Promise<void>,
): Promise<void> {
  return withTwoHosts(async (a, b, shard) => {
    for (const path of ['/a', '/b', '/a/old']) await a.make(path, 'directory');
    for (const path of ['/a/log', '/a/old/file']) await a.make(path);
    for (let step = 0; step < 60; step++)
      await Promise.all([a.make(`/a/${step}`), b.make(`/b/${step}`), pause(STEP_MS)]);
    expect(await isDelegated(a)).toBe(true);
    await play(a, b, shard);
  });
}

const isDelegated = async (a: PathHost) =>
  a.mount.volume.delegation.covers((await a.node('/a')).ino);

/** Runs `act` when a host is next about to return a hold, before it sends its changes. */
function beforeReturn(host: PathHost, act: () => Promise<unknown>): void {
  const once = vi.fn<typeof act>().mockImplementationOnce(act);
  host.files.onInvalidate(async ({ what }) => {
    if (what === 'delegation-ends') await once();
  });
}

describe('a read in a directory that another host holds shows', () => {
  it('what was written', () =>
    withDelegations(async (a, b) => {
      const { node } = await a.stat('/a/log');
      await a.write('/a/log', 'unsent');
      expect(await b.read(node)).toBe('unsent');
    }));

  it('a new file and its size', () =>
    withDelegations(async (a, b) => {
      await a.make('/a/new');
      await a.write('/a/new', 'unsent');
      expect((await b.list('/a')).at(-1)).toBe('new:6');
    }));

  it('a name that was moved in, and one that was replaced', () =>
    withDelegations(async (a, b) => {
      const node = await a.node('/a/old/file');
      await a.move('/a/old/file', '/a/new');
      expect(await b.node('/a/new')).toEqual(node);
      await a.move('/a/new', '/a/log');
      expect(await b.node('/a/log')).toEqual(node);
    }));

  it('that a name is gone', () =>
    withDelegations(async (a, b) => {
      const directory = await a.node('/a');
      await a.move('/a/log', '/a/log.1');
      const found = b.call((by) => b.files.lookup(directory, 'log', by));
      await expect(found).rejects.toMatchObject({ code: 'ENOENT' });
    }));

  it('a lock that was not sent', () =>
    withDelegations(async (a, b) => {
      const log = await a.node('/a/log');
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

  it('what was stored to a mapping before an unlock', () =>
    withDelegations(async (a, b) => {
      const log = await a.node('/a/log');
      beforeReturn(a, () => a.write('/a/log', 'stored'));
      expect(await b.read(log)).toBe('stored');
    }));

  it('the unsent changes of a file whose new name was on its way', () =>
    withDelegations(async (a, b, shard) => {
      const directory = await a.node('/a');
      await Promise.all([a, b].map(({ mount }) => mount.volume.changes.sync()));
      await a.move('/a/0', '/a/log');
      const [leader, arrival] = [shard.service(LEADER), Promise.withResolvers<void>()];
      vi.spyOn(leader, 'execute').mockImplementationOnce((command) =>
        arrival.promise.then(() => leader.execute(command)),
      );
      const sent = a.mount.volume.changes.sync();
      await a.write('/a/log', 'unsent');
      beforeReturn(a, () => {
        arrival.resolve();
        return sent;
      });
      const { attributes } = await b.call((by) => b.files.lookup(directory, 'log', by));
      expect(attributes).toMatchObject({ size: 6 });
    }));

  it('nothing from a leader that was replaced during the recall', () =>
    withDelegations(async (a, b, shard) => {
      const { volume, ino } = await a.node('/a/log');
      beforeReturn(a, async () => shard.lead(0));
      const view = { view: 'attributes', ino } as const;
      const answer = shard.service(LEADER).view({ session: b.mount.sessionId, volume, view });
      await expect(answer).rejects.toMatchObject({ code: 'NOT_LEADER' });
      shard.lead(LEADER);
    }));
});

describe('what a host has read in such a directory', () => {
  it('may be cached, and is recalled by the next change', () =>
    withDelegations(async (a, b) => {
      await a.write('/a/log', 'old');
      const { node, validMs } = await b.stat('/a/log');
      expect([await b.read(node), await isDelegated(a)]).toEqual(['old', false]);
      expect(validMs).toBeGreaterThan(0);
      const { recalls } = b;
      await a.write('/a/log', 'new');
      expect(b.recalls).toBeGreaterThan(recalls);
      expect(await b.read(node)).toBe('new');
    }));
});

describe('a host does not cache a file that it holds', () => {
  it('without a delegation', () =>
    withDelegations(async (a, b) => {
      const log = await a.node('/a/log');
      await b.make('/other');
      expect([a.mount.volume.delegation.covers(log.ino), a.files.isCached(log)]).toEqual([
        true,
        false,
      ]);
    }));

  it('in a no-cache subtree', () =>
    withDelegations(async (a, _, shard) => {
      const log = await a.node('/a/log');
      await shard.run({ op: 'stop-caching', ino: log.ino });
      while ((await a.stat('/')).validMs === 0 || !a.mount.volume.delegation.covers(log.ino))
        await Promise.all([a.write('/a/log', 'x'), pause(STEP_MS)]);
      expect(a.files.isCached(log)).toBe(false);
    }));
});

describe('a host that lists a directory and looks up each name, while another keeps adding to it,', () => {
  it('finds each file whose creation has returned, also when it was absent before', () =>
    withTwoHosts(async (a, b) => {
      await a.make('/a', 'directory');
      let made = 0;
      while (made < FILES) await a.make(`/a/${made++}`);
      const end = new AbortController();
      const write = async (): Promise<void> => {
        while (!end.signal.aborted) {
          await a.make(`/a/${made}`);
          made += 1;
          await pause(50);
        }
      };
      const walk = async (): Promise<void> => {
        for (const entry of await b.list('/a')) {
          await b.stat(`/a/${Number.parseInt(entry, 10)}`);
          await expect(b.stat(`/a/${made - 1}`)).resolves.toBeDefined();
          await b.stat(`/a/${made}`).catch(() => {});
          await pause(10);
        }
      };
      await Promise.all([write(), walk().finally(() => end.abort())]);
    }));
});
