import {
  INTERNAL_SESSION,
  type Operation,
  ROOT_INODE,
  type VolumeNumber,
} from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import { check } from '../check/check.ts';
import { chunkExtent, inlineExtent, TestShard, textOf } from '../test-shard.ts';
import { view } from '../views.ts';

const trash: Operation = { op: 'trash-volume', force: true, revision: 4 };
const untrash: Operation = { op: 'untrash-volume', name: 'v', revision: 6 };
const BY_CLUSTER = { session: INTERNAL_SESSION, answeredBelow: 0 };

/** A volume that was rolled back, with content and two snapshots. */
function used(): TestShard {
  const shard = new TestShard();
  const { ino } = shard.create('a');
  shard.write(ino, chunkExtent(0, 3_000, 1), inlineExtent(5_000, 'abc'));
  shard.internal({ op: 'create-snapshot', name: 's' });
  shard.write(ino, chunkExtent(0, 500, 2));
  shard.internal({ op: 'rollback-volume', snapshot: 's', keep: 'k' });
  shard.do({ op: 'acknowledge-rollback' });
  return shard;
}

/** All records but those of the shard as a whole, of which volume 0 is the place. */
const recordsOf = (shard: TestShard): string[] =>
  textOf(shard.state).filter((record) => !record.startsWith('000000'));

describe('a volume in the trash', () => {
  it('is out of reach for every session, and comes back as it was', async () => {
    const shard = used();
    // The revision stays with the volume. Give it one first, so that all else can be compared.
    const back: Operation = { op: 'untrash-volume', name: 'v', revision: 4 };
    for (const operation of [trash, back]) shard.internal(operation);
    const before = recordsOf(shard);
    expect(shard.internal(trash)).toEqual({ snapshots: 2 });
    for (const view of [
      { view: 'lookup', parent: ROOT_INODE, name: 'a' },
      { view: 'space' },
      { view: 'attributes', ino: ROOT_INODE, at: 1 },
    ] as const)
      expect(await shard.viewCode(view)).toBe('ENOENT');
    expect(shard.code({ op: 'unlink', parent: ROOT_INODE, name: 'a' })).toBe('ENOENT');
    expect(shard.code({ op: 'acquire-delegation', mode: 'read' })).toBe('ENOENT');
    // What the cluster began before must not change it either.
    const snapshot: Operation = { op: 'create-snapshot', name: 'late' };
    expect(shard.code(snapshot, BY_CLUSTER)).toBe('ENOENT');
    expect(await check(shard.state)).toEqual([]);
    expect(shard.internal(trash)).toEqual({ snapshots: 2 });
    for (const _ of ['once', 'again']) shard.internal(back);
    expect(await shard.names()).toEqual(['a']);
    expect(recordsOf(shard)).toEqual(before);
  });

  it('stays where it is while it has anything to lose, unless that is forced', () => {
    const shard = new TestShard();
    const gentle: Operation = { op: 'trash-volume', force: false, revision: 4 };
    shard.create('a');
    expect(shard.run(gentle, BY_CLUSTER)).toMatchObject({ code: 'ENOTEMPTY' });
    shard.internal({ op: 'create-snapshot', name: 's' });
    const message = expect.stringContaining('has 1 snapshot,');
    expect(shard.run(gentle, BY_CLUSTER)).toMatchObject({ code: 'ENOTEMPTY', message });
    expect(shard.code({ op: 'unlink', parent: ROOT_INODE, name: 'a' })).toBe('ok');
  });

  it('is not taken away again by what comes too late', () => {
    const shard = used();
    for (const operation of [trash, untrash]) shard.internal(operation);
    expect(shard.code(trash, BY_CLUSTER)).toBe('CONFLICT');
    expect(shard.code({ op: 'destroy-volume', force: true, revision: 5 }, BY_CLUSTER)).toBe(
      'CONFLICT',
    );
    shard.internal({ op: 'trash-volume', force: true, revision: 7 });
    expect(shard.code(untrash, BY_CLUSTER)).toBe('CONFLICT');
    shard.internal({ op: 'destroy-volume', force: true, revision: 8 });
  });

  it.each([
    ['holds it, and may have changes to send', true],
    ['keeps in memory what it shows', false],
  ])('waits for who %s', (_who, isWriter) => {
    const shard = new TestShard();
    shard.do({ op: 'acquire-delegation', mode: isWriter ? 'write' : 'read' });
    expect(shard.code(trash, BY_CLUSTER)).toBe('DELEGATED');
    shard.do({ op: 'return-delegation' });
    expect(shard.internal(trash)).toEqual({ snapshots: 0 });
  });

  it('still shows its clones what they share with it', async () => {
    const shard = used();
    const clone = 2 as VolumeNumber;
    const bounds = { quotaBytes: 0, quotaInodes: 0 };
    const from = { from: shard.volume, snapshot: 's' };
    shard.do({ op: 'clone-volume', name: 'c', ...from, ...bounds }, { volume: clone });
    shard.internal(trash);
    const { session, state } = shard;
    const wanted = { view: 'lookup', parent: ROOT_INODE, name: 'a' } as const;
    const found = await view(state, { session, volume: clone, view: wanted });
    expect(found.attributes.size).toBe(5_003);
    expect(shard.code({ op: 'destroy-volume', force: true }, BY_CLUSTER)).toBe('EBUSY');
  });
});

it('a volume takes what its chunks and small writes do, those that only snapshots show included', async () => {
  const shard = used();
  expect(await shard.view({ view: 'stored-bytes' })).toEqual({ bytes: 3_000 + 3 + 500 });
});
