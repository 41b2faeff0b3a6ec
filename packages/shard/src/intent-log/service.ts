/** The calls by which sessions open their intent logs on this peer, and leaders of shards read them. */
import type { IntentLogs } from '@holdfast/intent-log';
import {
  HoldfastError,
  type IntentLogId,
  isSessionId,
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
const OPEN = shapeOf(z.strictObject(LOG));
const TAKE = shapeOf(z.strictObject({ ...LOG, from: POSITION }));

/** A caller's name as the owner of sessions and intent logs. It survives certificate renewal. */
export function ownerName({ role, name, serial }: PeerIdentity): string {
  return `${role}/${role === 'node' ? name : serial}`;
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
  server.handle('intents.open', ['client', 'node'], OPEN, async ({ header, peer, connection }) => {
    const owner = sessionOwner(header);
    // A replica that has not yet applied the opening refuses too. That is safe: until a mount has
    // logs, the shard commits each fsync.
    if (owner === undefined)
      throw new HoldfastError('SESSION_EXPIRED', 'this peer knows of no such open session');
    if (owner !== ownerName(peer))
      throw new HoldfastError('FORBIDDEN', 'the session was opened with another certificate');
    await logs.begin(header, owner);
    return { header: server.invite(connection, (socket) => logs.attach(header, socket)) };
  });
  server.handle('intents.take', ['node'], TAKE, async ({ header: { from, ...id } }) => ({
    header: await logs.take(id, from),
  }));
}
