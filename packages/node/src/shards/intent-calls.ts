/** The calls by which sessions write their intent logs on this peer, and leaders of shards read them. */
import type { IntentLogs } from '@holdfast/consensus';
import {
  HoldfastError,
  type IntentLogId,
  isSessionId,
  LIMITS,
  type SessionId,
  type ShardId,
} from '@holdfast/protocol';
import type { WireServer } from '@holdfast/wire';
import { shapeOf } from '@holdfast/wire/shape';
import { z } from 'zod';

const POSITION = z.int().min(1);
const LOG = {
  shard: z.int().min(1).max(65_534) as unknown as z.ZodType<ShardId>,
  session: z.custom<SessionId>(isSessionId, 'a session has an id of 16 hexadecimal digits'),
  turn: POSITION,
};
const INTENT = z.custom<Uint8Array>(
  (value) => value instanceof Uint8Array && value.length <= LIMITS.entryBytesMax,
  `an intent has at most ${LIMITS.entryBytesMax} bytes`,
);
const BEGIN = shapeOf(z.strictObject(LOG));
const APPEND = shapeOf(
  z.strictObject({ ...LOG, index: POSITION, settled: POSITION, intent: INTENT }),
);
const SETTLE = shapeOf(z.strictObject({ ...LOG, settled: POSITION }));
const TAKE = shapeOf(z.strictObject({ ...LOG, from: POSITION }));

/** Registers the calls `intents.*`. `isOver`: the session has ended, and nobody would look into its logs. */
export function serveIntents(
  server: WireServer,
  logs: IntentLogs,
  isOver: (id: IntentLogId) => boolean,
): void {
  server.handle('intents.begin', ['client', 'node'], BEGIN, async ({ header }) => {
    if (isOver(header)) throw new HoldfastError('SESSION_EXPIRED');
    await logs.begin(header);
    return { header: {} };
  });
  server.handle('intents.append', ['client', 'node'], APPEND, async ({ header }) => {
    await logs.append(header, header);
    return { header: {} };
  });
  server.handle('intents.settle', ['client', 'node'], SETTLE, async ({ header }) => {
    const { settled, ...id } = header;
    logs.settle(id, settled);
    return { header: {} };
  });
  server.handle('intents.take', ['node'], TAKE, async ({ header: { from, ...id } }) => ({
    header: await logs.take(id, from),
  }));
}
