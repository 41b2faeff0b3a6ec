import { setImmediate as nextTurn } from 'node:timers/promises';
import {
  type NodeAnswer,
  type NodeReference,
  SNAPSHOT_NUMBERS_FROM,
  type VolumeNumber,
} from '@holdfast/protocol';
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { OpenHandles } from '../inodes/handles.ts';
import { VALID_MS_MAX } from '../kernel/encode.ts';
import { encodeInvalidateEntry, encodeInvalidateInode, encodePrune } from '../kernel/notify.ts';
import { Invalidator, TICKS_MS } from './invalidate.ts';

const node = (ino: number, volume = 1) => ({ volume, ino }) as unknown as NodeReference;
const answer = (ino: number, validMs: number): NodeAnswer => ({
  node: node(ino),
  attributes: {} as never,
  validMs,
});
const asked = (ino: number, volume = 1) => ({ node: node(ino, volume), pid: 7 });
const volume = { what: 'volume', volume: 1 as never } as const;

describe('Invalidator', () => {
  let sent: string[];
  let handles: OpenHandles;
  let nowMs: number;
  let isCached: boolean;
  /** A notice that the kernel holds up for ever. */
  let stuck: Buffer | undefined;
  /** What happens while the kernel takes a notice. */
  let meanwhile: (message: Buffer) => void;
  let backoffMs: number;
  const make = (isRestart = false, runnableTicksOf = (): number | undefined => undefined) =>
    new Invalidator({
      channel: {
        notify: async (message) => {
          sent.push(message.toString('hex'));
          meanwhile(message);
          if (stuck?.equals(message) === true) await new Promise(() => {});
        },
        async notifyAll(messages) {
          for (const message of messages) await this.notify(message);
        },
        notifyNow: (message) => sent.push(`now ${message.toString('hex')}`) > 0,
      },
      isCached: () => isCached,
      handles,
      isRestart,
      backoffMs,
      runnableTicksOf,
      nowMs: () => nowMs,
    });
  const hex = (messages: readonly Buffer[]) => messages.map((message) => message.toString('hex'));

  beforeEach(() => {
    backoffMs = 0;
    sent = [];
    handles = new OpenHandles();
    nowMs = 1000;
    isCached = true;
    stuck = undefined;
    meanwhile = () => {};
  });

  it('prunes an orphan only when the thread that has found it has woken up', async () => {
    let ticks: number | undefined = 0;
    const invalidator = make(false, () => ticks);
    const pruning = invalidator.invalidate({ what: 'orphans', nodes: [node(2)] });
    invalidator.nameAnswered(asked(1), 'f', answer(2, 0));
    await invalidator.invalidate({ what: 'orphans', nodes: [node(3)] });
    expect(sent).toEqual(hex([encodePrune([node(3)])]));
    ticks = undefined;
    await pruning;
    expect(sent.slice(1)).toEqual(hex([encodePrune([node(2)])]));
  });

  it('waits for names in a directory that is being changed until all have run out, counted from when they were taken in', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    onTestFinished(() => void vi.useRealTimers());
    const awake = Promise.withResolvers<void>();
    let ticks: number | undefined = 0;
    const invalidator = make(false, () => {
      if (ticks === undefined) awake.resolve();
      return ticks;
    });
    stuck = encodeInvalidateEntry(node(1), 'short');
    invalidator.absenceAnswered(asked(1), 'long', 700);
    nowMs += VALID_MS_MAX + 1;
    invalidator.nameAnswered(asked(1), 'short', answer(2, 200));
    const done = vi.fn<() => void>();
    void invalidator.invalidate(volume).then(done);
    await vi.advanceTimersByTimeAsync(5_000);
    ticks = undefined;
    await awake.promise;
    await vi.advanceTimersByTimeAsync(700 + TICKS_MS - 1);
    expect(done).not.toHaveBeenCalled();
    await vi.advanceTimersByTimeAsync(1);
    expect(done).toHaveBeenCalled();
  });

  it('expires names that were absent, and lets the kernel keep a bounded number of them', async () => {
    const invalidator = make();
    let kept = 0;
    while (kept < 100_000 && invalidator.absenceAnswered(asked(1), `name ${kept}`, 1000)) kept += 1;
    expect(kept).toBe(16_384);
    await invalidator.invalidate(volume);
    expect(sent).toHaveLength(kept);
    expect(sent[0]).toBe(encodeInvalidateEntry(node(1), 'name 0').toString('hex'));
  });

  it('drops one inode or one name', async () => {
    const invalidator = make();
    await invalidator.invalidate({ what: 'inode', node: node(5) });
    await invalidator.invalidate({ what: 'entry', parent: node(1), name: 'n' });
    expect(sent).toEqual(
      hex([encodeInvalidateInode(node(5), 0), encodeInvalidateEntry(node(1), 'n')]),
    );
  });

  it('drops the names between which an entry moved', async () => {
    const invalidator = make();
    invalidator.namesMoving({ parent: node(1), name: 'f' }, { parent: node(2), name: 'g' });
    await invalidator.invalidate(volume);
    expect(sent).toEqual(
      hex([encodeInvalidateEntry(node(1), 'f'), encodeInvalidateEntry(node(2), 'g')]),
    );
  });

  it.each([
    ['attributes', encodeInvalidateInode(node(5), 0)],
    ['names', encodeInvalidateEntry(node(1), 'a')],
  ])('follows an entry that moves while %s are being dropped', async (_, notice) => {
    const invalidator = make();
    invalidator.nameAnswered(asked(1), 'a', answer(5, 1000));
    meanwhile = (message) => {
      if (!message.equals(notice)) return;
      meanwhile = () => {};
      invalidator.namesMoving({ parent: node(1), name: 'a' }, { parent: node(1), name: 'b' });
      invalidator.namesMoving({ parent: node(1), name: 'b' }, { parent: node(2), name: 'c' });
    };
    await invalidator.invalidate(volume);
    expect(sent).toContain(encodeInvalidateEntry(node(2), 'c').toString('hex'));
  });

  it('does not follow an entry that the kernel has asked for again', async () => {
    const invalidator = make();
    invalidator.nameAnswered(asked(1), 'a', answer(5, 1000));
    meanwhile = (message) => {
      if (!message.equals(encodeInvalidateEntry(node(1), 'a'))) return;
      meanwhile = () => {};
      invalidator.nameAnswered(asked(1), 'a', answer(5, 0));
      invalidator.namesMoving({ parent: node(1), name: 'a' }, { parent: node(1), name: 'b' });
    };
    await invalidator.invalidate(volume);
    expect(sent).toEqual(
      hex([encodeInvalidateInode(node(5), 0), encodeInvalidateEntry(node(1), 'a')]),
    );
  });

  it('drops a name only when its caller has taken it in', async () => {
    const waiting = [40, 40];
    const invalidator = make(false, () => {
      sent.push('look');
      return waiting.pop();
    });
    const [inode, name] = hex([
      encodeInvalidateInode(node(5), 0),
      encodeInvalidateEntry(node(1), 'a'),
    ]);
    invalidator.nameAnswered(asked(1), 'a', answer(5, 1000));
    void invalidator.invalidate(volume);
    await invalidator.invalidate(volume);
    expect(sent).toEqual([inode, 'look', 'look', 'look', name]);
  });

  it('drops the name of a volume, and one in its root that is the same', async () => {
    const invalidator = make();
    invalidator.nameAnswered(asked(1, 0), 'v', answer(1, 1000));
    invalidator.nameAnswered(asked(1), 'v', answer(5, 1000));
    await invalidator.invalidate(volume);
    const names = [encodeInvalidateEntry(node(1, 0), 'v'), encodeInvalidateEntry(node(1), 'v')];
    expect(sent).toEqual(expect.arrayContaining(hex(names)));
  });

  it('drops of a volume what was answered with a time and what is open', async () => {
    const invalidator = make();
    invalidator.nameAnswered(asked(1), 'a', answer(5, 1000));
    invalidator.attributesAnswered(answer(6, 0));
    invalidator.nameAnswered(asked(1), 'b', answer(7, 0));
    handles.opened(2, { node: node(8), write: true, isPaged: false, age: 0 });
    handles.opened(4, { node: node(9, 2), write: true, isPaged: false, age: 0 });
    await invalidator.invalidate(volume);
    expect(sent).toEqual(
      hex([
        encodeInvalidateInode(node(8), 0),
        encodeInvalidateInode(node(5), 0),
        encodeInvalidateEntry(node(1), 'a'),
      ]),
    );
    sent = [];
    await invalidator.invalidate(volume);
    expect(sent).toEqual(hex([encodeInvalidateInode(node(8), 0)]));
  });

  it('passes over what is in snapshots, for it never changes', async () => {
    const invalidator = make();
    const snapshot = SNAPSHOT_NUMBERS_FROM as VolumeNumber;
    const inside = { ...answer(5, 1000), node: node(5, snapshot) };
    invalidator.attributesAnswered(inside);
    invalidator.nameAnswered(asked(1, snapshot), 'a', inside);
    await invalidator.invalidate({ what: 'volume', volume: snapshot });
    expect(sent).toEqual([]);
  });

  it('keeps in mind of which inodes the kernel has ACLs, for these end by no time', async () => {
    const invalidator = make();
    invalidator.attributesAnswered(answer(6, VALID_MS_MAX));
    for (const ino of [5, 6, 5]) await invalidator.askingAcl(node(ino), async () => 'acl');
    await invalidator.askingAcl(node(7, 2), async () => 'acl');
    expect(sent).toEqual([]);
    await invalidator.invalidate(volume);
    const dropped = [encodeInvalidateInode(node(6), 0), encodeInvalidateInode(node(5), -1)];
    expect(sent).toEqual(hex(dropped));
    await invalidator.invalidate(volume);
    expect(sent).toHaveLength(2);
  });

  it('has the kernel keep no ACL that may not be cached, or was not all the while', async () => {
    const invalidator = make();
    const told = [`now ${hex([encodeInvalidateInode(node(5), -1)]).join('')}`];
    isCached = false;
    await invalidator.askingAcl(node(5), async () => 'acl');
    expect(sent).toEqual(told);
    const acquired = invalidator.askingAcl(node(5), async () => {
      isCached = true;
    });
    await acquired;
    expect(sent).toEqual([...told, ...told]);
    const lost = invalidator.askingAcl(node(5), async () => {
      isCached = false;
      throw new Error('ENODATA');
    });
    await expect(lost).rejects.toThrow('ENODATA');
    expect(sent).toEqual([...told, ...told, ...told]);
    await invalidator.invalidate(volume);
    expect(sent).toHaveLength(3);
  });

  it('drops an ACL that is recalled while it is asked for', async () => {
    const invalidator = make();
    await invalidator.askingAcl(node(5), async () => invalidator.invalidate(volume));
    expect(sent).toEqual(hex([encodeInvalidateInode(node(5), -1)]));
  });

  it('remembers an answer as long as it may be valid, and no longer than twice that', async () => {
    const invalidator = make();
    invalidator.attributesAnswered(answer(5, VALID_MS_MAX));
    nowMs += VALID_MS_MAX + 1;
    invalidator.attributesAnswered(answer(6, VALID_MS_MAX));
    nowMs += VALID_MS_MAX + 1;
    invalidator.attributesAnswered(answer(7, VALID_MS_MAX));
    await invalidator.invalidate(volume);
    expect(sent).toEqual(hex([6, 7].map((ino) => encodeInvalidateInode(node(ino), 0))));
  });

  it.each([0, 5_000])(
    'waits out what an earlier daemon may have answered, less a backoff of %i ms',
    async (ms) => {
      backoffMs = ms;
      const invalidator = make(true);
      nowMs += VALID_MS_MAX - backoffMs - 20;
      const started = performance.now();
      await invalidator.invalidate(volume);
      expect(performance.now() - started).toBeGreaterThanOrEqual(19);
      nowMs += 20;
      // Nothing is left to wait for, so it is done before any timer fires.
      const done = invalidator.invalidate(volume).then(() => 'done');
      expect(await Promise.race([done, nextTurn('waits')])).toBe('done');
    },
  );
});
