/** Calls whose time grows with the cluster. */
import type { ServerResponse } from 'node:http';

/** Milliseconds between heartbeats: the command gives up after 45 s of silence. */
const HEARTBEAT_MS = 15_000;

/**
 * Keeps the caller waiting during `work`, with "100 Continue", which clients pass over (RFC 9110, 15.2). The signal says
 * that the caller has gone: what was ended with Ctrl-C must not take effect minutes later.
 */
export async function longCall<T>(
  response: ServerResponse,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const gone = new AbortController();
  response.once('close', () => gone.abort());
  const timer = setInterval(() => response.writeContinue(), HEARTBEAT_MS);
  try {
    return await work(gone.signal);
  } finally {
    clearInterval(timer);
  }
}
