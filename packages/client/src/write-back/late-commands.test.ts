import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { sinkOf } from '@holdfast/intent-log/testing/writers';
import { apply, intentLogsOf } from '@holdfast/metadata';
import {
  type Command,
  type Intent,
  type IntentLogId,
  type Operation,
  type PeerNumber,
  ROOT_INODE,
} from '@holdfast/protocol';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import type { Session } from '../session/session.ts';
import { ADDRESS, create, request, SessionShard } from '../session/test-shard.ts';
import { startClient } from '../volume/test-client.ts';

type Client = ReturnType<typeof startClient>;

const { volume } = ADDRESS;
/** A request of the kernel that is under way at the kill. Until it is answered, the shard takes all later numbers. */
const UNDER_WAY = 100;

let directory: string;
let shard: SessionShard;
/** What peers were given, with the epoch of its log. */
let written: { readonly epoch: number; readonly intent: Intent }[];
let nowNs: bigint;
let session: Session;
let client: Client;

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  directory = mkdtempSync(join(tmpdir(), 'holdfast-late-'));
  shard = new SessionShard();
  written = [];
  nowNs = 0n;
  start();
});
afterEach(() => {
  stop();
  vi.useRealTimers();
  rmSync(directory, { recursive: true });
});

function start(): void {
  nowNs += 1_000_000_000n;
  const open = async (_: PeerNumber, { epoch }: IntentLogId) =>
    sinkOf((intent) => void written.push({ epoch, intent }));
  const intents = { open, votersOf: () => [1, 2, 3] as PeerNumber[] };
  client = startClient({ shard, directory, intents, nowNs: () => nowNs });
  ({ session } = client.volumes);
}

function stop(): void {
  client.volumes.abandon();
}

/** Kills the mount daemon while the command that `send` brings about is on its way, and starts the next one. */
async function killWhile(send: () => unknown): Promise<Command> {
  session.sequenceOf(UNDER_WAY, ADDRESS.shard);
  const late = await new Promise<Command>((resolve) => {
    shard.before = (command) => new Promise(() => resolve(command));
    send();
  });
  stop();
  shard.before = async () => {};
  start();
  return late;
}

const ask = (operation: Operation) =>
  session.execute(ADDRESS, operation, session.internalContext());
/** As when a peer of the logs has ceased to vote. */
const beginLogs = (): void =>
  client.volumes.writeBack.intentsAreOn(ADDRESS.shard, [4, 5] as PeerNumber[]);

it('keeps what the next mount daemon syncs when the registration of older intent logs arrives late', async () => {
  const late = await killWhile(beginLogs);
  expect(late.operation.op).toBe('keep-intents');
  beginLogs();
  await vi.waitUntil(() => intentLogsOf(shard.state, late.session).epoch > 0);
  apply(shard.state, late);
  client.volumes.writeBack.answered(UNDER_WAY);
  await client.volume.changes.execute(create('first'), request(2));
  await client.volume.changes.view({ view: 'attributes', ino: ROOT_INODE });
  await client.volume.changes.execute(create('synced'), request(4));
  await client.volume.changes.makeDurable();
  expect(client.volume.changes.hasUnsent).toBe(true);

  // The host dies, and the leader replays the logs that the shard knows.
  const { epoch } = intentLogsOf(shard.state, late.session);
  const batches = written
    .filter((one) => one.epoch === epoch)
    .map(({ intent: { sequence, steps, nextInode } }) => ({ sequence, steps, nextInode }));
  shard.internal({ op: 'replay-intents', of: late.session, epoch, batches }, volume);
  const found = session.view(ADDRESS, { view: 'lookup', parent: ROOT_INODE, name: 'synced' });
  await expect(found).resolves.toMatchObject({ attributes: { kind: 'file' } });
});

it.each<Operation>([
  { op: 'return-delegation' },
  { op: 'downgrade-delegation' },
  { op: 'leave-volume' },
  { op: 'close-session' },
])('keeps the hold of the next mount daemon when %j arrives late', async (operation) => {
  const late = await killWhile(() => ask(operation));
  await ask({ op: 'acquire-delegation', mode: 'write' });
  apply(shard.state, late);
  const steps = [{ timeNs: 1n, operation: create('synced') }];
  await expect(ask({ op: 'batch', steps, nextInode: 3 } as Operation)).resolves.toBeDefined();
});

it('keeps a lock that the next mount daemon took when its earlier release arrives late', async () => {
  const [ino, family] = [ROOT_INODE, 'flock' as const];
  const lockFor = (owner: string) =>
    ask({ op: 'set-lock', ino, lock: { family, owner, type: 'write', start: 0, end: 1, pid: 1 } });
  const late = await killWhile(() => ask({ op: 'release-locks', ino, family, owner: 'a' }));
  await lockFor('a');
  apply(shard.state, late);
  await expect(lockFor('b')).rejects.toMatchObject({ code: 'EAGAIN' });
});

it('does once what the kernel repeats, also for a third mount daemon', async () => {
  const make = () => session.execute(ADDRESS, create('once'), request(2));
  const first = await killWhile(make);
  const second = await killWhile(make);
  const { attributes } = await make();
  for (const late of [first, second]) expect(apply(shard.state, late).ok).toBe(false);
  expect((await make()).attributes).toEqual(attributes);
});
