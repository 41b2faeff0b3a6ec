import { describe, expect, it } from 'vitest';
import { type PathHost, withTwoHosts } from './path-host.ts';
import { pause } from './virtual-time.ts';

const LOST = { code: 'SESSION_EXPIRED' };
const LOCK = { family: 'flock', type: 'write', start: 0, end: 1, owner: '1', pid: 1 } as const;

/** The first host has locked `/good`, and has not sent its write to `/new`. It does not know yet that its hold is over. */
function beforeRefusal(play: (a: PathHost, b: PathHost) => Promise<void>): Promise<void> {
  return withTwoHosts(async (a, b, shard) => {
    for (const path of ['/good', '/new']) await a.make(path);
    await pause(1_500);
    await a.write('/good', 'good');
    await lock(a);
    await pause(1_500);
    await a.write('/new', 'new');
    await shard.run({ op: 'return-delegation', of: a.mount.sessionId });
    await play(a, b);
  });
}

async function lock(host: PathHost): Promise<void> {
  const node = await host.node('/good');
  await host.call((context) => host.files.setLock(node, LOCK, { wait: false }, context));
}

describe('when the shard refuses unsent changes', () => {
  it('a write that waits behind them is not made, but a release of locks is', async () => {
    await beforeRefusal(async (a, b) => {
      const node = await a.node('/good');
      const [, write] = await Promise.allSettled([
        a.mount.volume.changes.transitions.refresh(),
        a.write('/good', 'late'),
        a.files.releaseLocks(node, LOCK.family, LOCK.owner),
      ]);
      expect(write).toMatchObject({ reason: LOST });
      expect(await b.read(node)).toBe('good');
      await lock(b);
    });
  });

  it('no step of a long fallocate that waits behind them is made', async () => {
    await beforeRefusal(async (a, b) => {
      const node = await a.node('/good');
      const range = { mode: 'zero', offset: 0, length: 2 ** 31, keepSize: false } as const;
      const outcomes = await Promise.allSettled([
        a.mount.volume.changes.transitions.refresh(),
        a.call((context) => a.files.allocate(node, range, context)),
      ]);
      expect(outcomes).toMatchObject([{ reason: LOST }, { reason: LOST }]);
      expect(await b.read(node)).toBe('good');
    });
  });

  it('a file that has lost bytes does not replace a good one at the first try', async () => {
    await beforeRefusal(async (a, b) => {
      await pause(1_500);
      await expect(a.move('/new', '/good')).rejects.toMatchObject(LOST);
      expect(await b.list('/')).toEqual(['good:4', 'new:0']);
      await a.move('/new', '/aside');
    });
  });

  it('nor is it linked or exchanged, while other files are renamed as usual', async () => {
    await beforeRefusal(async (a) => {
      await pause(1_500);
      await a.move('/good', '/moved');
      const [node, root] = [await a.node('/new'), await a.node('/')];
      const link = a.call((context) => a.files.link(node, root, 'second', context));
      await expect(link).rejects.toMatchObject(LOST);
      const [from, to] = [await a.place('/moved'), await a.place('/new')];
      const exchange = a.call((context) => a.files.rename(from, to, 'exchange', context));
      await expect(exchange).rejects.toMatchObject(LOST);
    });
  });
});
