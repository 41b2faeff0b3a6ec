import {
  type BatchStep,
  type InodeNumber,
  type Operation,
  ROOT_INODE,
  type VolumeNumber,
} from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import { inlineExtent, TestShard } from '../test-shard.ts';
import { view } from '../views.ts';
import { DelegatedVolume } from './delegated-volume.ts';

const CLONE = 2 as VolumeNumber;
const LISTING = { view: 'read-directory', ino: ROOT_INODE, after: 0, count: 100 } as const;

const unlink = (name: string): Operation => ({ op: 'unlink', parent: ROOT_INODE, name });

/** A volume that shows the snapshot 's', and what changes the tree below it. */
interface OnBase {
  readonly volume: VolumeNumber;
  readonly changeBase: () => void;
}

function cloned(shard: TestShard, change: () => void): OnBase {
  const quota = { quotaBytes: 0, quotaInodes: 0 };
  shard.do(
    { op: 'clone-volume', name: 'c', from: shard.volume, snapshot: 's', ...quota },
    { volume: CLONE },
  );
  return { volume: CLONE, changeBase: change };
}

/** The tree from before loses all that only its last snapshot has shown. */
function rolledBack(shard: TestShard, change: () => void): OnBase {
  change();
  shard.do({ op: 'rollback-volume', snapshot: 's', keep: 'before' });
  shard.do({ op: 'acknowledge-rollback' });
  return {
    volume: shard.volume,
    changeBase: () => void shard.do({ op: 'remove-snapshot', name: 'before' }),
  };
}

describe.each([
  ['a clone', cloned],
  ['a volume that was rolled back', rolledBack],
])('%s', (_, make) => {
  it.each([1, 2, 64])(
    'is held, and read right in pages of %i while its base changes',
    async (count) => {
      const shard = new TestShard();
      const { state, session } = shard;
      const file = (name: string): InodeNumber => {
        const { ino } = shard.create(name);
        shard.write(ino, inlineExtent(0, name));
        return ino;
      };
      const inos = { a: file('a'), b: file('b'), c: file('c'), d: file('d'), e: file('e') };
      shard.do({ op: 'create-snapshot', name: 's' });
      const { volume, changeBase } = make(shard, () => {
        shard.write(inos.c, inlineExtent(0, 'changed'));
        shard.do(unlink('d'));
        shard.do({ op: 'release-orphans', inos: [inos.d] });
        file('later');
      });
      shard.do(unlink('b'), { volume });
      const { delegation } = shard.do({ op: 'acquire-delegation', mode: 'write' }, { volume });
      expect(delegation).toEqual({ granted: true });
      const held = new DelegatedVolume({
        session,
        volume,
        ask: (from) => view(state, { session, volume, view: { view: 'records', from, count } }),
      });
      const step: BatchStep = { timeNs: 1n, operation: unlink('a') };
      expect(await held.execute(step, { done: () => {} })).toMatchObject({ ok: true });

      changeBase();
      await shard.reclaimAll();

      const left = ['c', 'd', 'e'] as const;
      const listed = await held.view(LISTING);
      expect(listed).toMatchObject({ entries: left.map((name) => ({ name })) });
      for (const name of left) {
        const read = await held.view({ view: 'extents', ino: inos[name], offset: 0, length: 9 });
        const bytes = new TextEncoder().encode(name);
        expect(read).toMatchObject({ extents: [{ source: { bytes } }] });
      }
      shard.do({ op: 'batch', steps: [step], nextInode: held.nextInode }, { volume });
      expect(await view(state, { session, volume, view: LISTING })).toEqual(listed);
    },
  );
});
