/** Keeps the callers of long calls waiting. */
import type { ServerResponse } from 'node:http';
import { toWireError } from '@holdfast/protocol';

/** Milliseconds between heartbeats: the command gives up after 45 s of silence. */
const HEARTBEAT_MS = 15_000;

/** Aborts when the caller has gone, or has its answer. */
export function whenGone(response: ServerResponse): AbortSignal {
  const gone = new AbortController();
  response.once('close', () => gone.abort());
  return gone.signal;
}

/** Sends "100 Continue" during `work`, which clients pass over (RFC 9110, 15.2). */
export async function longCall<T>(
  response: ServerResponse,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const timer = setInterval(() => response.writeContinue(), HEARTBEAT_MS);
  try {
    return await work(whenGone(response));
  } finally {
    clearInterval(timer);
  }
}

/** Answers with JSON lines: those that `work` sends, and at last its result, or its error in the field `error`. */
export async function callInLines(
  response: ServerResponse,
  work: (signal: AbortSignal, send: (line: unknown) => void) => Promise<unknown>,
): Promise<void> {
  response.writeHead(200, { 'content-type': 'application/x-ndjson' });
  const send = (line: unknown): void => void response.write(`${JSON.stringify(line)}\n`);
  const timer = setInterval(() => response.write('\n'), HEARTBEAT_MS);
  send(await work(whenGone(response), send).catch((error) => ({ error: toWireError(error) })));
  clearInterval(timer);
  response.end();
}
