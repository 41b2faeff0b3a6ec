import { HoldfastError, type VolumeNumber } from '@holdfast/protocol';
import { REGISTRY_LIMITS, RegistryState, trashedVolumes } from '@holdfast/registry';
import { Workers } from '@holdfast/runtime';
import type { QueryShard } from '@holdfast/shard/calls/shard-calls';
import { FIRST_PEER } from '@holdfast/shard/testing/first-peer';
import { Registry as MetricsRegistry } from 'prom-client';
import { describe, expect, it, vi } from 'vitest';
import { TrashKeeper } from './trash-keeper.ts';
import { type PeerDataSpace, spacesOf, withSpaceLow } from './trash-space.ts';

const GIB = 2 ** 30;
const DAY_MS = 86_400_000;

/** A registry with volumes of 10 GiB in the trash, removed one day after the other, and its keeper. */
class World {
  readonly state = new RegistryState();
  day = 0;
  spaces: readonly PeerDataSpace[] = [{ totalBytes: 1_000 * GIB, freeBytes: 500 * GIB }];
  /** How often the keeper has asked for space. */
  looks = 0;
  readonly warn = vi.fn<(fields: object) => void>();
  readonly keeper: TrashKeeper;
  #commands = 0;

  /** `cloned`: the one that has a clone. */
  constructor(names: readonly string[], cloned?: string) {
    const metrics = new MetricsRegistry();
    this.keeper = new TrashKeeper({
      workers: new Workers(),
      registry: {
        isLeader: true,
        applied: () => this.state,
        execute: async (change) => this.do(change),
      },
      volumes: { deleteTrashed: async (volume, options) => this.#delete(volume, options) },
      queryShard: (async () => ({ bytes: 10 * GIB })) as unknown as QueryShard,
      spaces: async () => {
        this.looks += 1;
        return this.spaces;
      },
      now: () => this.day * DAY_MS,
      metrics,
      log: { debug() {}, info() {}, warn: this.warn, error() {} },
      lookMs: 1,
    });
    this.do({
      op: 'init-cluster',
      clusterId: 'cc',
      name: 'test',
      volumeShards: 1,
      peer: FIRST_PEER,
      serial: 'a1',
    });
    for (const name of names) {
      const { number = 1 as VolumeNumber } =
        this.do({ op: 'create-volume', name, policy: {} }).volume ?? {};
      this.do({ op: 'volume-ready', volume: number });
      const from = { volume: number, snapshot: 's', generation: 1 };
      if (name === cloned) this.do({ op: 'create-volume', name: 'clone', policy: {}, from });
      this.remove(name, number);
    }
  }

  /** Puts a volume into the trash; then a day passes. */
  remove(name: string, volume: VolumeNumber): void {
    const { revision = 0 } = this.do({ op: 'begin-remove', name, force: true }).removal ?? {};
    const until = new Date((this.day + 7) * DAY_MS).toISOString();
    this.do({ op: 'volume-trashed', volume, revision, snapshots: 0, until });
    this.day += 1;
  }

  do(change: Parameters<RegistryState['apply']>[0]['change']) {
    const time = new Date(this.day * DAY_MS).toISOString();
    const result = this.state.apply({ v: 1, id: `c${this.#commands++}`, time, change });
    if (result.ok) return result.answer;
    throw new HoldfastError(result.code, result.message);
  }

  #delete(volume: VolumeNumber, options: object = {}): boolean {
    if (this.do({ op: 'delete-trash', volume, isDue: false, ...options }).removal === undefined)
      return false;
    this.do({ op: 'volume-destroyed', volume });
    this.do({ op: 'finish-remove', volume });
    return true;
  }

  get left(): readonly string[] {
    return trashedVolumes(this.state.volumes).map(({ name }) => name);
  }

  /** Lets the keeper look twice, from now on. */
  async look(): Promise<void> {
    const before = this.looks;
    this.keeper.start();
    await vi.waitUntil(() => this.looks > before + 1);
    await this.keeper.close();
  }
}

describe('the trash', () => {
  it('is measured, and lets go of what has had its time', async () => {
    const world = new World(['a', 'b', 'c']);
    expect(world.keeper.status()).toMatchObject({ bytes: 0, unmeasured: 3 });
    await world.look();
    expect(world.keeper.status()).toEqual({
      volumes: 3,
      bytes: 30 * GIB,
      unmeasured: 0,
      oldest: { volume: 'a', until: '1970-01-08T00:00:00.000Z' },
      isSpaceLow: false,
    });
    world.day = 8;
    await world.look();
    expect(world.left).toEqual(['c']);
  });

  it('keeps a volume for its whole time when the disks are full, and warns once', async () => {
    const world = new World(['a', 'b']);
    world.spaces = [{ totalBytes: 1_000 * GIB, freeBytes: 0 }];
    await world.look();
    world.day = 6.99;
    await world.look();
    expect(world.left).toEqual(['b', 'a']);
    expect(world.keeper.status()).toMatchObject({ isSpaceLow: true });
    expect(world.warn.mock.calls).toMatchObject([[{ event: 'trash.space-low', oldest: 'a' }]]);
  });

  it('warns, and deletes nothing, when there are too many volumes', async () => {
    const world = new World(['a', 'b']);
    using _limit = vi.spyOn(REGISTRY_LIMITS, 'volumesMax', 'get').mockReturnValue(0 as never);
    await world.look();
    world.day = 6;
    await world.look();
    expect(world.keeper.status()).toMatchObject({ volumes: 2, isSpaceLow: true });
  });

  it('keeps a volume beyond its time while it has a clone', async () => {
    const world = new World(['a', 'b'], 'a');
    world.day = 30;
    await world.look();
    expect(world.left).toEqual(['a']);
  });

  it('does not count the space of a peer that is drained', () => {
    const space = { totalBytes: GIB, freeBytes: 0 };
    expect(spacesOf([{ space, isDrained: true }, { space }, {}])).toEqual([space]);
  });

  it('tells who removes a volume that its space is needed', () => {
    const removed = { snapshots: 0, until: '1970-01-08T00:00:00.000Z' };
    const spaces = (free: number): PeerDataSpace[] => [
      { totalBytes: 1_000 * GIB, freeBytes: free * GIB },
    ];
    expect(withSpaceLow(removed, spaces(500))).toEqual(removed);
    expect(withSpaceLow(removed, spaces(15)).isSpaceLow).toBe(true);
    expect(withSpaceLow({ snapshots: 0 }, spaces(15))).toEqual({ snapshots: 0 });
  });
});
