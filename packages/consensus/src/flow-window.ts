/**
 * Widens HTTP/2's flow control window for Raft. By default 64 KiB may be under way, so that a large entry takes many
 * round trips, each of which waits for two busy event loops.
 */
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { IncomingHttpHeaders, ServerHttp2Stream } from 'node:http2';
import type { TLSSocket } from 'node:tls';

/** Bytes. No more than a frame of entries: heartbeats wait behind them. */
export const FLOW_WINDOW_BYTES = 2 ** 20;

const NEW_STREAMS = 'http2.server.stream.start';

/** grpc-js has an option for clients only. This does the same for members that call one of `paths` here; the answer ends it. */
export function widenServerWindows(paths: readonly string[]): () => void {
  const widen = (message: unknown): void => {
    const { stream, headers } = message as {
      stream: ServerHttp2Stream;
      headers: IncomingHttpHeaders;
    };
    const { session } = stream;
    if (session === undefined || session.destroyed || !paths.includes(headers[':path'] ?? ''))
      return;
    const isWide = session.state.effectiveLocalWindowSize === FLOW_WINDOW_BYTES;
    if (isWide || !(session.socket as TLSSocket).authorized) return;
    session.settings({ initialWindowSize: FLOW_WINDOW_BYTES });
    session.setLocalWindowSize(FLOW_WINDOW_BYTES);
  };
  subscribe(NEW_STREAMS, widen);
  return () => void unsubscribe(NEW_STREAMS, widen);
}
