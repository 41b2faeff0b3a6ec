import {
  type ClusterMap,
  codeOf,
  HoldfastError,
  PARTITION_COUNT,
  type PeerNumber,
  partitionOf,
} from '@holdfast/protocol';
import { expect, it } from 'vitest';
import type { ChunkCluster, ChunkConnection } from './cluster.ts';
import { ChunkWriter } from './write.ts';

it('counts on no space on disks before a peer was reached, and does not fail', () => {
  const cluster = {
    get map(): never {
      throw new HoldfastError('UNREACHABLE', 'no peer of the cluster has been reached yet');
    },
  } as unknown as ChunkCluster;
  const writer = new ChunkWriter(cluster);
  expect(writer.isShort).toBe(true);
  expect(writer.hasAmpleSpace({ replicas: 3, minReplicas: 2 })).toBe(false);
});

type Answer = Awaited<ReturnType<ChunkConnection['call']>>;

/** Three peers, which answer when the test says so. */
function threePeers(): { cluster: ChunkCluster; answers: PromiseWithResolvers<Answer>[] } {
  const peers = [1, 2, 3].map((number) => ({ number: number as PeerNumber, state: 'up' }));
  const replicas = peers.map(({ number }) => number);
  const partitions = Array.from({ length: PARTITION_COUNT }, () => ({ replicas }));
  const answers: PromiseWithResolvers<Answer>[] = [];
  const call = (): Promise<Answer> => {
    const answer = Promise.withResolvers<Answer>();
    answers.push(answer);
    return answer.promise;
  };
  const cluster = {
    map: { epoch: 1, peers, partitions } as unknown as ClusterMap,
    operationWaitMs: 0,
    identity: {},
    // A restricted client sends each copy itself, so a call stands for one copy.
    restriction: {} as NonNullable<ChunkCluster['restriction']>,
    ready: async () => {},
    refresh: async () => {},
    connections: { to: () => ({ call }) as ChunkConnection },
  };
  return { cluster, answers };
}

it.each([
  [{ state: 'out' }, false],
  [{ state: 'draining' }, false],
  [{ state: 'draining', isDrained: true }, true],
  [{ state: 'out', isDrained: true }, true],
])(
  'is content with two copies of three only if the third peer was sent away: %o',
  async (third, isContent) => {
    const { cluster, answers } = threePeers();
    const peers = cluster.map.peers.map((peer) =>
      peer.number === 3 ? { ...peer, ...third } : peer,
    );
    const partitions = cluster.map.partitions.map(({ replicas }) => ({
      replicas: replicas.slice(0, 2),
    }));
    const map = { ...cluster.map, peers, partitions } as ClusterMap;
    const writer = new ChunkWriter({ ...cluster, map, operationWaitMs: 1 });
    const policy = { replicas: 3, minReplicas: 3 };
    const stored = [{}, { chunk: writer.newChunk(policy) }].map((how) =>
      writer.store(Buffer.from('bytes'), policy, how).then(
        () => true,
        () => false,
      ),
    );
    await new Promise(setImmediate);
    for (const { resolve } of answers) resolve({ header: {}, body: new Uint8Array() });
    expect([...(await Promise.all(stored)), writer.hasPeersFor(policy)]).toEqual(
      Array(3).fill(isContent),
    );
  },
);

it.each([
  ['aaabc', false],
  ['aabac', true],
  ['aaabb', true],
])('is content with the first three copies in zones %s: %s', async (zones, isContent) => {
  const { cluster, answers } = threePeers();
  const peers = zones.split('').map((zone, at) => ({ number: at + 1, state: 'up', zone }));
  const partitions = cluster.map.partitions.map(() => ({ replicas: [1, 2, 3, 4, 5] }));
  const map = { ...cluster.map, peers, partitions } as unknown as ClusterMap;
  const writer = new ChunkWriter({ ...cluster, map });
  const policy = { replicas: 5, minReplicas: 3 };
  const stored = writer.store(Buffer.from('bytes'), policy).then(() => 'stored', codeOf);
  await new Promise(setImmediate);
  for (const { resolve } of answers.slice(0, 3))
    resolve({ header: { hasAmpleSpace: true }, body: new Uint8Array() });
  await new Promise(setImmediate);
  expect(writer.hasAmpleSpace(policy)).toBe(isContent);
  for (const { reject } of answers.slice(3)) reject(new HoldfastError('ENOSPC'));
  expect(await stored).toBe(isContent ? 'stored' : 'ENOSPC');
});

it('gives the memory back when all peers have the bytes, and not when one of them failed', async () => {
  const policy = { replicas: 3, minReplicas: 2 };
  const answer: Answer = { header: {}, body: new Uint8Array() };
  for (const isLastWell of [true, false]) {
    const { cluster, answers } = threePeers();
    let taken = 0;
    const onTaken = (): void => {
      taken += 1;
    };
    const stored = new ChunkWriter(cluster).store(Buffer.from('bytes'), policy, { onTaken });
    await new Promise(setImmediate);
    for (const { resolve } of answers.slice(0, 2)) resolve(answer);
    await stored;
    expect(taken).toBe(0);
    if (isLastWell) answers[2]?.resolve(answer);
    else answers[2]?.reject(new HoldfastError('DEADLINE'));
    await new Promise(setImmediate);
    expect(taken).toBe(isLastWell ? 1 : 0);
  }
});

it.each([
  ['has much space', true],
  ['is full', false],
  ['has not answered', false],
])(
  'counts on two peers beside one with little free space when the third %s: %s',
  async (third, has) => {
    const policy = { replicas: 3, minReplicas: 2 };
    const answer = (hasAmpleSpace: boolean): Answer => ({
      header: { hasAmpleSpace },
      body: new Uint8Array(),
    });
    const { cluster, answers } = threePeers();
    const writer = new ChunkWriter(cluster, () => 0);
    const stored = writer.store(Buffer.from('bytes'), policy);
    await new Promise(setImmediate);
    answers[0]?.resolve(answer(true));
    answers[1]?.resolve(answer(false));
    if (third === 'has much space') answers[2]?.resolve(answer(true));
    if (third === 'is full') answers[2]?.reject(new HoldfastError('ENOSPC'));
    await stored;
    await new Promise(setImmediate);
    expect([writer.hasAmpleSpace(policy), writer.isShort]).toEqual([has, !has]);
  },
);

it('finds the one partition whose peers have space for a chunk that was promised', async () => {
  const peers = [1, 2, 3].map((number) => ({ number, state: 'up' }));
  const partitions = Array.from({ length: PARTITION_COUNT }, (_, at) => ({
    replicas: at === 77 ? [1, 2] : [1, 3],
  }));
  const to = (peer: PeerNumber): ChunkConnection =>
    ({
      call: async () => {
        if (peer === 3) throw new HoldfastError('ENOSPC');
        return { header: {}, body: new Uint8Array() };
      },
    }) as ChunkConnection;
  const map = { epoch: 1, peers, partitions } as unknown as ClusterMap;
  const writer = new ChunkWriter({ ...threePeers().cluster, map, connections: { to } });
  const policy = { replicas: 2, minReplicas: 2 };
  const chunk = await writer.store(Buffer.from('bytes'), policy, { usesReservation: true });
  expect(partitionOf(chunk)).toBe(77);
});

it('promises no chunk that needs every one of three peers', async () => {
  const { cluster, answers } = threePeers();
  const writer = new ChunkWriter(cluster, () => 0);
  const stored = writer.store(Buffer.from('bytes'), { replicas: 3, minReplicas: 3 });
  await new Promise(setImmediate);
  for (const { resolve } of answers)
    resolve({ header: { hasAmpleSpace: true }, body: new Uint8Array() });
  await stored;
  expect([2, 3].map((minReplicas) => writer.hasAmpleSpace({ replicas: 3, minReplicas }))).toEqual([
    true,
    false,
  ]);
});

it.each([
  [['up', 'up', 'down'], 2, true],
  [['up', 'up', 'down'], 3, false],
  [['up'], 2, true],
])('has peers among %j for %i copies: %s', (states, minReplicas, expected) => {
  const cluster = { map: { peers: states.map((state) => ({ state })) } } as unknown as ChunkCluster;
  expect(new ChunkWriter(cluster).hasPeersFor({ replicas: 3, minReplicas })).toBe(expected);
});

it('gives a peer whose copy ran out of time one at a time, unless it is needed or has answered again', async () => {
  const answer: Answer = { header: {}, body: new Uint8Array() };
  const { cluster, answers } = threePeers();
  const writer = new ChunkWriter(cluster);
  /** The copy for the third peer, if it got one. */
  const store = async (minReplicas = 2) => {
    await new Promise(setImmediate);
    void writer.store(Buffer.from('bytes'), { replicas: 3, minReplicas });
    await new Promise(setImmediate);
    for (const { resolve } of answers.splice(0, 2)) resolve(answer);
    return answers.pop();
  };
  const [first, second] = [await store(), await store()];
  first?.reject(new HoldfastError('DEADLINE'));
  expect(await store()).toBeUndefined();
  second?.reject(new HoldfastError('DEADLINE'));
  const trial = await store();
  expect(await store()).toBeUndefined();
  // Where it is needed, it is asked before the others.
  void writer.store(Buffer.from('bytes'), { replicas: 3, minReplicas: 3 });
  await new Promise(setImmediate);
  expect(answers.splice(0)).toHaveLength(1);
  trial?.resolve(answer);
  expect([await store(), await store()]).not.toContain(undefined);
});

it.each([
  [1, 20],
  [10, 16],
])(
  '%i minutes after a slow peer was overdue, stores %i of 20 large chunks without it',
  async (minutes, expected) => {
    const answer: Answer = { header: {}, body: new Uint8Array() };
    const { cluster, answers } = threePeers();
    let [nowMs, stored] = [0, 0];
    const writer = new ChunkWriter(cluster, () => nowMs);
    const bytes = Buffer.alloc(4 * 2 ** 20);
    for (let turn = 0; turn < 22; turn++) {
      if (turn === 2) [nowMs, stored] = [minutes * 60_000, 0];
      void writer.store(bytes, { replicas: 3, minReplicas: 2 }).then(() => stored++);
      await new Promise(setImmediate);
      if (turn === 0) answers[2]?.reject(new HoldfastError('DEADLINE'));
      for (const { resolve } of answers.splice(0).slice(0, turn === 1 ? 3 : 2)) resolve(answer);
      await new Promise(setImmediate);
    }
    expect(stored).toBe(expected);
  },
);

/** Peer 3 was overdue, and has answered since. `store` begins large chunks; peer 1 takes its copies at once. */
async function afterSlowThird() {
  const answer: Answer = { header: {}, body: new Uint8Array() };
  const clock = { nowMs: 0 };
  const copies: PromiseWithResolvers<Answer>[][] = [[], [], [], []];
  const to = (peer: PeerNumber) => {
    const copy = Promise.withResolvers<Answer>();
    copies[peer]?.push(copy);
    if (peer === 1) copy.resolve(answer);
    return { call: () => copy.promise } as ChunkConnection;
  };
  const cluster = { ...threePeers().cluster, connections: { to } };
  const writer = new ChunkWriter(cluster, () => clock.nowMs);
  const bytes = Buffer.alloc(4 * 2 ** 20);
  const store = async (chunks: number, minReplicas = 1): Promise<void> => {
    for (let i = 0; i < chunks; i++) void writer.store(bytes, { replicas: 3, minReplicas });
    await new Promise(setImmediate);
  };
  /** Ends the copies that are under way to a peer, and counts them. */
  const end = async (peer: number, code?: 'DEADLINE' | 'UNREACHABLE'): Promise<number> => {
    const ended = copies[peer]?.splice(0) ?? [];
    for (const { resolve, reject } of ended) {
      if (code === undefined) resolve(answer);
      else reject(new HoldfastError(code));
    }
    await new Promise(setImmediate);
    return ended.length;
  };
  for (const code of ['DEADLINE', undefined] as const) {
    await store(1);
    await Promise.all([end(2), end(3, code)]);
  }
  return { clock, store, end };
}

it.each([
  ['DEADLINE', 1],
  ['UNREACHABLE', 12],
] as const)(
  'relies on a peer that was slow once when another fails with %s',
  async (code, tries) => {
    const { store, end } = await afterSlowThird();
    await store(1);
    await Promise.all([end(2, code), end(3)]);
    await store(12, 2);
    expect([await end(3), await end(2)]).toEqual([12, tries]);
  },
);

it.each([
  [12, 2_000, undefined],
  [8, 6_000, undefined],
  [8, 2_000, 'UNREACHABLE'],
] as const)(
  'gives %i of 12 copies to a peer that was slow, and ended 32 MiB in %i ms (failure: %s)',
  async (expected, tookMs, code) => {
    const { clock, store, end } = await afterSlowThird();
    await store(8);
    clock.nowMs += tookMs;
    await Promise.all([end(2), end(3, code)]);
    await store(12);
    expect(await end(3)).toBe(expected);
  },
);

it.each([1, 2])(
  'keeps chunks of %i copies away from a peer whose disk hangs, and tries it again later',
  async (replicas) => {
    const { cluster } = threePeers();
    const partitions = cluster.map.partitions.map((_, at) => ({
      replicas: [0, 1, 2].map((rank) => 1 + (((at % 4) + rank) % 3)),
    }));
    let [nowMs, timeouts] = [0, 0];
    const to = (peer: PeerNumber): ChunkConnection =>
      ({
        call: async () => {
          if (peer !== 3) return { header: {}, body: new Uint8Array() };
          timeouts += 1;
          throw new HoldfastError('DEADLINE');
        },
      }) as ChunkConnection;
    const map = { ...cluster.map, partitions } as unknown as ClusterMap;
    const writer = new ChunkWriter({ ...cluster, map, connections: { to } }, () => nowMs);
    const policy = { replicas, minReplicas: replicas };
    const seen = [];
    for (const seconds of [0, 59, 100, 199, 201]) {
      nowMs = seconds * 1000;
      const chunks = Array.from({ length: 12 }, () => writer.newChunk(policy));
      for (const chunk of chunks) await writer.store(Buffer.from('bytes'), policy, { chunk });
      seen.push(timeouts);
    }
    expect(seen).toEqual([1, 1, 2, 2, 3]);
  },
);

it('tries a peer that the map calls down when too few of the others can be reached', async () => {
  const { cluster } = threePeers();
  const peers = [1, 2, 3].map((number) => ({ number, state: number === 3 ? 'down' : 'up' }));
  const asked: PeerNumber[] = [];
  const to = (peer: PeerNumber): ChunkConnection =>
    ({
      call: async () => {
        asked.push(peer);
        if (peer === 1) throw new HoldfastError('UNREACHABLE');
        return { header: {}, body: new Uint8Array() };
      },
    }) as ChunkConnection;
  const map = { ...cluster.map, peers } as unknown as ClusterMap;
  const writer = new ChunkWriter({ ...cluster, map, connections: { to } });
  await writer.store(Buffer.from('bytes'), { replicas: 3, minReplicas: 2 });
  expect(asked).toEqual([1, 2, 1, 2, 3]);
});

it('promises no chunk while one of two peers is down', () => {
  const { cluster } = threePeers();
  const mayPromise = (state: string): boolean => {
    const peers = [cluster.map.peers[0], { number: 2, state }];
    const map = { ...cluster.map, peers } as ClusterMap;
    return new ChunkWriter({ ...cluster, map }).mayPromise({ replicas: 3, minReplicas: 2 });
  };
  expect(['up', 'down', 'out'].map(mayPromise)).toEqual([true, false, false]);
});

/** Peers 1 and 2 keep data, and 3 is a witness. Only those in `storing` answer. */
function witnessedWriter(second: string, storing: readonly number[]): ChunkWriter {
  const peers = [
    { number: 1, state: 'up' },
    { number: 2, state: second },
    { number: 3, state: 'up', isWitness: true },
  ];
  const partitions = Array.from({ length: PARTITION_COUNT }, () => ({ replicas: [1, 2] }));
  const to = (peer: number) => ({
    call: async () => {
      if (!storing.includes(peer)) throw new HoldfastError('UNREACHABLE');
      return { header: {}, body: new Uint8Array() };
    },
  });
  const map = { epoch: 1, peers, partitions };
  const cluster = { ...threePeers().cluster, map, operationWaitMs: 100, connections: { to } };
  return new ChunkWriter(cluster as unknown as ChunkCluster);
}

it.each([
  ['the other is down', 'down', [1], {}, true],
  ['the other is silent, but up in the map', 'up', [1], {}, false],
  ['it is on the peer that is down', 'down', [2], {}, false],
  ['the volume asks for three', 'down', [1], { minReplicas: 3 }, false],
  ['the bytes are only moved', 'down', [1], { isRewrite: true }, false],
])(
  'beside a witness, is content with one copy or not, if %s',
  async (_, second, storing, more, is) => {
    const policy = { replicas: 3, minReplicas: 2, ...more };
    const [written] = await Promise.allSettled([
      witnessedWriter(second, storing).write(Buffer.from('bytes'), policy),
    ]);
    expect(written.status).toBe(is ? 'fulfilled' : 'rejected');
  },
);
