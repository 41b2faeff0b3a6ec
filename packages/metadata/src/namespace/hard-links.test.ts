import { INTERNAL_SESSION, type InodeNumber, type Operation } from '@holdfast/protocol';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { check } from '../check/check.ts';
import { ownDirectoriesAt, whereIs } from '../delegation/delegated-directories.ts';
import { positionOf } from '../delegation/positions.ts';
import { openSessionOf } from '../operations/sessions.ts';
import { Transaction } from '../state/transaction.ts';
import { TestShard } from '../test-shard.ts';
import { conflictingDelegations } from '../views.ts';

const ACTS = ['link', 'unlink', 'rename', 'exchange', 'move', 'hold', 'return', 'uncache'] as const;
const STEP = fc.record({
  act: fc.constantFrom(...ACTS),
  by: fc.nat(1),
  from: fc.nat(5),
  to: fc.nat(5),
  which: fc.nat(1),
});
type Step = typeof STEP extends fc.Arbitrary<infer T> ? T : never;

/** Three directories with one more in each. Two files, with a name in each of two of them. */
class Scene {
  readonly shard = new TestShard();
  readonly sessions = [this.shard.session, this.shard.open(2)];
  readonly #onlooker = this.shard.open(3);
  readonly directories = ['a', 'b', 'c'].flatMap((name) => {
    const top = this.shard.mkdir(name);
    return [top, this.shard.mkdir('sub', top)];
  });
  readonly files = [0, 1].map((which) => {
    const { ino } = this.shard.create(`${which}`, { parent: this.directories[1]! });
    this.shard.do({ op: 'link', ino, parent: this.directories[which * 2]!, name: `${which}` });
    return ino;
  });

  stateOf(ino: InodeNumber) {
    const { state, volume } = this.shard;
    const view = { view: 'attributes', ino } as const;
    const [hold] = conflictingDelegations(state, { session: this.#onlooker, volume, view });
    return {
      holder: hold?.session,
      isNoCache: positionOf(state, volume, ino)?.part !== undefined,
    };
  }

  do({ act, by, from, to, which }: Step): void {
    const { shard } = this;
    const as = { session: this.sessions[by]! };
    const [parent, newParent, name] = [this.directories[from]!, this.directories[to]!, `${which}`];
    const rename = {
      op: 'rename',
      parent,
      name,
      newParent,
      newName: '0',
      flag: 'replace',
    } as const;
    if (act === 'link') this.#change(by, { op: 'link', ino: this.files[which]!, parent, name });
    if (act === 'unlink') this.#change(by, { op: 'unlink', parent, name });
    if (act === 'rename') this.#change(by, rename);
    if (act === 'exchange') this.#change(by, { ...rename, flag: 'exchange' });
    if (act === 'move') this.#change(by, { ...rename, name: 'sub', newName: 'sub' });
    if (act === 'hold')
      shard.run({ op: 'acquire-delegation', mode: 'write', directories: [parent] }, as);
    if (act === 'return') shard.run({ op: 'return-delegation', directories: [parent] }, as);
    const part = { op: 'stop-caching', ino: parent, isTree: which === 1 } as const;
    if (act === 'uncache') shard.run(part, { session: INTERNAL_SESSION });
  }

  /** Like a mount, first returns the delegations that a change touches, unless they cover all of it. */
  #change(by: number, operation: Operation): void {
    const { shard } = this;
    const session = this.sessions[by]!;
    const transaction = new Transaction(shard.state);
    const { ordinal } = openSessionOf(transaction, session);
    const visitor = { transaction, volume: shard.volume, ordinal };
    if (whereIs(visitor, operation) === 'across')
      for (const directory of ownDirectoriesAt(visitor, operation))
        shard.do({ op: 'return-delegation', directories: [directory] }, { session });
    shard.run(operation, { session });
  }
}

describe('a file with names in several directories', () => {
  it('becomes delegated or no-cache only when caches are recalled', async () => {
    const steps = fc.array(STEP, { minLength: 30, maxLength: 30 });
    const property = fc.property(steps, async (all) => {
      const scene = new Scene();
      for (const step of all) {
        const before = scene.files.map((ino) => ({ ino, ...scene.stateOf(ino) }));
        // A directory in a no-cache subtree is granted without a recall.
        const isQuiet = scene.stateOf(scene.directories[step.from]!).isNoCache;
        scene.do(step);
        for (const { ino, holder, isNoCache } of before) {
          const now = scene.stateOf(ino);
          const mayBeDelegated = step.act === 'hold' && (isNoCache || !isQuiet);
          expect(mayBeDelegated || now.holder === undefined || now.holder === holder).toBe(true);
          expect(step.act === 'uncache' || isNoCache || !now.isNoCache).toBe(true);
        }
      }
      expect(await check(scene.shard.state)).toEqual([]);
    });
    await fc.assert(property, { numRuns: 300, plugins: [fc.unbiased()] });
  });

  it('stays cached when all of them are no-cache, in listings too', async () => {
    const scene = new Scene();
    for (const from of [1, 2]) scene.do({ act: 'uncache', by: 0, from, to: 0, which: 0 });
    const ino = scene.directories[1]!;
    const { entries } = await scene.shard.view({ view: 'read-directory', ino, after: 0, count: 9 });
    expect(entries.map(({ attributes }) => attributes.isNoCache)).toEqual([undefined, undefined]);
  });

  it('ends no no-cache subtree by being delivered into it', () => {
    const scene = new Scene();
    scene.do({ act: 'uncache', by: 0, from: 2, to: 0, which: 0 });
    scene.do({ act: 'unlink', by: 0, from: 1, to: 0, which: 1 });
    expect(scene.stateOf(scene.directories[2]!).isNoCache).toBe(true);
    expect(scene.stateOf(scene.files[1]!).isNoCache).toBe(false);
  });

  it('is not delegated although all of them are, until it has one name left and is renamed', () => {
    const scene = new Scene();
    const holder = () => scene.stateOf(scene.files[0]!).holder;
    const hold = () => scene.do({ act: 'hold', by: 0, from: 0, to: 0, which: 0 });
    hold();
    expect(holder()).toBeUndefined();
    scene.do({ act: 'unlink', by: 0, from: 0, to: 0, which: 0 });
    hold();
    expect(holder()).toBeUndefined();
    scene.do({ act: 'rename', by: 0, from: 1, to: 0, which: 0 });
    hold();
    expect(holder()).toBe(scene.sessions[0]);
  });
});
