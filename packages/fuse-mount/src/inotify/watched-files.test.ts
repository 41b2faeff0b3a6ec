import assert from 'node:assert/strict';
import type { Attributes, EntryName, InodeChange, InodeNumber } from '@holdfast/protocol';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { compareWithTold } from './missed-changes.ts';
import { nameEventsOf } from './name-events.ts';
import { blankAttributes } from './replayer/replayer-answers.ts';
import { keyOf, type Watch, WatchedFiles } from './watched-files.ts';

/** Directories 1 and 2 are watched, and 3 is not. */
const NAMES = [1, 2, 3].flatMap((parent) =>
  ['a', 'b', 'c'].map((name): EntryName => ({ parent: parent as InodeNumber, name })),
);
const name = fc.constantFrom(...NAMES);
const steps = fc.array(fc.tuple(fc.constantFrom('create', 'remove', 'rename', 'link'), name, name));
type Step = typeof steps extends fc.Arbitrary<(infer One)[]> ? One : never;

/** A volume that another host changes, and a watcher that knows only what events tell it. */
class World {
  readonly files = new WatchedFiles();
  readonly truth = new Map<string, Attributes>();
  readonly heard = new Map<string, InodeNumber>();
  readonly events: string[] = [];
  #lastIno = 10;

  /** Returns the changes as the shard reports them. */
  run(all: readonly Step[]): InodeChange[] {
    return all.flatMap(([what, at, to]): InodeChange[] => {
      const [inode, other] = [this.truth.get(keyOf(at)), this.truth.get(keyOf(to))];
      if (inode === undefined) {
        if (what !== 'create') return [];
        const made = blankAttributes({ ino: ++this.#lastIno as InodeNumber, kind: 'file' });
        this.truth.set(keyOf(at), made);
        return [{ ...made, what, at }];
      }
      if (what === 'remove') return this.truth.delete(keyOf(at)) ? [{ ...inode, what, at }] : [];
      if (what === 'create' || other === inode || (what === 'link' && other)) return [];
      this.truth.set(keyOf(to), inode);
      if (what === 'link') return [{ ...inode, what, at: to }];
      this.truth.delete(keyOf(at));
      const replaced = other ? [{ ...other, what: 'remove', at: to } as const] : [];
      return [...replaced, { ...inode, what, at, to }];
    });
  }

  /** The watcher reads its directories. */
  watch(): void {
    for (const [key, ino] of this.watched) this.heard.set(key, ino);
  }

  /** The mount lists them. */
  list(isNew: boolean): void {
    for (const ino of [1, 2] as InodeNumber[])
      this.files.watches.set(ino, { ino, sinceMs: 0, isNew, pendingNames: 0, entries: new Map() });
    for (const at of NAMES) this.files.told(at, this.truth.get(keyOf(at)));
  }

  listing({ ino }: Watch): Map<string, Attributes> {
    const there = NAMES.filter((at) => at.parent === ino && this.truth.has(keyOf(at)));
    return new Map(there.map((at) => [at.name, this.truth.get(keyOf(at)) as Attributes]));
  }

  announce(count: number): void {
    while (this.files.pendingNames.size > 0) {
      const names = this.files.nextNames(count);
      const changes = names.map((one) => ({
        ...one,
        before: this.files.entryAt(one),
        after: this.truth.get(keyOf(one)),
      }));
      for (const event of nameEventsOf(changes)) {
        const from = event.event === 'move' ? event.from : event.event === 'delete' && event.at;
        const to = event.event === 'move' ? event.to : event.event === 'create' && event.at;
        if (from) assert.equal(this.heard.get(keyOf(from)), event.inode.ino);
        if (from) this.heard.delete(keyOf(from));
        if (to && event.event === 'create') assert.ok(!this.heard.has(keyOf(to)));
        if (to) this.heard.set(keyOf(to), event.inode.ino);
        this.events.push(
          [event.event, from && keyOf(from), to && keyOf(to)].filter(Boolean).join(' '),
        );
      }
      for (const one of names) this.files.settle(one, this.truth.get(keyOf(one)));
    }
  }

  /** What a watcher that misses nothing knows. */
  get watched(): Map<string, InodeNumber> {
    const watched = [...this.truth].filter(([key]) => !key.startsWith('3/'));
    return new Map(watched.map(([key, { ino }]) => [key, ino]));
  }
}

describe('the events of names lead a watcher to the present, each from the state before it', () => {
  const count = fc.integer({ min: 1, max: 9 });
  const check = (act: (world: World, later: readonly Step[]) => void) =>
    fc.assert(
      fc.property(steps, steps, count, (earlier, later, atOnce) => {
        const world = new World();
        world.run([...earlier, ...earlier.map(([, at]): Step => ['create', at, at])]);
        world.watch();
        act(world, later);
        world.announce(atOnce);
        expect(world.heard).toEqual(world.watched);
      }),
      { numRuns: 500 },
    );

  it('for a watch that was known', () =>
    check((world, later) => {
      world.list(false);
      for (const change of world.run(later)) world.files.changed(change, () => true);
    }));

  it('for one that is found only after the changes', () =>
    check((world, later) => {
      const changes = world.run(later);
      world.list(true);
      for (const change of changes) world.files.changed(change, () => true);
    }));

  it('when the shard has forgotten the changes', () =>
    check((world, later) => {
      world.list(false);
      world.run(later);
      for (const watch of world.files.watches.values())
        compareWithTold(
          world.files,
          watch,
          { attributes: undefined, entries: world.listing(watch) },
          0,
        );
    }));
});

it.each([
  ['a file that replaces another', 'create 1/b; rename 1/b 1/a', ['create 1/b', 'move 1/b 1/a']],
  [
    'rotated logs',
    'rename 1/c 1/b; rename 1/a 1/c; create 1/a',
    ['move 1/c 1/b', 'move 1/a 1/c', 'create 1/a'],
  ],
  [
    'moves out and in',
    'rename 1/a 3/a; rename 3/a 2/a; rename 1/c 3/c',
    ['move 1/a 2/a', 'move 1/c'],
  ],
])('announces %s as a local disk would', (_, script, events) => {
  const parse = (text: string): Step[] =>
    text.split('; ').map((line) => {
      const [what, ...keys] = line.split(' ');
      const [at, to = at] = keys.map((key) => NAMES.find((one) => keyOf(one) === key));
      return [what, at, to] as Step;
    });
  const world = new World();
  world.run(parse('create 1/a; create 1/c'));
  world.watch();
  world.list(false);
  for (const change of world.run(parse(script))) world.files.changed(change, () => true);
  world.announce(9);
  expect(world.events).toEqual(events);
});
