import {
  type BatchStep,
  type CommandResult,
  type InodeNumber,
  type KnownRecords,
  type Operation,
  ROOT_INODE,
  type View,
  type ViewAnswers,
} from '@holdfast/protocol';
import { beforeEach, describe, expect, it, vi } from 'vitest';
import { freedChunks } from '../gc/background.ts';
import { chunkExtent, inlineExtent, TestShard } from '../test-shard.ts';
import { DelegatedVolume } from './delegated-volume.ts';
import { KnownState } from './known-state.ts';

const MiB = 2 ** 20;

describe('a volume under a write delegation', () => {
  let shard: TestShard;
  let held: DelegatedVolume;
  let steps: BatchStep[];
  /** Records that are returned at once. */
  let count: number;

  beforeEach(() => {
    shard = new TestShard();
    steps = [];
    count = 1;
    const { session, volume } = shard;
    const ask = (from: Uint8Array): Promise<KnownRecords> =>
      shard.view({ view: 'records', from, count });
    held = new DelegatedVolume({ session, volume, ask });
  });

  const hold = (): void => {
    shard.do({ op: 'acquire-delegation', mode: 'write' });
  };

  async function execute(operation: Operation): Promise<CommandResult | 'outside' | undefined> {
    const step = { timeNs: 1n, operation };
    return held.execute(step, { done: () => void steps.push(step) });
  }

  function send(): void {
    shard.do({ op: 'batch', steps: steps.splice(0), nextInode: held.nextInode });
  }

  /** Queries as the mount does: the shard answers what the holder cannot. */
  async function look<V extends View>(wanted: V): Promise<ViewAnswers[V['view']]> {
    const answer = await held.view(wanted);
    if (answer !== undefined && typeof answer !== 'string') return answer;
    if (steps.length > 0) send();
    held.forget();
    return shard.view(wanted);
  }

  const extents = async (ino: InodeNumber): Promise<unknown> =>
    (await look({ view: 'extents', ino, offset: 0, length: 4 * MiB })).extents;

  const write = (ino: InodeNumber, ...written: ReturnType<typeof chunkExtent>[]): Operation => ({
    op: 'write-extents',
    ino,
    extents: written,
    append: false,
    killPrivileges: false,
  });

  it('keeps to its memory limit when it is only read', async () => {
    const files = Array.from({ length: 50 }, (_, at) => shard.create(`f${at}`).ino);
    const ask = (from: Uint8Array) => shard.view({ view: 'records', from, count });
    held = new DelegatedVolume({
      session: shard.session,
      volume: shard.volume,
      ask,
      bytesMax: 3_000,
    });
    hold();
    const fills: boolean[] = [];
    for (const ino of files) {
      expect(await look({ view: 'attributes', ino })).toMatchObject({ attributes: { ino } });
      fills.push(held.isFull);
    }
    expect(fills).toContain(true);
    expect(fills.join()).not.toContain('true,true');
  });

  it('shows a file whose inline bytes were moved into a chunk meanwhile', async () => {
    const { ino } = shard.create('small');
    shard.write(ino, inlineExtent(0, 'bytes'));
    const { ino: other } = shard.create('other');
    shard.write(other, chunkExtent(0, 10, 1));
    hold();
    await extents(other); // now it knows all chunks that there are
    const moved = [chunkExtent(0, 5, 2)];
    shard.internal({ op: 'move-inline', ino, contentVersion: 1, extents: moved });
    expect(await extents(ino)).toMatchObject([{ length: 5, source: moved[0]?.source }]);
  });

  it('lists a directory in one pass, though it has to ask for each file', async () => {
    for (let file = 0; file < 50; file++) shard.create(`f${file}`);
    hold();
    const wanted = { view: 'read-directory', ino: ROOT_INODE, after: 0, count: 100 } as const;
    using scan = vi.spyOn(KnownState.prototype, 'scan');
    expect(await held.view(wanted)).toEqual(await shard.view(wanted));
    expect(scan).toHaveBeenCalledTimes(1);
  });

  it('asks once for the records of neighbouring files that are wanted at the same time', async () => {
    const inos = Array.from({ length: 50 }, (_, file) => shard.create(`f${file}`).ino);
    for (const ino of inos) shard.write(ino, inlineExtent(0, 'bytes'));
    hold();
    count = 64;
    await look({ view: 'attributes', ino: ROOT_INODE });
    using asked = vi.spyOn(shard, 'view');
    for (const found of await Promise.all(inos.map(extents)))
      expect(found).toMatchObject([{ length: 5 }]);
    // For regions, and for inline bytes.
    expect(asked).toHaveBeenCalledTimes(2);
  });

  it('sends steps that show a chunk again which nothing showed in between', async () => {
    const [{ ino }, { ino: other }] = [shard.create('first'), shard.create('other')];
    hold();
    await execute({ op: 'set-attributes', ino: other, mode: 0o600 });
    const operations: Operation[] = [
      write(ino, chunkExtent(0, 10, 1)),
      { op: 'set-attributes', ino, size: 0 },
      write(other, chunkExtent(0, 10, 1)),
    ];
    steps.push(...operations.map((operation) => ({ timeNs: 1n, operation })));
    send();
    expect(await shard.view({ view: 'extents', ino: other, offset: 0, length: 10 })).toMatchObject({
      extents: [{ length: 10, source: { kind: 'chunk' } }],
    });
    steps.push({ timeNs: 1n, operation: { op: 'set-attributes', ino: other, size: 0 } });
    send();
    expect(await freedChunks(shard.state, 0, 9)).toHaveLength(1);
  });

  it('overwrites bytes that were moved into a chunk meanwhile', async () => {
    const { ino } = shard.create('small');
    shard.write(ino, inlineExtent(0, 'bytes'));
    hold();
    await look({ view: 'attributes', ino });
    shard.internal({ op: 'move-inline', ino, contentVersion: 1, extents: [chunkExtent(0, 5, 2)] });
    expect(await execute(write(ino, inlineExtent(1, 'YTE')))).toMatchObject({ ok: true });
    const shown = [{ length: 1 }, { source: { kind: 'inline' } }, { source: { chunkOffset: 4 } }];
    expect(await extents(ino)).toMatchObject(shown);
    send();
    held.forget();
    expect(await extents(ino)).toMatchObject(shown);
  });

  it('comes to the same numbers as the shard when a file is cut to its own size after a move', async () => {
    const { ino } = shard.create('moved');
    const offset = 10 * MiB;
    shard.write(ino, inlineExtent(offset, 'bytes'));
    for (const mode of ['allocate', 'punch'] as const)
      shard.do({ op: 'fallocate', ino, mode, keepSize: true, offset: 70 * MiB, length: 1 });
    hold();
    const { contentVersion } = await shard.view({ view: 'extents', ino, offset, length: 5 });
    await look({ view: 'attributes', ino });
    shard.internal({
      op: 'move-inline',
      ino,
      contentVersion,
      extents: [chunkExtent(offset, 5, 2)],
    });
    for (const size of [offset + 5, 0]) await execute({ op: 'set-attributes', ino, size });
    const { nextInode } = held;
    send();
    expect(shard.create('next').ino).toBe(nextInode);
  });

  it.each([
    ['allocate', 'punch'],
    ['punch', 'allocate'],
  ] as const)(
    'takes no number to empty a file that was cut to its own size, after %s and %s',
    (...modes) => {
      const { ino } = shard.create('cut');
      shard.write(ino, inlineExtent(10 * MiB, 'x'));
      for (const mode of modes)
        shard.do({ op: 'fallocate', ino, mode, keepSize: true, offset: 70 * MiB, length: 1 });
      for (const size of [10 * MiB + 1, 0]) shard.do({ op: 'set-attributes', ino, size });
      expect(shard.create('next').ino).toBe(ino + 1);
    },
  );

  it('leaves to the shard what is done to a removed file that only others have open', async () => {
    const other = shard.open(2);
    const { ino } = shard.create('removed');
    shard.do({ op: 'unlink', parent: ROOT_INODE, name: 'removed' });
    hold();
    const change = { op: 'set-attributes', ino, mode: 0o600 } as const;
    expect(await execute(change)).toMatchObject({ ok: true });
    expect(await execute({ op: 'release-orphans', inos: [ino] })).toMatchObject({ ok: true });
    expect(await execute(change)).toBeUndefined();
    send();
    shard.do({ op: 'release-orphans', inos: [ino] }, { session: other });
  });

  /** Two files, the second without what was at 1 MiB, which the shard has not deleted yet. */
  function cutOff(): readonly [InodeNumber, InodeNumber] {
    const { ino: first } = shard.create('first');
    shard.write(first, chunkExtent(0, 10, 1));
    const { ino } = shard.create('cut');
    shard.write(ino, chunkExtent(0, 10, 2), chunkExtent(MiB, 10, 3), chunkExtent(99 * MiB, 10, 4));
    shard.do({ op: 'set-attributes', ino, size: 10 });
    shard.write(ino, inlineExtent(100 * MiB, 'end'));
    return [first, ino];
  }

  /** The holder knows what a file shows and the next ones, but of these not the inodes. */
  async function knowRegions(ino: InodeNumber): Promise<void> {
    await look({ view: 'attributes', ino });
    count = 100;
    await extents(ino);
  }

  it('never shows again what was cut off, whenever the shard deletes it', async () => {
    const [first, ino] = cutOff();
    hold();
    await knowRegions(first);
    await shard.reclaimAll();
    expect(await extents(ino)).toMatchObject([{ length: 10 }, { source: { kind: 'zero' } }]);
  });

  it('leaves to the shard what would be done beside bytes that were deleted meanwhile', async () => {
    const [first, ino] = cutOff();
    hold();
    await knowRegions(first);
    await shard.reclaimAll();
    expect(await execute(write(ino, inlineExtent(MiB + 5, 'new')))).toBeUndefined();
  });
});
