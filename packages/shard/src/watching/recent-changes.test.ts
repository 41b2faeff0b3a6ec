import type { InodeChange, InodeNumber, SessionId, VolumeNumber } from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import { RecentChanges } from './recent-changes.ts';

const [A, B] = ['a', 'b'] as SessionId[] as [SessionId, SessionId];
const [V, W] = [1, 2] as VolumeNumber[] as [VolumeNumber, VolumeNumber];

const change = (ino: number, what: 'write' | 'attributes' = 'attributes'): InodeChange => ({
  what,
  ino: ino as InodeNumber,
  kind: 'file',
});

function ring(capacity = 4) {
  const clock = { nowMs: 0 };
  const recent = new RecentChanges(0, () => clock.nowMs, capacity);
  const read = (asker: SessionId, from: { after?: number; withinMs?: number }, volume = V) => {
    const answer = recent.read(volume, asker, { view: 'changes', ...from });
    const isLost = answer.forgotten.position > (from.after ?? Infinity);
    return { ...answer, isLost, inos: answer.changes.map((one) => one.change.ino) };
  };
  return { recent, clock, read, start: recent.position };
}

describe('recent changes', () => {
  it("are those of the volume's other sessions, from a position or a time on", () => {
    const { recent, clock, read, start } = ring();
    recent.add(1, V, A, change(2));
    clock.nowMs = 100;
    recent.add(2, V, B, change(3));
    recent.add(2, W, A, change(4));
    recent.add(3, V, A, change(5));
    const all = read(B, { after: start });
    expect(all).toMatchObject({ inos: [2, 5], isLost: false });
    expect(read(B, { withinMs: 50 }).inos).toEqual([5]);
    expect(read(B, { after: all.position }).inos).toEqual([]);
  });

  it('take one place for many writes to a file, and report it again after each', () => {
    const { recent, read, start } = ring();
    for (let index = 1; index < 100; index++) recent.add(index, V, A, change(2, 'write'));
    const first = read(B, { after: start });
    expect(first).toMatchObject({ inos: [2], isLost: false });
    recent.add(100, V, A, change(2, 'write'));
    expect(read(B, { after: first.position }).inos).toEqual([2]);
  });

  it('are lost only to those who would have got them', () => {
    const { recent, read, start } = ring();
    for (let index = 1; index < 10; index++) recent.add(index, V, A, change(index));
    expect(read(B, { after: start }).isLost).toBe(true);
    expect(read(A, { after: start }).isLost).toBe(false);
    expect(read(B, { after: start }, W).isLost).toBe(false);
    for (let index = 10; index < 20; index++) recent.add(index, V, B, change(index));
    expect(read(B, { after: start }).isLost).toBe(true);
  });

  it('are lost to all after a rollback or a state transfer', () => {
    const { recent, read, start } = ring();
    recent.rolledBack(1, V);
    const { position, ...after } = read(A, { after: start });
    expect(after).toMatchObject({ isLost: true, forgotten: { isRollback: true } });
    expect(read(A, { after: position }).isLost).toBe(false);
    recent.restart(7);
    expect(read(A, { after: position }).isLost).toBe(true);
  });

  it('come in pages, which go on at another replica that has started later', () => {
    const [old, young] = [ring(5_000), ring(5_000)];
    old.recent.add(1, V, A, change(1));
    young.recent.restart(1);
    for (const { recent } of [old, young])
      for (let ino = 2; ino <= 2_000; ino++) recent.add(2, V, A, change(ino));
    const first = old.read(B, { after: old.start });
    const second = young.read(B, { after: first.position });
    expect([first.end, second.end, second.isLost]).toEqual([false, true, false]);
    expect([...first.inos, ...second.inos]).toEqual(Array.from({ length: 2_000 }, (_, i) => i + 1));
  });
});
