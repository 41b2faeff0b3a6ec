/**
 * A holder learns a file's records one by one, while the leader moves its bytes and frees what was cut off. So it may put records
 * from before beside those from after. In held.test.ts, so many steps in a row hardly ever concern the same file.
 */

import assert from 'node:assert/strict';
import {
  type BatchStep,
  type ChunkId,
  type Extent,
  type InodeNumber,
  type Operation,
  ROOT_INODE,
  type View,
  type ViewAnswers,
} from '@holdfast/protocol';
import { expect, it } from 'vitest';
import { DelegatedVolume } from '../../packages/metadata/src/delegation/delegated-volume.ts';
import { chunkExtent, inlineExtent, TestShard } from '../../packages/metadata/src/test-shard.ts';
import { Random } from '../simulation/random.ts';
import { modelRuns } from './run-counts.ts';

/** As many as wanted by hand: HOLDFAST_MODEL_RUNS=50000, HOLDFAST_SEED to begin elsewhere. */
const RUNS = modelRuns(200);
const SEED = Number(process.env['HOLDFAST_SEED'] ?? 1);
const MIB = 2 ** 20;
/** Bytes are written only in a window at each of these. More than 64 MiB are cut off in another way than less. */
const PLACES = [0, 10 * MIB, 80 * MIB];
const WINDOW_BYTES = 16;

/** One file, as its holder, the shard and a plain list of its bytes have it. */
class HeldFile {
  readonly #shard = new TestShard();
  readonly #neighbour = this.#shard.create('neighbour').ino;
  readonly #ino: InodeNumber = this.#shard.create('file').ino;
  readonly #random: Random;
  readonly #held: DelegatedVolume;
  readonly #unsent: BatchStep[] = [];
  readonly #chunks = new Map<ChunkId, Uint8Array>();
  /** By offset; all others are zero. */
  readonly #bytes = new Map<number, number>();
  #size = 0;
  #made = 0;

  constructor(random: Random) {
    this.#random = random;
    const { session, volume } = this.#shard;
    const ask = (from: Uint8Array) =>
      this.#shard.view({ view: 'records', from, count: random.pick([1, 1, 64]) });
    this.#held = new DelegatedVolume({ session, volume, ask });
    this.#shard.write(this.#neighbour, inlineExtent(0, 'x'));
    this.#shard.do({ op: 'acquire-delegation', mode: 'write' });
  }

  async write(): Promise<void> {
    const offset = this.#random.pick(PLACES) + this.#random.pick([0, WINDOW_BYTES - 1]);
    const letter = this.#random.pick(['a', 'b', 'c', 'd', 'e']);
    const how = { append: false, killPrivileges: false };
    await this.#execute({
      op: 'write-extents',
      ino: this.#ino,
      extents: [inlineExtent(offset, letter)],
      ...how,
    });
    this.#bytes.set(offset, letter.charCodeAt(0));
    this.#size = Math.max(this.#size, offset + 1);
  }

  async truncate(): Promise<void> {
    const size = this.#random.pick([0, this.#size, this.#random.pick(PLACES) + 1]);
    await this.#execute({ op: 'set-attributes', ino: this.#ino, size });
    this.#clear(size, Infinity);
    this.#size = size;
  }

  /** Leaves no bytes, but the file remembers how far it has reached. */
  async reserveAndPunch(): Promise<void> {
    const range = { ino: this.#ino, offset: 70 * MIB, length: 1, keepSize: true };
    await this.#execute({ op: 'fallocate', mode: 'allocate', ...range });
    await this.#execute({ op: 'fallocate', mode: 'punch', ...range });
  }

  async punch(): Promise<void> {
    const [offset, length] = [this.#random.pick(PLACES), this.#random.pick([8, 75 * MIB])];
    await this.#execute({
      op: 'fallocate',
      mode: 'punch',
      ino: this.#ino,
      offset,
      length,
      keepSize: true,
    });
    this.#clear(offset, offset + length);
  }

  /** The shard refuses the batch if it comes to another number for the new inode. */
  async createOther(): Promise<void> {
    const name = { parent: ROOT_INODE, name: `other-${++this.#made}`, exclusive: true };
    const owner = { mode: 0o644, uid: 1, gid: 2 };
    await this.#execute({ op: 'create', kind: 'file', rdev: 0, target: '', ...name, ...owner });
  }

  /** As the leader does in the background. It fills the holes between the bytes. */
  async move(): Promise<void> {
    const offset = this.#random.pick(PLACES);
    const { contentVersion, extents } = await this.#shard.view(this.#windowAt(offset));
    if (!extents.some(({ source }) => source.kind === 'inline')) return;
    const moved = chunkExtent(offset, WINDOW_BYTES, this.#chunks.size + 1);
    if (moved.source.kind === 'chunk')
      this.#chunks.set(moved.source.chunk, this.#shown(offset, extents));
    const seen = extents.filter(({ source }) => source.kind !== 'inline');
    this.#shard.internal({
      op: 'move-inline',
      ino: this.#ino,
      contentVersion,
      extents: [moved],
      seen,
    });
  }

  /** That may bring the file's regions without its inode. */
  async readNeighbour(): Promise<void> {
    await this.#look({ ...this.#windowAt(0), ino: this.#neighbour });
  }

  async reclaim(): Promise<void> {
    await this.#shard.reclaimAll();
  }

  async checkAttributes(): Promise<void> {
    const { attributes } = await this.#look({ view: 'attributes', ino: this.#ino });
    assert.equal(attributes.size, this.#size);
    // GNU tar takes a file without blocks for one of zeros.
    assert(attributes.allocatedBytes >= Math.min(1, this.#bytes.size), 'too few blocks');
  }

  async checkBytes(offset = this.#random.pick(PLACES)): Promise<void> {
    const { extents } = await this.#look(this.#windowAt(offset));
    const wanted = new Uint8Array(WINDOW_BYTES).map((_, at) => this.#bytes.get(offset + at) ?? 0);
    assert.deepEqual(this.#shown(offset, extents), wanted);
  }

  sendAndForget(): void {
    const steps = this.#unsent.splice(0);
    if (steps.length > 0) this.#shard.do({ op: 'batch', steps, nextInode: this.#held.nextInode });
    this.#held.forget();
  }

  async #execute(operation: Operation): Promise<void> {
    const step = { timeNs: 1n, operation };
    const result = await this.#held.execute(step, { done: () => void this.#unsent.push(step) });
    if (result !== undefined) return assert.partialDeepStrictEqual(result, { ok: true });
    this.sendAndForget();
    this.#shard.do(operation);
  }

  async #look<V extends View>(wanted: V): Promise<ViewAnswers[V['view']]> {
    const answer = await this.#held.view(wanted);
    if (answer !== undefined && typeof answer !== 'string') return answer;
    this.sendAndForget();
    return this.#shard.view(wanted);
  }

  #windowAt(offset: number) {
    return { view: 'extents', ino: this.#ino, offset, length: WINDOW_BYTES } as const;
  }

  #shown(start: number, extents: readonly Extent[]): Uint8Array {
    const bytes = new Uint8Array(WINDOW_BYTES);
    for (const { offset, length, source } of extents) {
      if (source.kind === 'inline') bytes.set(source.bytes, offset - start);
      if (source.kind !== 'chunk') continue;
      const chunk = this.#chunks.get(source.chunk) as Uint8Array;
      bytes.set(chunk.subarray(source.chunkOffset, source.chunkOffset + length), offset - start);
    }
    return bytes;
  }

  #clear(from: number, to: number): void {
    for (const offset of this.#bytes.keys())
      if (offset >= from && offset < to) this.#bytes.delete(offset);
  }
}

const STEPS = [
  ...([
    'write',
    'write',
    'write',
    'truncate',
    'truncate',
    'reserveAndPunch',
    'punch',
    'createOther',
  ] as const),
  ...(['move', 'move', 'move', 'reclaim', 'readNeighbour', 'checkBytes', 'sendAndForget'] as const),
];

async function run(seed: number): Promise<void> {
  const random = new Random(seed);
  const file = new HeldFile(random);
  for (let step = 0; step < 100; step++) {
    await file[random.pick(STEPS)]();
    if (random.chance(0.6)) await file.checkAttributes();
  }
  file.sendAndForget();
  for (const offset of PLACES) await file.checkBytes(offset);
}

it('a holder shows a file as it is, and the shard takes its batches, whatever the leader does in between', async () => {
  for (let seed = SEED; seed < SEED + RUNS; seed++)
    await expect(run(seed), `HOLDFAST_SEED=${seed}`).resolves.toBeUndefined();
}, 0);
