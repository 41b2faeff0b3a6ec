import {
  hasEnoughPeers,
  lonePeer,
  PARTITION_COUNT,
  type PartitionId,
  type PeerNumber,
  type PeerState,
} from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import type { RegistryChange } from './commands.ts';
import { chooseMembers } from './shard-members.ts';
import { begun, facts, type RegistryBench } from './testing/registry-bench.ts';
import { checkRegistryCommand } from './validate.ts';

const [A, W, B, C] = [1, 2, 3, 4] as [PeerNumber, PeerNumber, PeerNumber, PeerNumber];
const ALL = Array.from({ length: PARTITION_COUNT }, (_, index) => index as PartitionId);

function joining(name: string, isWitness = false): RegistryChange {
  return {
    op: 'register-peer',
    peer: { ...facts(name), ...(isWitness && { isWitness }) },
    serial: name,
  };
}

function set(bench: RegistryBench, peer: PeerNumber, state: PeerState): void {
  bench.do({ op: 'set-peer-state', peer, state });
}

function sync(bench: RegistryBench, peers: readonly PeerNumber[], epoch = bench.map.epoch): void {
  for (const peer of peers) bench.do({ op: 'partitions-synced', peer, epoch, partitions: ALL });
}

/** Two peers and a witness, with a volume. */
function witnessed(): RegistryBench {
  const bench = begun();
  bench.do(joining('w', true));
  bench.do(joining('b'));
  set(bench, W, 'up');
  set(bench, B, 'up');
  sync(bench, [A, B]);
  bench.do({ op: 'create-volume', name: 'v', policy: {} });
  return bench;
}

describe('a witness', () => {
  it('votes as the third, and gets no partition', () => {
    const { peers, partitions } = witnessed().map;
    expect(chooseMembers({ present: [A], peers, load: () => 0 })).toEqual([A, B, W]);
    expect(new Set(partitions.flatMap(({ replicas }) => replicas))).toEqual(new Set([A, B]));
  });

  it('is refused at feature level 1', () => {
    const command = { v: 1, id: 'a', time: '', change: joining('w', true) } as const;
    expect(() => checkRegistryCommand(command, () => 1)).toThrow(/needs feature level 2/);
  });

  it('costs no copy when it fails, and can be removed', () => {
    const bench = witnessed();
    set(bench, W, 'out');
    expect(lonePeer(bench.map.peers)).toBeUndefined();
    expect(hasEnoughPeers(bench.map.peers, 3)).toBe(true);
    expect(bench.try({ op: 'remove-peer', peer: W, force: false }).ok).toBe(true);
  });

  it('is never all that is left', () => {
    const bench = witnessed();
    bench.do({ op: 'remove-peer', peer: B, force: true });
    expect(bench.try({ op: 'drain-peer', peer: A, force: true }).ok).toBe(false);
    expect(bench.try({ op: 'remove-peer', peer: A, force: true }).ok).toBe(false);
  });

  it.each([B, W])('lets peer %i be drained only when a third host has joined', (peer) => {
    const bench = witnessed();
    expect(bench.try({ op: 'drain-peer', peer, force: false }).ok).toBe(false);
    bench.do(joining('c'));
    set(bench, C, 'up');
    expect(bench.try({ op: 'drain-peer', peer, force: false }).ok).toBe(true);
  });
});

describe('a peer that has written alone', () => {
  it('cannot be removed until the other one has fetched all that it wrote', () => {
    const bench = witnessed();
    set(bench, B, 'down');
    expect(lonePeer(bench.map.peers)?.number).toBe(A);
    const whileAlone = bench.map.epoch;
    set(bench, B, 'up');
    sync(bench, [A, B], whileAlone);
    expect(bench.state.movingPartitions).toBe(PARTITION_COUNT);
    set(bench, A, 'down');
    const removal = { op: 'remove-peer', peer: A, force: false } as const;
    expect(bench.try(removal)).toMatchObject({ message: expect.stringContaining('only copy') });
    set(bench, A, 'up');
    expect(bench.map.partitions[0]?.previous).toEqual([A, B]);
    sync(bench, [A, B]);
    set(bench, A, 'down');
    expect(bench.try(removal).ok).toBe(true);
  });
});

describe('an outage', () => {
  it('keeps its name while peers come and go, until all has its second copy', () => {
    const bench = witnessed();
    bench.do({ op: 'raise-level', level: 4, peers: [A, W, B] });
    set(bench, W, 'down');
    set(bench, W, 'up');
    expect(bench.map.singleSince).toBeUndefined();
    set(bench, B, 'down');
    const { epoch } = bench.map;
    for (const [peer, state] of [
      [B, 'up'],
      [A, 'down'],
      [B, 'down'],
      [A, 'up'],
      [B, 'out'],
    ] as const) {
      set(bench, peer, state);
      expect(bench.map.singleSince).toBe(epoch);
    }
    sync(bench, [A]);
    set(bench, B, 'up');
    expect(bench.map.singleSince).toBe(epoch);
    sync(bench, [A, B]);
    expect(bench.map).not.toHaveProperty('singleSince');
    set(bench, A, 'down');
    expect(bench.map.singleSince).toBeGreaterThan(epoch);
  });
});
