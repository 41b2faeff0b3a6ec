import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { encode } from '@holdfast/protocol';
import { expect, it, onTestFinished, vi } from 'vitest';
import { type WireAnswer, WireConnection } from './connection.ts';
import { encodeHead, FRAME } from './frame.ts';
import { WIRE_LIMITS } from './limits.ts';

const PEER = { clusterId: 'c0ffee', role: 'client', name: 'h1', serial: '1' } as const;

function announce(id: number, bodyBytes: number): Buffer {
  const payload = encode({ method: 'write', header: {} });
  return Buffer.concat([encodeHead(FRAME.request, id, payload, { bodyBytes }), payload]);
}

it('reads on when bodies that have yet to arrive are all that it holds', async () => {
  const limit = vi.spyOn(WIRE_LIMITS, 'heldBytesMax', 'get').mockReturnValue(100 as never);
  const stream = new Duplex({ read: () => {}, write: (_bytes, _encoding, done) => done() });
  const socket = Object.assign(stream, { setNoDelay: () => {} }) as unknown as Socket;
  onTestFinished(() => {
    limit.mockRestore();
    socket.destroy();
  });
  const slow = Promise.withResolvers<WireAnswer>();
  const connection = new WireConnection({ socket, peer: PEER, serve: () => slow.promise });
  const body = Buffer.alloc(90);
  const whole = [announce(1, body.length), encodeHead(FRAME.segment, 1, body), body];
  // The second stops the reading, but the third has been read with it.
  socket.push(Buffer.concat([...whole, announce(2, 60), announce(3, 60)]));
  await new Promise(setImmediate);
  expect([connection.busy, socket.isPaused()]).toEqual([1, true]);
  slow.resolve({ header: {} });
  await new Promise(setImmediate);
  expect([connection.busy, socket.isPaused()]).toEqual([0, false]);
});
