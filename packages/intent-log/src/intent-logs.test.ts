import { randomBytes } from 'node:crypto';
import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { IntentLogId, PeerNumber, SessionId, ShardId } from '@holdfast/protocol';
import { type Invitation, localSocketOf, WireClient, WireServer } from '@holdfast/wire';
import { TestAuthority } from '@holdfast/wire/testing';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { frameOf } from './frame.ts';
import { IntentLogs } from './intent-logs.ts';
import { readStoppedIntents } from './stopped.ts';
import { openIntentLog } from './stream.ts';

const PEER = { clusterId: 'c0ffee', number: 1 as PeerNumber };
const ID: IntentLogId = { shard: 3 as ShardId, session: '00112233445566aa' as SessionId, epoch: 7 };

/** A peer with its real thread and files, and a mount that reaches it by TLS or by its unix socket. */
async function begin(way: string) {
  const root = mkdtempSync('/var/tmp/holdfast-intents-');
  const options = { directory: join(root, 'intents'), reserveBytes: 0 };
  const logs = await IntentLogs.open(options);
  const authority = new TestAuthority(PEER.clusterId);
  const tls = authority.issue('node', '1');
  const isRevoked = vi.fn<() => boolean>(() => false);
  const server = new WireServer({ ...PEER, tls, host: '127.0.0.1', port: 0, isRevoked });
  const anyId = (header: unknown) => header as IntentLogId;
  server.handle('intents.open', ['node'], anyId, async ({ header, connection }) => {
    await logs.begin(header, 'node/1');
    return { header: server.invite(connection, (socket) => logs.attach(header, socket)) };
  });
  const address = `127.0.0.1:${(await server.listen()).port}`;
  const local = way === 'TLS' ? undefined : localSocketOf(root, PEER);
  if (local !== undefined) await server.listenLocally(local);
  const client = new WireClient({ ...PEER, tls, address, local, connectTimeoutMs: 60_000 });
  onTestFinished(async () => {
    await client.close();
    await server.close();
    await logs.close();
    authority.close();
    rmSync(root, { recursive: true });
  });
  await logs.begin(ID, 'node/1'); // starts the thread, which a mount would not wait for on a busy machine
  return { logs, options, server, client, isRevoked };
}

describe.each(['TLS', 'a unix socket'])('a log that is written through %s', (way) => {
  it('has its entries of any size, also for the next process and when the peer is stopped', async () => {
    const { logs, options, client } = await begin(way);
    const log = await openIntentLog(client, ID);
    const intents = [1, 4_200, 70_000, 1_000_000].map((bytes) => randomBytes(bytes));
    await Promise.all(
      intents.map((one, at) => log.append(frameOf({ index: at + 1, settled: 1 }, one))),
    );
    await logs.close();
    const next = await IntentLogs.open(options);
    onTestFinished(() => next.close());
    expect(next.sessions).toEqual([[ID.shard, ID.session]]);
    for (const kept of [next, readStoppedIntents(options.directory)]) {
      const taken = await kept.take(ID, 1);
      expect(taken.map(({ intent }, at) => intents[at]?.equals(intent))).toEqual(
        Array(4).fill(true),
      );
    }
  });

  it.each(['a leader reads it', 'its certificate is revoked'])('ends when %s', async (what) => {
    const { logs, server, client, isRevoked } = await begin(way);
    const log = await openIntentLog(client, ID);
    await log.append(frameOf({ index: 1, settled: 1 }, Buffer.from('first')));
    if (what === 'a leader reads it') await logs.take(ID, 1);
    else {
      isRevoked.mockReturnValue(true);
      server.dropRevoked();
    }
    await vi.waitUntil(() => !log.isOpen);
    const late = log.append(frameOf({ index: 2, settled: 1 }, Buffer.from('second')));
    await expect(late).rejects.toMatchObject({ code: 'UNREACHABLE' });
    expect(await logs.take(ID, 1)).toHaveLength(1);
  });
});

it('tells the next process that the disk has destroyed the last entry', async () => {
  const { logs, options, client } = await begin('a unix socket');
  const log = await openIntentLog(client, ID);
  await log.append(frameOf({ index: 1, settled: 1 }, Buffer.from('first')));
  const [segment = ''] = globSync(join(options.directory, '*.log'));
  const before = readFileSync(segment);
  await log.append(frameOf({ index: 2, settled: 1 }, Buffer.from('second')));
  await logs.close();
  writeFileSync(segment, before);
  const taken = await readStoppedIntents(options.directory).take(ID, 1);
  expect(taken.map(({ intent }) => Buffer.from(intent).toString())).toEqual(['first', '']);
});

it('lets nobody in with a wrong key, a ticket that was used, or none', async () => {
  const { client } = await begin('TLS');
  const invited = async () => (await client.call<Invitation>('intents.open', ID)).header;
  const enter = (invitation: Invitation) => client.openSideSocket(invitation, 60_000);
  const refused = { code: 'UNREACHABLE' };
  const first = await invited();
  await expect(enter({ ...first, key: randomBytes(32) })).rejects.toMatchObject(refused);
  await expect(enter(first)).rejects.toMatchObject(refused);
  await expect(enter({ ...first, ticket: randomBytes(16) })).rejects.toMatchObject(refused);
  expect((await enter(await invited())).destroyed).toBe(false);
});
