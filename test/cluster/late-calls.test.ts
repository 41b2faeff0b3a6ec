// @module-tag long
/** A call that reaches a peer only after others have gone on: as if that peer had stood still with it in its socket. */
import { once } from 'node:events';
import { mkdtemp } from 'node:fs/promises';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { ClusterClient } from '@holdfast/client';
import { codeOf } from '@holdfast/protocol';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { type LocalCluster, startLocalCluster } from '../demo/local-cluster.ts';
import { holdfast } from './command-line.ts';

let cluster: LocalCluster;
let client: ClusterClient;
beforeAll(async () => {
  cluster = await startLocalCluster({ peers: 1 });
  client = await ClusterClient.connect({ dataDirectory: cluster.peer(0).dataDirectory });
});
afterAll(async () => {
  await client?.close();
  await cluster?.close();
});

/** Lets the call go on; answers whether it has succeeded. */
type GoOn = () => Promise<boolean>;

/** Starts something, and resolves when it has come to `wait`. */
async function held(start: (wait: () => Promise<void>) => Promise<boolean>): Promise<GoOn> {
  const [come, free] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const outcome = start(() => {
    come.resolve();
    return free.promise;
  });
  const isHeld = await Promise.race([come.promise.then(() => true), outcome.then(() => false)]);
  if (!isHeld) throw new Error('it has ended without asking for a change');
  return () => {
    free.resolve();
    return outcome;
  };
}

/** Runs a command, whose calls that change something are held back. After `giveUp` it gets no further calls through. */
function heldCommand(line: string, giveUp?: AbortSignal): Promise<GoOn> {
  return held(async (wait) => {
    const data = await mkdtemp(join(cluster.root, 'd'));
    const proxy = createServer((socket) => {
      socket.once('data', (first) => {
        socket.pause().unshift(first);
        void (String(first).startsWith('GET') ? Promise.resolve() : wait()).then(() =>
          socket.pipe(connect(join(cluster.peer(0).dataDirectory, 'admin.sock'))).pipe(socket),
        );
      });
    });
    onTestFinished(() => void proxy.close());
    giveUp?.addEventListener('abort', () => proxy.close());
    await once(proxy.listen(join(data, 'admin.sock')), 'listening');
    return (await holdfast([...line.split(' '), '--data', data])).status === 0;
  });
}

/** Holds back the first call of the client that changes something. */
function heldCall(action: () => Promise<unknown>): Promise<GoOn> {
  return held((wait) => {
    const call = client.cluster.callLeader.bind(client.cluster);
    const spy = vi.spyOn(client.cluster, 'callLeader');
    spy.mockImplementation(async (shard, method, header, signal) => {
      if (!/-(create|remove|rollback)$/.test(method)) return call(shard, method, header, signal);
      spy.mockRestore();
      await wait();
      // It is on its way, even if its caller gives up.
      return call(shard, method, header);
    });
    return action().then(
      () => true,
      () => false,
    );
  });
}

async function run(line: string): Promise<void> {
  const data = cluster.peer(0).dataDirectory;
  expect(await holdfast([...line.split(' '), '--data', data])).toMatchObject({ status: 0 });
}

let names = 0;
const newName = (): string => `v${++names}`;
const FORCE = { force: true };
/** By the registry; refusals count too. */
const ANSWERS_KEPT = 1_024;

async function withSnapshot(volume = newName()): Promise<string> {
  await client.volumes.create(volume);
  await client.snapshots.create(volume, 's');
  return volume;
}

async function takeAnew(volume: string): Promise<unknown> {
  await client.snapshots.remove(volume, 's');
  return client.snapshots.create(volume, 's');
}

async function makeAnew(volume: string): Promise<unknown> {
  await client.volumes.remove(volume, FORCE);
  return withSnapshot(volume);
}

describe.each(['command', 'client'] as const)('a late call of a %s', (who) => {
  const late = (
    line: string,
    action: () => Promise<unknown>,
    giveUp?: AbortSignal,
  ): Promise<GoOn> => (who === 'command' ? heldCommand(line, giveUp) : heldCall(action));

  it('does not remove a new volume of the name', async () => {
    const [{ volumes }, v] = [client, newName()];
    await volumes.create(v);
    const goOn = await late(`volume rm --force ${v}`, () => volumes.remove(v, FORCE));
    await volumes.remove(v, FORCE);
    const made = await volumes.create(v);
    expect([await goOn(), await volumes.get(v)]).toEqual([false, made]);
  });

  it('does not make a volume again that was removed', async () => {
    const [{ volumes }, v] = [client, newName()];
    const goOn = await late(`volume create ${v}`, () => volumes.create(v));
    await volumes.create(v);
    await volumes.remove(v, { ...FORCE, forGood: true });
    expect([await goOn(), await volumes.get(v)]).toEqual([false, undefined]);
  });

  it('does not take a snapshot again that was removed', async () => {
    const [{ volumes, snapshots }, v] = [client, newName()];
    await volumes.create(v);
    const giveUp = new AbortController();
    const { signal } = giveUp;
    const take = (): Promise<unknown> => snapshots.create(v, 's', { signal });
    const goOn = await late(`snapshot create ${v}@s`, take, signal);
    await snapshots.create(v, 's');
    await snapshots.remove(v, 's');
    giveUp.abort();
    expect([await goOn(), await snapshots.list(v)]).toEqual([false, []]);
  });

  it('that still waits gets its snapshot, although another has come and gone', async () => {
    const [{ snapshots }, v] = [client, await withSnapshot()];
    const goOn = await late(`snapshot create ${v}@mine`, () => snapshots.create(v, 'mine'));
    await snapshots.create(v, 'other');
    await snapshots.remove(v, 'other');
    expect(await goOn()).toBe(true);
  });

  it('that still waits gets its volume, although the registry has forgotten what was done since', async () => {
    const [{ volumes }, v] = [client, newName()];
    const goOn = await late(`volume create ${v}`, () => volumes.create(v));
    const refused = () => volumes.noteDatabase('none', 'MySQL').catch(codeOf);
    for (let done = 0; done <= ANSWERS_KEPT; done += 32)
      await Promise.all(Array.from({ length: 32 }, refused));
    expect(await goOn()).toBe(true);
  });

  it('does not remove a new snapshot of the name', async () => {
    const [{ snapshots }, v] = [client, await withSnapshot()];
    const goOn = await late(`snapshot rm ${v}@s`, () => snapshots.remove(v, 's'));
    await snapshots.remove(v, 's');
    const made = await snapshots.create(v, 's');
    await goOn();
    expect(await snapshots.list(v)).toEqual([made]);
  });

  it.each([
    ['again', (v: string) => client.snapshots.rollBack(v, 's', FORCE)],
    ['to a new snapshot of the name', takeAnew],
    ['a new volume of the name', makeAnew],
  ])('does not roll back %s', async (_, meanwhile) => {
    const [{ snapshots }, v] = [client, await withSnapshot()];
    const goOn = await late(`snapshot rollback ${v}@s`, () => snapshots.rollBack(v, 's', FORCE));
    await meanwhile(v);
    const before = await snapshots.list(v);
    expect([await goOn(), await snapshots.list(v)]).toEqual([false, before]);
  });
});

it('a late volume set spares a new volume of the name', async () => {
  const v = await withSnapshot();
  const goOn = await heldCommand(`volume set ${v} size=1M`);
  await makeAnew(v);
  expect([await goOn(), (await client.volumes.get(v))?.policy.quotaBytes]).toEqual([false, 0]);
});

it.each([
  ['has given up leaves what was set since', true, 2 << 20],
  ['still waits is done', false, 1 << 20],
])('a late volume set that %s', async (_, givesUp, quotaBytes) => {
  const [v, giveUp] = [await withSnapshot(), new AbortController()];
  const goOn = await heldCommand(`volume set ${v} size=1M`, giveUp.signal);
  await run(`volume set ${v} size=2M`);
  if (givesUp) giveUp.abort();
  expect(await goOn()).toBe(!givesUp);
  expect((await client.volumes.get(v))?.policy).toMatchObject({ quotaBytes });
});

it('a late volume release spares a host that has come back', async () => {
  const [{ volumes }, v] = [client, await withSnapshot()];
  await volumes.attach(v, 'h');
  const line = `volume release ${v} --from h --force`;
  const goOn = await heldCommand(line);
  await run(line);
  await volumes.attach(v, 'h');
  expect([await goOn(), (await volumes.get(v))?.attachedTo]).toEqual([false, ['h']]);
});

it.each(['empty', 'restore'])('a late trash %s spares what was removed anew', async (what) => {
  const [{ volumes }, v] = [client, newName()];
  await volumes.create(v);
  await volumes.remove(v, FORCE);
  const goOn = await heldCommand(`trash ${what} ${v}`);
  await run(`trash restore ${v}`);
  await volumes.remove(v, FORCE);
  expect(await goOn()).toBe(false);
  expect((await volumes.trash()).map(({ name }) => name)).toContain(v);
});
