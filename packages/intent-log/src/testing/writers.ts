/** Ways for tests to write intent logs, and to stand in for them. */
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { decode, type Intent, type IntentLogId } from '@holdfast/protocol';
import { FRAME_HEAD_BYTES, type FramePosition, frameOf } from '../frame.ts';
import type { IntentLogs } from '../intent-logs.ts';
import { type IntentSink, IntentStream } from '../stream.ts';

export { frameOf };

const STREAMS = new WeakMap<IntentLogs, Map<string, IntentSink>>();

/** Appends to a log that was begun, through a socket that stays for the next call. */
export async function appendTo(
  logs: IntentLogs,
  id: IntentLogId,
  { intent, ...position }: FramePosition & { readonly intent: Uint8Array },
): Promise<void> {
  const streams = STREAMS.getOrInsert(logs, new Map());
  const key = `${id.shard}/${id.session}/${id.epoch}`;
  const stream = streams.get(key) ?? (await streamTo(logs, id));
  streams.set(key, stream);
  await stream.append(frameOf(position, intent));
}

async function streamTo(logs: IntentLogs, id: IntentLogId): Promise<IntentSink> {
  const path = `\0holdfast-test-${randomUUID()}`;
  const server = createServer().listen(path);
  const own = connect(path);
  const [socket] = (await once(server, 'connection')) as [Socket];
  server.close();
  logs.attach(id, { socket, key: undefined });
  await once(own, 'data');
  return new IntentStream(own.unref());
}

/** A log that hands each entry to a function, and is as durable as that says. */
export function sinkOf(append: (intent: Intent) => Promise<void> | void): IntentSink {
  return {
    isOpen: true,
    append: async (frame) => append(decode(frame.subarray(FRAME_HEAD_BYTES))),
    settle: () => {},
    close: () => {},
  };
}
