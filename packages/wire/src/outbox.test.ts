import type { Socket } from 'node:net';
import { Writable } from 'node:stream';
import { expect, it } from 'vitest';
import { FRAME } from './frame.ts';
import { WIRE_LIMITS } from './limits.ts';
import { Outbox } from './outbox.ts';

const MiB = 2 ** 20;

/** Sends bodies of these sizes into a socket that is full. Resolves with the MiB that had left when each was handed over. */
function handedOverAt(sizes: readonly number[]): Promise<number[]> {
  let leftBytes = 0;
  const socket = new Writable({
    write: (bytes: Buffer, _encoding, done) => {
      leftBytes += bytes.length;
      setImmediate(done);
    },
  });
  socket.write(Buffer.alloc(WIRE_LIMITS.unsentBytesMax));
  const outbox = new Outbox(socket as Socket);
  return Promise.all(
    sizes.map(async (size, id) => {
      await outbox.send(FRAME.request, id, Buffer.alloc(0), [Buffer.alloc(size)]);
      return Math.round(leftBytes / MiB);
    }),
  );
}

it('sends bodies of one size one after the other', async () => {
  expect(await handedOverAt([4 * MiB, 4 * MiB, 4 * MiB])).toEqual([4, 8, 12]);
});

it('lets a small body pass large ones', async () => {
  expect((await handedOverAt([4 * MiB, 4 * MiB, 100])).at(-1)).toBe(2);
});

it('gives the oldest body half of the link, however many small ones wait', async () => {
  const small = Array.from({ length: 200 }, () => WIRE_LIMITS.segmentBytes);
  expect((await handedOverAt([4 * MiB, ...small]))[0]).toBe(8);
});
