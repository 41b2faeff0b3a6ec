import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { HoldfastError, type PeerNumber, type ShardId } from '@holdfast/protocol';
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { FollowerLag } from './follower-lag.ts';
import type { GroupMessage } from './raft-codec.ts';
import { PeerLink } from './raft-link.ts';
import { ShardReplica } from './replica.ts';
import { NO_SPACE_RETRY_MS, StateSender } from './state-transfer/sender.ts';
import { StateSpool } from './state-transfer/spool.ts';
import { ConsensusCluster, type TestClusterOptions, type TestPeer } from './testing/cluster.ts';
import { FaultyDisk } from './testing/faulty-disk.ts';
import { TallyMachine } from './testing/tally-machine.ts';
import { GrpcRaftTransport } from './transport.ts';

const ONE = 1 as ShardId;
const TWO = 2 as ShardId;
const SHORT_LOG = { everyEntries: 5, tailEntries: 1, silentMs: 0 };
type Cluster = ConsensusCluster<TallyMachine>;
let cluster: Cluster | undefined;

async function start(
  peers: number,
  o: Partial<TestClusterOptions<TallyMachine>> = {},
): Promise<Cluster> {
  cluster = await ConsensusCluster.start({
    peers,
    shards: [ONE, TWO],
    openMachine: TallyMachine.open,
    killMachines: async () => {},
    ...o,
  });
  return cluster;
}

afterEach(async () => {
  vi.restoreAllMocks();
  await cluster?.stop();
  cluster = undefined;
});

const bytes = (text: string) => Buffer.from(text);

function texts(peer: TestPeer<TallyMachine>, shard = ONE): readonly string[] {
  return peer.machines.get(shard)!.texts;
}

/** Proposes until it is answered, as a client would. */
async function propose(on: Cluster, text: string, shard = ONE): Promise<void> {
  await on.until(async () => {
    const leader = await on.leader(shard);
    return leader.driver.propose(shard, bytes(text)).then(
      () => true,
      () => undefined,
    );
  });
}

async function allShow(on: Cluster, count: number, shard = ONE): Promise<void> {
  await on.until(() =>
    [...on.peers.values()].every((peer) => texts(peer, shard).length >= count) ? true : undefined,
  );
}

describe('consensus driver', () => {
  it('halts a leader before an entry that it does not know: another leads, and it still votes', async () => {
    const halts: ShardId[] = [];
    const on = await start(3, { driver: { onHalted: (shard) => halts.push(shard) } });
    await propose(on, 'known');
    const old = await on.leader(ONE);
    const machine = old.machines.get(ONE)!;
    const apply = machine.apply.bind(machine);
    vi.spyOn(machine, 'apply').mockImplementation((entries) => {
      const at = entries.findIndex(({ data }) => Buffer.from(data).toString() === 'unknown');
      return at === 0 ? [] : apply(at < 0 ? entries : entries.slice(0, at));
    });
    const outcomes = ['last', 'unknown'].map((text) =>
      old.driver.propose(ONE, bytes(text)).then(
        () => 'applied',
        () => 'open',
      ),
    );
    expect(await Promise.all(outcomes)).toEqual(['applied', 'open']);

    const others = [1, 2, 3].filter((number) => number !== old.number);
    await on.kill((await on.leader(ONE, others)).number);
    await propose(on, 'later');
    expect(texts(await on.leader(ONE))).toEqual(['known', 'last', 'unknown', 'later']);
    expect(texts(old)).toEqual(['known', 'last']);
    expect([halts, old.driver.halted(), old.driver.mayLead(ONE)]).toEqual([[ONE], [ONE], false]);
    expect([old.driver.stateless(), on.fatal]).toEqual([[], []]);
  });

  it('commits on its own with one voter and remembers after a kill', async () => {
    const on = await start(1);
    for (let i = 0; i < 10; i += 1) await propose(on, `entry ${i}`);
    const tooLarge = (await on.leader(ONE)).driver.propose(ONE, Buffer.alloc(9e6));
    await expect(tooLarge).rejects.toMatchObject({ code: 'BAD_REQUEST' });
    await on.kill(1);
    const peer = await on.startPeer(1, [1 as PeerNumber]);
    await (await on.leader(ONE)).driver.readBarrier(ONE);
    expect(texts(peer)).toEqual(Array.from({ length: 10 }, (_, i) => `entry ${i}`));
  });

  it('replicates to three in the same order, and tells who leads', async () => {
    const on = await start(3);
    const leader = await on.leader(ONE);
    const results = await Promise.all(
      Array.from({ length: 100 }, (_, i) => leader.driver.propose(ONE, bytes(`entry ${i}`))),
    );
    expect(results).toEqual(Array.from({ length: 100 }, (_, i) => i + 1));
    await allShow(on, 100);
    for (const peer of on.peers.values()) expect(texts(peer)).toEqual(texts(leader));
    const other = [...on.peers.values()].find(({ number }) => number !== leader.number)!;
    await on.until(() => other.driver.leaderOf(ONE) === leader.number || undefined);
    await expect(other.driver.propose(ONE, bytes('no'))).rejects.toMatchObject({
      code: 'NOT_LEADER',
      detail: { leader: leader.number },
    });
    await expect(other.driver.readBarrier(ONE)).rejects.toMatchObject({ code: 'NOT_LEADER' });
  });

  it('loses nothing acknowledged when the leader is killed, and takes it back in', async () => {
    const on = await start(3);
    const acknowledged: string[] = [];
    for (let round = 0; round < 3; round += 1) {
      const leader = await on.leader(ONE);
      for (let i = 0; i < 20; i += 1) {
        const text = `round ${round} entry ${i}`;
        await propose(on, text);
        acknowledged.push(text);
      }
      await on.kill(leader.number);
      await propose(on, `after ${round}`);
      acknowledged.push(`after ${round}`);
      await on.startPeer(leader.number, 'join');
    }
    await allShow(on, acknowledged.length);
    const [first, ...others] = [...on.peers.values()];
    for (const text of acknowledged) expect(texts(first!)).toContain(text);
    for (const other of others) expect(texts(other)).toEqual(texts(first!));
  });

  it('neither acknowledges nor shows anything on the smaller side of a partition', async () => {
    const on = await start(3, { driver: { waitMs: 1500 } });
    const old = await on.leader(ONE);
    await propose(on, 'before');
    const others = [1, 2, 3].filter((peer) => peer !== old.number);
    for (const peer of others) on.cut(old.number, peer);
    const lost = old.driver.propose(ONE, bytes('lost')).then(
      () => 'acknowledged',
      (error: { code: string }) => error.code,
    );
    const stale = old.driver.readBarrier(ONE).then(
      () => 'answered',
      (error: { code: string }) => error.code,
    );
    const leader = await on.leader(ONE, others);
    await leader.driver.propose(ONE, bytes('kept'));
    expect(['NO_QUORUM', 'UNKNOWN_OUTCOME']).toContain(await lost);
    expect(['NOT_LEADER', 'NO_QUORUM']).toContain(await stale);
    on.heal();
    await allShow(on, 2);
    for (const peer of on.peers.values()) expect(texts(peer)).toEqual(['before', 'kept']);
  });

  it('sends its state to a peer that was away longer than the log goes back', async () => {
    const compaction = { ...SHORT_LOG, everyEntries: 50, tailEntries: 10 };
    const on = await start(3, { driver: { compaction } });
    const leader = await on.leader(ONE);
    const away = [1, 2, 3].find((peer) => peer !== leader.number)!;
    await propose(on, 'first');
    await on.kill(away);
    for (let i = 0; i < 300; i += 1) await propose(on, `entry ${i}`);
    await on.until(() => leader.driver.status(ONE)!.firstIndex > 100 || undefined);
    const back = await on.startPeer(away, 'join');
    await allShow(on, 301);
    expect(back.driver.status(ONE)!.firstIndex).toBeGreaterThan(100);
    expect(texts(back)).toEqual(texts(leader));
    // What was installed survives the next kill.
    await on.kill(away);
    const again = await on.startPeer(away, 'join');
    await propose(on, 'last');
    await allShow(on, 302);
    expect(texts(again).at(-1)).toBe('last');
  });

  it('sends its state only once to a peer that is slow to install it, and says who is behind', async () => {
    const onState = vi.fn<() => void>();
    const on = await start(3, { shards: [ONE], driver: { compaction: SHORT_LOG, onState } });
    const { driver, number, wal } = await on.leader(ONE);
    vi.spyOn(wal, 'mayGrow', 'get').mockReturnValue(true);
    const away = [1, 2, 3].find((peer) => peer !== number)!;
    await on.kill(away);
    for (let i = 0; i < 30; i += 1) await propose(on, `entry ${i}`);
    await on.until(() => driver.status(ONE)!.firstIndex > 10);
    const slow = Promise.withResolvers<void>();
    const installing = vi.spyOn(TallyMachine.prototype, 'install');
    installing.mockImplementationOnce(async function (this: TallyMachine, ...state) {
      await slow.promise;
      await this.install(...state);
    });
    onState.mockClear();
    const back = await on.startPeer(away, 'join');
    await on.until(() => installing.mock.calls.length > 0);
    for (let i = 30; i < 60; i += 1) await propose(on, `entry ${i}`);
    await on.until(() => driver.behind(ONE).includes(back.number));
    const ownWord = back.driver.behind(ONE);
    slow.resolve();
    await allShow(on, 60);
    expect(ownWord).toEqual([away]);
    expect(onState).toHaveBeenCalledOnce();
    // Without a further entry.
    await on.until(() => driver.status(ONE)!.firstIndex > 40 && driver.behind(ONE).length === 0);
  });

  it('lets a peer catch up from the log of the next leader', async () => {
    const onState = vi.fn<() => void>();
    const compaction = { ...SHORT_LOG, silentMs: Infinity };
    const on = await start(3, { shards: [ONE], driver: { compaction, onState } });
    for (const { wal } of on.peers.values()) vi.spyOn(wal, 'mayGrow', 'get').mockReturnValue(true);
    await propose(on, 'first');
    await allShow(on, 1);
    const { number } = await on.leader(ONE);
    const away = [1, 2, 3].find((peer) => peer !== number)!;
    await on.kill(away);
    const { mock } = vi.spyOn(FollowerLag.prototype, 'heard');
    await on.until(() => mock.lastCall?.[0].keepFrom);
    for (let i = 0; i < 30; i += 1) await propose(on, `entry ${i}`);
    await on.kill(number);
    await on.startPeer(away, 'join');
    await allShow(on, 31);
    expect(onState).not.toHaveBeenCalled();
    await on.startPeer(number, 'join');
    await on.until(() =>
      on.peers.values().every(({ driver }) => driver.status(ONE)!.firstIndex > 10),
    );
  });

  it('applies a backlog in small parts', async () => {
    const on = await start(1, { shards: [ONE] });
    const { driver } = await on.leader(ONE);
    const { mock } = vi.spyOn(TallyMachine.prototype, 'apply');
    await Promise.all(
      Array.from({ length: 20 }, () => driver.propose(ONE, Buffer.alloc(100_000, 'x'))),
    );
    expect(Math.max(...mock.calls.map(([entries]) => entries.length))).toBe(1);
  });

  it('keeps as many large entries as the tail has space for', async () => {
    const compaction = { everyEntries: 1e6, everyBytes: 1000, tailEntries: 100, tailBytes: 350 };
    const on = await start(1, { shards: [ONE], driver: { compaction } });
    const { driver } = await on.leader(ONE);
    for (let i = 0; i < 10; i += 1) await propose(on, 'x'.repeat(100));
    await on.until(() => driver.status(ONE)!.firstIndex > 1);
    const { firstIndex, lastIndex } = driver.status(ONE)!;
    expect(lastIndex - firstIndex + 1).toBe(3);
  });

  it('puts its state off for a peer that had no space, and sends it again later', async () => {
    const on = await start(3, { shards: [ONE], driver: { compaction: SHORT_LOG } });
    const leader = await on.leader(ONE);
    const away = [1, 2, 3].find((peer) => peer !== leader.number)!;
    await on.kill(away);
    for (let i = 0; i < 30; i += 1) await propose(on, `entry ${i}`);
    await on.until(() => leader.driver.status(ONE)!.firstIndex > 10 || undefined);
    vi.spyOn(StateSpool.prototype, 'store').mockRejectedValueOnce(new HoldfastError('ENOSPC'));
    const timers = vi.spyOn(globalThis, 'setTimeout').mock;
    await on.startPeer(away, 'join');
    const [retry] = await on.until(() => timers.calls.find(([, ms]) => ms === NO_SPACE_RETRY_MS));
    retry();
    await allShow(on, 30);
  });

  it('grows from one voter to three and shrinks again', async () => {
    const on = await start(1);
    await propose(on, 'alone');
    await on.startPeer(2, 'join');
    await on.startPeer(3, 'join');
    const voters = [1, 2, 3] as PeerNumber[];
    const first = await on.leader(ONE);
    await first.driver.changeMembers(ONE, { voters, learners: [] });
    await propose(on, 'together');
    await allShow(on, 2);
    const second = await on.until(async () => {
      const leader = await on.leader(ONE);
      if (leader.number === 2) return leader;
      // It gives up after a while, which may be short on a slow machine.
      await leader.driver.transfer(ONE, 2 as PeerNumber).catch(() => undefined);
      return undefined;
    });
    await second.driver.changeMembers(ONE, { voters: [2, 3] as PeerNumber[], learners: [] });
    await on.kill(1);
    await propose(on, 'without the first');
    expect(second.driver.status(ONE)!.membership.voters).toEqual([2, 3]);
  });

  it('takes a bounded number of proposals while nothing can be committed', async () => {
    const on = await start(3, { driver: { waitMs: 500, proposalsMax: 10 } });
    const leader = await on.leader(ONE);
    for (const peer of [1, 2, 3]) if (peer !== leader.number) on.cut(leader.number, peer);
    const outcomes = await Promise.all(
      Array.from({ length: 12 }, (_, i) =>
        leader.driver.propose(ONE, bytes(`${i}`)).catch(({ code }: { code: string }) => code),
      ),
    );
    expect(outcomes.slice(10)).toEqual(['OVERLOADED', 'OVERLOADED']);
    expect(['NO_QUORUM', 'UNKNOWN_OUTCOME']).toContain(outcomes[0]);
  });

  it('refuses proposals while the disk is full, and takes them again when it has space', async () => {
    const disk = new FaultyDisk();
    const on = await start(1, { wal: { disk, retryMs: 1, segmentBytes: 65_536 } });
    await propose(on, 'before');
    disk.fault = 'full';
    const { driver } = await on.leader(ONE);
    const refusal = await on.until(() =>
      driver.propose(ONE, Buffer.alloc(1000, 'x')).then(
        () => undefined,
        (error: { code: string }) => error.code,
      ),
    );
    expect(refusal).toBe('ENOSPC');
    await driver.readBarrier(ONE);
    disk.fault = 'none';
    await propose(on, 'after');
    expect(texts([...on.peers.values()][0]!).at(-1)).toBe('after');
  });

  it('ends everything with the first sign of a failing disk, acknowledging nothing more', async () => {
    const disk = new FaultyDisk();
    const on = await start(1, { wal: { disk } });
    await propose(on, 'before');
    const { driver } = await on.leader(ONE);
    disk.fault = 'sync-fails';
    await expect(driver.propose(ONE, bytes('never'))).rejects.toMatchObject({
      code: 'SHUTTING_DOWN',
    });
    expect(on.fatal.splice(0)).toMatchObject([{ code: 'DISK_FAILED' }, { code: 'DISK_FAILED' }]);
    await expect(driver.propose(ONE, bytes('no'))).rejects.toMatchObject({ code: 'SHUTTING_DOWN' });
    await expect(driver.readBarrier(ONE)).rejects.toMatchObject({ code: 'SHUTTING_DOWN' });
  });

  it('works on after a full stop of all peers', async () => {
    const on = await start(3);
    for (let i = 0; i < 20; i += 1) await propose(on, `entry ${i}`, i % 2 === 0 ? ONE : TWO);
    for (const peer of [1, 2, 3]) await on.kill(peer);
    await Promise.all([1, 2, 3].map((peer) => on.startPeer(peer, 'join')));
    await propose(on, 'after');
    await allShow(on, 11);
    await allShow(on, 10, TWO);
    for (const peer of on.peers.values()) expect(texts(peer).at(-1)).toBe('after');
  });
});

it('a leader whose disk hangs hands over, and catches up when it goes on', async () => {
  const onSlowDisk = vi.fn<() => void>();
  const peers = await start(3, { driver: { onSlowDisk } });
  const old = await peers.leader(ONE);
  const disk = Promise.withResolvers<void>();
  const append = old.wal.append.bind(old.wal);
  vi.spyOn(old.wal, 'append').mockImplementation((what) => append(what).then(() => disk.promise));
  old.driver.propose(ONE, bytes('a')).catch(() => {});
  const next = await peers.leader(
    ONE,
    [1, 2, 3].filter((peer) => peer !== old.number),
  );
  await next.driver.propose(ONE, bytes('b'));
  disk.resolve();
  expect(texts(next)).toEqual(['a', 'b']);
  expect(onSlowDisk).toHaveBeenCalled();
  await peers.until(() => texts(old).length === 2);
});

it('a leader that has lost its state sends none to a peer that is far behind', async () => {
  const on = await start(3, { shards: [ONE], driver: { compaction: SHORT_LOG } });
  const { number: old } = await on.leader(ONE);
  const [away, damaged] = [1, 2, 3].filter((peer) => peer !== old) as [number, number];
  await on.kill(away);
  for (let i = 0; i < 30; i += 1) await propose(on, `entry ${i}`);
  await on.until(() => on.peers.get(damaged)!.driver.status(ONE)!.firstIndex > 10);
  for (const peer of [old, damaged]) await on.kill(peer);
  await rm(join(on.directoryOf(damaged), `tally-${ONE}`));
  const asked = vi.spyOn(StateSender.prototype, 'send');
  const read = vi.spyOn(TallyMachine.prototype, 'wholeState');
  for (const peer of [damaged, away]) await on.startPeer(peer, 'join');
  await on.until(() => asked.mock.calls.length > 0);
  expect(read).not.toHaveBeenCalled();
  await on.startPeer(old, 'join');
  await allShow(on, 30);
});

it('a peer that was elected while its lost state was being replaced serves when it has one', async () => {
  const on = await start(3, { shards: [ONE] });
  await propose(on, 'before');
  await allShow(on, 1);
  const { number: old } = await on.leader(ONE);
  const others = [...on.peers.values()].filter(({ number }) => number !== old);
  const slow = others.map(({ machines, driver }) => {
    const { promise, resolve } = Promise.withResolvers<void>();
    onTestFinished(() => resolve());
    const { mock } = vi.spyOn(machines.get(ONE)!, 'install').mockReturnValue(promise);
    driver.loseState(ONE);
    return { driver, installs: mock.calls, finish: resolve };
  });
  await on.until(() => slow.every(({ installs }) => installs.length > 0));
  await on.kill(old);
  const { driver, finish } = await on.until(() =>
    slow.find((one) => one.driver.status(ONE)!.role === 'leader'),
  );
  finish();
  await on.until(() => driver.stateless().length === 0);
  expect(driver.isLeader(ONE)).toBe(true);
  expect(await driver.propose(ONE, bytes('after'))).toBe(2);
});

it('a peer that installs a state sends none, as it might for a job of the time when it led', async () => {
  const on = await start(3, { shards: [ONE], driver: { compaction: SHORT_LOG } });
  const { driver, number } = await on.leader(ONE);
  const away = [1, 2, 3].find((peer) => peer !== number)!;
  await on.kill(away);
  for (let i = 0; i < 30; i += 1) await propose(on, `entry ${i}`);
  await on.until(() => driver.status(ONE)!.firstIndex > 10);
  const offered = vi.spyOn(ShardReplica.prototype, 'offer');
  const tried = Promise.withResolvers<unknown>();
  const installing = vi.spyOn(TallyMachine.prototype, 'install');
  installing.mockImplementationOnce(async function (this: TallyMachine, ...state) {
    await this.install(...state);
    // The machine has the new state, and the replica still has the index of the old one.
    const replica = offered.mock.contexts.at(-1) as ShardReplica;
    tried.resolve((async () => replica.stateMeta())());
  });
  const refused = tried.promise.catch((error: unknown) => error);
  await on.startPeer(away, 'join');
  expect(await refused).toMatchObject({ code: 'NOT_LEADER' });
  await allShow(on, 30);
});

it('sends one frame a beat between two idle peers, however many shards they have', async () => {
  const shards = [1, 2, 3, 4, 5, 6] as ShardId[];
  const on = await start(3, { shards });
  for (const shard of shards) await propose(on, 'a', shard);
  const sent = vi.spyOn(GrpcRaftTransport.prototype, 'send');
  const isIdle = ({ message }: GroupMessage) => message.kind === 'heartbeat' && message.isIdle;
  const idle = () => sent.mock.calls.map(([one]) => one).filter(isIdle);
  await on.until(() => new Set(idle().map(({ group }) => group)).size === shards.length);
  sent.mockClear();
  const frames = vi.spyOn(PeerLink.prototype, 'heard');
  const beats = 5;
  await on.until(() => idle().length >= beats * 2 * shards.length);
  // Six a beat, and as many for the ends of the count. Busy shards take some fifty.
  expect(frames.mock.calls.length).toBeLessThanOrEqual(2 * 6 * beats);
  const [first] = shards as [ShardId];
  await on.kill((await on.leader(first)).number);
  await propose(on, 'b', first);
});
