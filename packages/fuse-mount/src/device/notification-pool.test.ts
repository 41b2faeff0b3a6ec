import type { NodeReference } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import { encodeInvalidateEntry, encodeInvalidateInode } from '../kernel/notify.ts';
import { NOTIFICATIONS_MAX, NotificationPool } from './notification-pool.ts';

const NODE = { volume: 1, ino: 2 } as NodeReference;

it('drops an inode while the kernel holds up names, and lets only so many of these wait there', async () => {
  const [name, inode] = [encodeInvalidateEntry(NODE, 'a'), encodeInvalidateInode(NODE, 0)];
  const unlocked = Promise.withResolvers<void>();
  const written: Buffer[] = [];
  const pool = new NotificationPool(async (message) => {
    written.push(message);
    if (message === name) await unlocked.promise;
  });
  const names = Array.from({ length: 5 }, () => pool.send(name));
  void pool.send(inode);
  expect(written).toEqual([...Array.from({ length: NOTIFICATIONS_MAX }, () => name), inode]);
  unlocked.resolve();
  await Promise.all(names);
  // The three that waited went as one.
  expect(written).toHaveLength(4);
});

it('does not let a notification that has begun stand in for a later one', async () => {
  const ends: (() => void)[] = [];
  const pool = new NotificationPool(() => new Promise((resolve) => ends.push(resolve)));
  const send = (name: string) => pool.send(encodeInvalidateEntry(NODE, name));
  const [first, , third] = ['a', 'b', 'c'].map(send);
  ends[0]?.();
  await first;
  void send('c');
  expect(ends).toHaveLength(3);
  ends[2]?.();
  await third;
  expect(ends).toHaveLength(4);
});
