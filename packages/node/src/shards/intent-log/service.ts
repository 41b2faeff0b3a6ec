/** The calls by which sessions write their intent logs on this peer, and leaders of shards read them. */
import type { IntentLogs } from '@holdfast/consensus';
import { parseIntent } from '@holdfast/metadata';
import {
  HoldfastError,
  type IntentLogId,
  isSessionId,
  LIMITS,
  type SessionId,
  type ShardId,
} from '@holdfast/protocol';
import type { PeerIdentity, WireServer } from '@holdfast/wire';
import { shapeOf } from '@holdfast/wire/shape';
import { z } from 'zod';

const POSITION = z.int().min(1);
const LOG = {
  shard: z.int().min(1).max(65_534) as unknown as z.ZodType<ShardId>,
  session: z.custom<SessionId>(isSessionId, 'a session has an id of 16 hexadecimal digits'),
  epoch: POSITION,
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

/** A caller's name as the owner of sessions and intent logs. It survives certificate renewal. */
export function ownerName({ role, name, serial }: PeerIdentity): string {
  return `${role}/${role === 'node' ? name : serial}`;
}

function checkOwner(owner: string | undefined, caller: PeerIdentity): void {
  if (owner !== undefined && owner !== ownerName(caller))
    throw new HoldfastError('FORBIDDEN', 'the session was opened with another certificate');
}

/**
 * Registers the calls `intents.*`. `sessionOwner` returns who opened a log's session according to
 * this peer's replica of the shard, or undefined if the session is not open there.
 */
export function serveIntents(
  server: WireServer,
  logs: IntentLogs,
  sessionOwner: (id: IntentLogId) => string | undefined,
): void {
  server.handle('intents.begin', ['client', 'node'], BEGIN, async ({ header, peer }) => {
    const owner = sessionOwner(header);
    // A replica that has not yet applied the opening refuses too. That is safe: until a mount has
    // logs, the shard commits each fsync.
    if (owner === undefined)
      throw new HoldfastError('SESSION_EXPIRED', 'this peer knows of no such open session');
    checkOwner(owner, peer);
    await logs.begin(header, owner);
    return { header: {} };
  });
  server.handle('intents.append', ['client', 'node'], APPEND, async ({ header, peer }) => {
    checkOwner(logs.ownerOf(header), peer);
    parseIntent(header.intent);
    await logs.append(header, header);
    return { header: {} };
  });
  server.handle('intents.settle', ['client', 'node'], SETTLE, async ({ header, peer }) => {
    const { settled, ...id } = header;
    checkOwner(logs.ownerOf(id), peer);
    logs.settle(id, settled);
    return { header: {} };
  });
  server.handle('intents.take', ['node'], TAKE, async ({ header: { from, ...id } }) => ({
    header: await logs.take(id, from),
  }));
}
