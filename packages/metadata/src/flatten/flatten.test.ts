// oxlint-disable vitest/no-standalone-expect -- the body of a test lives in a class
/** Long series of rollbacks and clones. `test/model/flattening.test.ts` compares single steps with a model. */
import {
  FEATURE_LEVEL,
  INTERNAL_SESSION,
  type InodeNumber,
  type Operation,
  ROOT_INODE,
  type VolumeNumber,
} from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import { check } from '../check/check.ts';
import { chunkContents } from '../free-space/volume-usage.ts';
import { freedChunks } from '../gc/background.ts';
import type { StateSource } from '../state/state.ts';
import { chunkExtent, chunkId, TestShard } from '../test-shard.ts';
import { view } from '../views.ts';
import { FlattenPlanner, flattenStep } from './flatten-planner.ts';

const FILES = 10;
const BOUNDS = { quotaBytes: 0, quotaInodes: 0 };
const LEADER = { session: INTERNAL_SESSION, answeredBelow: 0 };

/** A shard whose volume has some files of one chunk each. */
class Shard extends TestShard {
  readonly #files: InodeNumber[] = [];
  #chunks = 0;
  /** The volume that is written and read. */
  present = this.volume;

  constructor() {
    super();
    for (let file = 0; file < FILES; file++) {
      this.#files.push(this.create(`f${file}`).ino);
      this.overwrite(file);
    }
  }

  lead(operation: Operation, volume = this.present): string {
    return this.code(operation, { ...LEADER, volume });
  }

  raise(): this {
    for (const op of ['prepare-level', 'raise-level'] as const)
      this.internal({ op, level: FEATURE_LEVEL });
    return this;
  }

  overwrite(file: number): void {
    const ino = this.#files[file % FILES] as InodeNumber;
    const extents = [chunkExtent(0, 100, ++this.#chunks)];
    expect(
      this.lead({ op: 'write-extents', ino, extents, append: false, killPrivileges: false }),
    ).toBe('ok');
  }

  /** Changes a file, takes a snapshot, and goes back to it. Returns the rollback's code. */
  rollBack(round: number): string {
    this.overwrite(round);
    this.lead({ op: 'create-snapshot', name: `s${round}` });
    return this.lead({ op: 'rollback-volume', snapshot: `s${round}`, keep: `k${round}` });
  }

  forget(round: number): void {
    for (const name of [`s${round}`, `k${round}`]) this.lead({ op: 'remove-snapshot', name });
  }

  /** Changes a file, and goes on in a clone. */
  clone(round: number): void {
    this.overwrite(round);
    this.lead({ op: 'create-snapshot', name: 's' });
    const from = this.present++ as VolumeNumber;
    expect(this.lead({ op: 'clone-volume', name: 'c', from, snapshot: 's', ...BOUNDS })).toBe('ok');
  }

  /** Does the leader's background work. */
  async settle(): Promise<void> {
    const planner = new FlattenPlanner(this.state);
    for (let step = await planner.next(); step; step = await planner.next()) this.internal(step);
    await this.reclaimAll(1000);
    const freed = await freedChunks(this.state, 0, 100_000);
    this.internal({ op: 'chunks-collected', places: freed.map(({ place }) => place) });
  }

  /** Lists and reads all files. Returns their chunks, and the records that this has looked for. */
  async readAll(): Promise<{ chunks: string[]; reads: number }> {
    let reads = 0;
    const counted = <T>(read: T): T => {
      reads++;
      return read;
    };
    const state: StateSource = {
      get: (key) => counted(this.state.get(key)),
      scan: (from, to, limit) => counted(this.state.scan(from, to, limit)),
    };
    const asking = { session: INTERNAL_SESSION, volume: this.present };
    const listing = { view: 'read-directory', ino: ROOT_INODE, after: 0, count: 100 } as const;
    const chunks: string[] = [];
    for (const { attributes } of (await view(state, { ...asking, view: listing })).entries) {
      const whole = { view: 'extents', ino: attributes.ino, offset: 0, length: 100 } as const;
      for (const { source } of (await view(state, { ...asking, view: whole })).extents)
        if (source.kind === 'chunk') chunks.push(source.chunk);
    }
    return { chunks: chunks.sort(), reads };
  }

  /** The files show the chunks that were written last, at the cost of a new volume, and nothing else is left. */
  async expectLikeNew(tombstones = 0): Promise<void> {
    await this.settle();
    const fresh = new Shard().raise();
    const [now, then] = [await this.readAll(), await fresh.readAll()];
    expect(now.chunks).toEqual(then.chunks.map((_, at) => chunkId(this.#chunks - FILES + 1 + at)));
    expect(now.reads).toBeLessThanOrEqual(1.5 * then.reads);
    expect(this.state.entries().length - tombstones).toBeLessThanOrEqual(
      1.5 * fresh.state.entries().length,
    );
    expect(await check(this.state)).toEqual([]);
  }
}

describe('a volume is like a new one', () => {
  it('after a thousand rollbacks', async () => {
    const shard = new Shard().raise();
    for (let round = 0; round < 1000; round++) {
      expect(shard.rollBack(round)).toBe('ok');
      shard.forget(round);
      if (round % 20 === 0) await shard.settle();
    }
    await shard.expectLikeNew();
  });

  it('after more rollbacks with snapshots than a volume could have before, once these are removed', async () => {
    const shard = new Shard().raise();
    for (let round = 0; round < 300; round++) {
      expect(shard.rollBack(round)).toBe('ok');
      if (round % 20 === 0) await shard.settle();
    }
    for (let round = 0; round < 300; round++) shard.forget(round);
    await shard.expectLikeNew();
  });

  it('as the last of a thousand clones of clones, whose origins are destroyed', async () => {
    const shard = new Shard().raise();
    for (let round = 0; round < 1000; round++) {
      shard.clone(round);
      const origin = (shard.present - 1) as VolumeNumber;
      expect(shard.lead({ op: 'destroy-volume', force: true }, origin)).toBe('ok');
      if (round % 20 === 0) await shard.settle();
    }
    await shard.expectLikeNew(1000);
  });

  it('when it was eight deep before the feature level was raised', async () => {
    const shard = new Shard();
    for (let round = 0; round < 8; round++) expect(shard.rollBack(round)).toBe('ok');
    expect(shard.rollBack(8)).toBe('EINVAL');
    shard.raise();
    expect(shard.rollBack(9)).toBe('ok');
    for (let round = 0; round < 10; round++) shard.forget(round);
    await shard.expectLikeNew();
  });
});

it("leaves out the extended attributes of an origin's removed file that was still open", async () => {
  const shard = new Shard().raise();
  const { ino } = shard.create('open');
  shard.do({ op: 'set-xattr', ino, name: 'user.a', value: new Uint8Array(1), mode: 'set' });
  shard.clone(0);
  shard.do({ op: 'unlink', parent: ROOT_INODE, name: 'open' }, { volume: shard.present });
  shard.clone(1);
  const tree = shard.present;
  for (const base of [tree - 1, tree - 2] as VolumeNumber[]) {
    shard.internal({ op: 'begin-flatten', tree, base });
    const next = () => flattenStep(shard.state, tree, 100);
    for (let step = await next(); step; step = await next()) shard.internal(step);
  }
  expect(await check(shard.state)).toEqual([]);
});

it('lets a rollback wait while flattening is far behind', async () => {
  const shard = new Shard().raise();
  let round = 0;
  while (shard.rollBack(round) === 'ok') round++;
  const again = { op: 'rollback-volume', snapshot: `s${round}`, keep: `k${round}` } as const;
  expect([round, shard.lead(again)]).toEqual([32, 'OVERLOADED']);
  await shard.settle();
  expect(shard.lead(again)).toBe('ok');
});

it('copies nothing into the clone of a snapshot that has its name', async () => {
  const shard = new Shard().raise();
  shard.clone(0);
  expect(await new FlattenPlanner(shard.state).next()).toBeUndefined();
});

it('knows a chunk as in use while any tree shares it, and takes it in no write', async () => {
  const shard = new Shard().raise();
  shard.clone(0);
  const [ino] = (
    await shard.view({ view: 'read-directory', ino: ROOT_INODE, after: 0, count: 2 })
  ).entries
    .slice(1)
    .map(({ attributes }) => attributes.ino);
  shard.lead({ op: 'remove-snapshot', name: 's' }, shard.volume);
  await shard.settle();
  shard.write(ino as InodeNumber, chunkExtent(0, 100, 99));
  await shard.settle();
  const chunks = [chunkId(2)];
  const request = { session: INTERNAL_SESSION, volume: 0 as VolumeNumber };
  expect(
    await view(shard.state, { ...request, view: { view: 'known-chunks', chunks } }),
  ).toMatchObject({ inUse: chunks });
  const late = {
    op: 'write-extents',
    ino: ino as InodeNumber,
    extents: [chunkExtent(0, 100, 2)],
    append: false,
    killPrivileges: false,
  } as const;
  for (const volume of [shard.volume, shard.present])
    expect(shard.lead(late, volume)).toBe('CHUNK_FREED');
});

it('counts what a rollback has brought back as files, not as snapshots', async () => {
  const shard = new Shard().raise();
  expect(shard.rollBack(0)).toBe('ok');
  const contents = await chunkContents(shard.state, shard.volume, (length) => length);
  expect(contents).toMatchObject({ files: FILES * 100, snapshots: 0 });
});
