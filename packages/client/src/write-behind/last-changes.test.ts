import type { InodeNumber } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import { LastChanges } from './last-changes.ts';

const [DIRECTORY, FILE] = [2, 3] as [InodeNumber, InodeNumber];

function change(changes: LastChanges, times: number): void {
  for (let i = 0; i < times; i++) changes.add({ op: 'set-attributes', ino: FILE, mode: 0o600 });
}

it('wishes for a file only when it is changed again and again', () => {
  const changes = new LastChanges();
  change(changes, 7);
  expect(changes.takeWish()).toEqual({ around: FILE });
  expect(changes.takeWish()).toBeUndefined();
  change(changes, 1);
  expect(changes.takeWish()).toEqual({ around: FILE, orFile: true });
  changes.add({ op: 'unlink', parent: DIRECTORY, name: 'other' });
  change(changes, 7);
  expect(changes.takeWish()).toEqual({ around: FILE });
});
