import assert from 'node:assert/strict';
import { check, freedChunks, planReclaim, ReclaimPlaces } from '@holdfast/metadata';
import {
  INTERNAL_SESSION,
  type InodeNumber,
  type Operation,
  type VolumeNumber,
} from '@holdfast/protocol';
import { expect, it } from 'vitest';
import { InlineWorld } from './testing/world.ts';

const ONE = 1 as VolumeNumber;
const FILE_BYTES = 60;
const LIMITS = {
  wastedBytesMin: 1,
  repackMs: 0,
  restMsPerRecord: 0,
  pinnedRestMsPerRecord: 0,
  lookPauseMs: 0,
  youngSeconds: 0,
  settleMs: 0,
  scatteredChunks: 5,
  pinnedWasteShare: 0,
  bytesPerSecond: Number.MAX_SAFE_INTEGER,
};

/** A file in a volume, its snapshots and their clones, beside the text that each must show. */
class Family {
  readonly world = new InlineWorld(LIMITS);
  readonly #ino: InodeNumber = this.world.file('a');
  readonly #texts = new Map([[ONE, '']]);
  readonly #snapshots = new Map<number, string>();
  #random: number;
  #count = 10;
  #removed = 0;

  constructor(seed: number) {
    this.#random = seed;
    // As the registry says: a volume that is gone has no policy.
    this.world.hasPeers = (volume) => this.#texts.has(volume);
  }

  #below(count: number): number {
    this.#random = (this.#random * 48_271) % 2_147_483_647;
    return this.#random % count;
  }

  #internal(operation: Operation, volume: number): void {
    const { world } = this;
    assert(world.apply(world.command(operation, volume as VolumeNumber, INTERNAL_SESSION)).ok);
  }

  step(): void {
    const { world } = this;
    const [lot, clones] = [this.#below(20), [...this.#texts.keys()].slice(1)];
    const clone = clones[this.#below(clones.length || 1)];
    const [at, text = ''] = [...this.#snapshots][this.#below(this.#snapshots.size || 1)] ?? [];
    if (lot < 3) {
      const generation = this.#snapshots.size + this.#removed + 1;
      world.do({ op: 'create-snapshot', name: `s${generation}` });
      this.#snapshots.set(generation, this.#texts.get(ONE) ?? '');
    } else if (lot < 5 && at !== undefined) {
      world.do({ op: 'remove-snapshot', name: `s${at}` });
      this.#snapshots.delete(at);
      this.#removed++;
    } else if (lot === 5 && at !== undefined) {
      const quotas = { quotaBytes: 0, quotaInodes: 0 };
      this.#internal(
        { op: 'clone-volume', name: 'c', from: ONE, snapshot: `s${at}`, ...quotas },
        ++this.#count,
      );
      this.#texts.set(this.#count as VolumeNumber, text);
    } else if (lot < 8 && clone !== undefined) {
      world.do({ op: 'destroy-volume', force: true }, clone);
      this.#texts.delete(clone);
    } else if (lot === 8) {
      const kept = this.#texts.get(ONE)?.slice(0, this.#below(FILE_BYTES)) ?? '';
      world.do({ op: 'set-attributes', ino: this.#ino, size: kept.length });
      this.#texts.set(ONE, kept);
    } else this.#write(lot < 12 ? (clone ?? ONE) : ONE, lot < 13);
  }

  #write(volume: VolumeNumber, isInline: boolean): void {
    const before = this.#texts.get(volume) ?? '';
    const offset = this.#below(Math.min(before.length + 1, FILE_BYTES));
    const length = 1 + this.#below(isInline ? 3 : 20);
    const text = Array.from({ length }, () => this.#below(36).toString(36)).join('');
    if (isInline) this.world.write(this.#ino, offset, text, volume);
    else this.world.writeChunk(this.#ino, offset, Buffer.from(text));
    this.#texts.set(volume, before.slice(0, offset) + text + before.slice(offset + length));
  }

  /** Deletes all garbage, and then reads everything. */
  async verify(): Promise<void> {
    const { world } = this;
    const places = new ReclaimPlaces();
    for (;;) {
      const step = await planReclaim(world.state, 4096, places);
      if (step === undefined) break;
      this.#internal(step, 0);
    }
    for (const { chunk } of await freedChunks(world.state, 0, 4096)) world.chunks.delete(chunk);
    for (const chunk of world.deleted) world.chunks.delete(chunk);
    for (const [volume, text] of this.#texts)
      assert.equal((await world.read(this.#ino, { volume })).text, text);
    for (const [at, text] of this.#snapshots)
      assert.equal((await world.read(this.#ino, { at })).text, text);
    assert.deepEqual([...(await check(world.state)), ...world.errors], []);
  }
}

it.each([1, 2, 3, 4])(
  'repacking changes nothing that files, snapshots and clones show, whatever happens meanwhile (seed %i)',
  async (seed) => {
    const family = new Family(seed);
    const { world } = family;
    let stepsLeft = 0;
    world.onWritten = () => {
      if (stepsLeft-- > 0) family.step();
    };
    for (let round = 0; round < 20; round++) {
      for (let count = 0; count < 8; count++) family.step();
      stepsLeft = 4;
      // A clone may keep inline bytes of its snapshot for good.
      await world.repack(async () => true);
      await family.verify();
    }
    expect(world.moves.filter(({ op }) => op === 'repack').length).toBeGreaterThan(10);
  },
);
