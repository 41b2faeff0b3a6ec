import { setImmediate } from 'node:timers/promises';
import { appendTo } from '@holdfast/intent-log/testing/writers';
import { keyFromText, keyText } from '@holdfast/metadata';
import {
  type BatchStep,
  type Command,
  decode,
  encode,
  HoldfastError,
  INTERNAL_SESSION,
  type InodeNumber,
  type Intent,
  LIMITS,
  type PeerNumber,
  ROOT_INODE,
  ROOT_VOLUME,
} from '@holdfast/protocol';
import { afterEach, expect, it, vi } from 'vitest';
import { SWEEP_MS } from '../sessions/leases.ts';
import type { VolumeShard } from '../shard.ts';
import { SHARD, start, stop, VOLUME, VolumeSession } from '../testing/volume-peers.ts';

afterEach(stop);

const FILE = (ROOT_INODE + 1) as InodeNumber;
/** Writes of a batch: the 896 KiB that a mount may have of one in its intent logs. */
const WRITES = 28;

function write(index: number): BatchStep {
  const length = LIMITS.inlineBytesMax;
  const source = { kind: 'inline', bytes: new Uint8Array(length).fill(index) } as const;
  const extents = [{ offset: index * length, length, source }];
  const how = { append: false, killPrivileges: false };
  return { timeNs: 1n, operation: { op: 'write-extents', ino: FILE, extents, ...how } };
}

it.each([
  ['though no command of a session may be so large', undefined],
  ['though the first peer has lost the end of its log', 0],
  ['though the second peer has lost the end of its log', 1],
])('replays two full batches of a dead host, %s', async (_though, damaged) => {
  // The clock runs only while the session is to be silent.
  let now = (): number => 0;
  const on = await start(3, { now: () => now(), leaseMs: 100 });
  const dead = await new VolumeSession(on, 'a').open();
  await dead.create('file');
  await dead.execute({ op: 'acquire-delegation', mode: 'write' });
  const peers = [1, 2] as PeerNumber[];
  const logs = peers.map((peer) => on.intents.get(peer)!);
  const id = { shard: SHARD, session: dead.id, epoch: 1 };
  await Promise.all(logs.map((log) => log.begin(id, 'node/1')));
  await dead.execute({ op: 'keep-intents', peers, epoch: 1 }, ROOT_VOLUME);
  // One was on its way, and the next one was filling.
  const intents = [0, 1].map((batch) => {
    const steps = Array.from({ length: WRITES }, (_, n) => write(batch * WRITES + n));
    const intent: Intent = { volume: VOLUME, sequence: 100 + batch, steps, nextInode: FILE + 1 };
    return encode(intent);
  });
  expect(Buffer.concat(intents).length).toBeGreaterThan(LIMITS.entryBytesMax);
  for (const [n, intent] of intents.entries())
    for (const [at, log] of logs.entries())
      if (n === 0 || at !== damaged) await appendTo(log, id, { index: n + 1, settled: 1, intent });

  const silentFromMs = performance.now();
  now = () => performance.now() - silentFromMs;
  await on.cluster.until(() => logs.every(({ sessions }) => sessions.length === 0));
  const endMs = now();
  now = () => endMs;
  const other = await new VolumeSession(on, 'b').open();
  expect(await other.view({ view: 'attributes', ino: FILE })).toMatchObject({
    attributes: { size: 2 * WRITES * LIMITS.inlineBytesMax },
  });
});

const batchWith = (nextInode: number): Uint8Array =>
  encode({ volume: VOLUME, sequence: 100, steps: [write(0)], nextInode });

it.each([
  ['is gone', undefined, ['no peer has']],
  ['makes no sense', encode('nonsense'), ['cannot be read']],
  ['has a malformed batch', batchWith(-1), ['nextInode']],
  ['has a batch that is refused', batchWith(FILE + 9), ['numbers inodes otherwise']],
  ['is replayed', batchWith(FILE + 1), []],
])('tells what is lost when the log of a dead host %s', async (_what, intent, reasons) => {
  let now = (): number => 0;
  const losses: unknown[] = [];
  const onSyncedLost = (loss: unknown): void => void losses.push(loss);
  const on = await start(1, { now: () => now(), leaseMs: 100, onSyncedLost });
  const dead = await new VolumeSession(on, 'a').open();
  await dead.create('file');
  await dead.execute({ op: 'acquire-delegation', mode: 'write' });
  const peer = 1 as PeerNumber;
  const logs = on.intents.get(peer)!;
  // A log of another epoch is of no use, but shows when the session has ended.
  const id = { shard: SHARD, session: dead.id, epoch: intent === undefined ? 2 : 1 };
  await logs.begin(id, 'node/1');
  await dead.execute({ op: 'keep-intents', peers: [peer], epoch: 1 }, ROOT_VOLUME);
  if (intent !== undefined) await appendTo(logs, id, { index: 1, settled: 1, intent });
  now = () => performance.now();
  await on.cluster.until(() => logs.sessions.length === 0);
  expect(losses).toMatchObject(reasons.map((one) => ({ reason: expect.stringContaining(one) })));
});

it('replays no damaged copy of a log while the peer with the other one is away', async () => {
  let now = (): number => 0;
  const losses: unknown[] = [];
  const onSyncedLost = (loss: unknown): void => void losses.push(loss);
  const on = await start(3, { now: () => now(), leaseMs: 100, onSyncedLost });
  const dead = await new VolumeSession(on, 'a').open();
  await dead.create('file');
  await dead.execute({ op: 'acquire-delegation', mode: 'write' });
  const peers = [1, 2] as PeerNumber[];
  const [damaged, sound] = [on.intents.get(peers[0]!)!, on.intents.get(peers[1]!)!];
  const id = { shard: SHARD, session: dead.id, epoch: 1 };
  await sound.begin(id, 'node/1');
  await dead.execute({ op: 'keep-intents', peers, epoch: 1 }, ROOT_VOLUME);
  await appendTo(sound, id, { index: 1, settled: 1, intent: batchWith(FILE + 1) });
  vi.spyOn(damaged, 'take').mockResolvedValue([{ index: 1, intent: new Uint8Array() }]);
  const away = vi.spyOn(sound, 'take').mockRejectedValue(new HoldfastError('UNREACHABLE'));

  const silentFromMs = performance.now();
  now = () => performance.now() - silentFromMs;
  await on.cluster.until(() => away.mock.calls.length > 1 || losses.length > 0);
  away.mockRestore();
  await on.cluster.until(() => sound.sessions.length === 0);
  const endMs = now();
  now = () => endMs;
  const other = await new VolumeSession(on, 'b').open();
  expect(await other.view({ view: 'attributes', ino: FILE })).toMatchObject({
    attributes: { size: LIMITS.inlineBytesMax },
  });
  expect(losses).toEqual([]);
});

const PEER = 1 as PeerNumber;

it('lets a session live that was heard in a later term, while its logs were still being read', async () => {
  let nowMs = 0;
  const on = await start(1, { now: () => nowMs, leaseMs: 100 });
  const late = await new VolumeSession(on, 'a').open();
  await late.execute({ op: 'keep-intents', peers: [PEER], epoch: 1 }, ROOT_VOLUME);
  const entries = Promise.withResolvers<[]>();
  const take = vi.spyOn(on.intents.get(PEER)!, 'take').mockReturnValue(entries.promise);
  const service = on.shards.get(PEER)!.service(SHARD);
  nowMs = 200;
  service.leases.sweep();
  expect(take).toHaveBeenCalled();

  service.leaderChanged({ shard: SHARD, isLeader: false, leader: 0, term: 2 });
  service.leaderChanged({ shard: SHARD, isLeader: true, leader: PEER, term: 3 });
  await late.keepalive();
  entries.resolve([]);
  await setImmediate();
  expect(await late.create('file')).toMatchObject({ ok: true });
});

it('takes nothing from a successor that comes while the loss of its logs is being confirmed', async () => {
  let nowMs = 0;
  const on = await start(1, { now: () => nowMs, leaseMs: 100, recallWaitMs: 10_000 });
  const mount = await new VolumeSession(on, 'a').open();
  await mount.create('file');
  await mount.execute({ op: 'acquire-delegation', mode: 'write' });
  await mount.execute({ op: 'keep-intents', peers: [PEER], epoch: 1 }, ROOT_VOLUME);
  await mount.endProcess();
  const service = on.shards.get(PEER)!.service(SHARD);
  await on.cluster.until(() => service.leases.isSilent(mount.id));
  while (nowMs <= LIMITS.exclusiveReturnMs) {
    nowMs += SWEEP_MS;
    service.leases.sweep();
  }
  const { driver } = await on.cluster.leader(SHARD);
  const propose = driver.propose.bind(driver);
  const hasCome = Promise.withResolvers<void>();
  vi.spyOn(driver, 'propose').mockImplementation(async (shard, data, options) => {
    const { operation } = decode<Command>(data);
    const result = await propose(shard, data, options);
    if (operation.op !== 'replay-intents' || operation.keepsDelegation !== true) return result;
    await mount.keepalive(true);
    await mount.execute({ op: 'acquire-delegation', mode: 'write' });
    hasCome.resolve();
    return result;
  });

  const view = { view: 'attributes', ino: FILE } as const;
  const look = service.view({ session: INTERNAL_SESSION, volume: VOLUME, view });
  await hasCome.promise;
  await setImmediate();
  const sent = await mount.execute({ op: 'batch', steps: [write(0)], nextInode: FILE + 1 });
  await mount.execute({ op: 'return-delegation' });
  expect(await look).toMatchObject({ attributes: { size: LIMITS.inlineBytesMax } });
  expect(sent).toMatchObject({ ok: true });
});

/** A session has synced a write to a file whose records cannot be decoded. */
async function syncedOnDamage() {
  const clock = { nowMs: 0 };
  const onSyncedLost = vi.fn<(loss: unknown) => void>();
  const on = await start(1, { now: () => clock.nowMs, leaseMs: 100, onSyncedLost });
  const dead = await new VolumeSession(on, 'a').open();
  const { state } = (await on.cluster.leader(SHARD)).machines.get(SHARD) as VolumeShard;
  const keys = async () => {
    const pairs = state.scan(Uint8Array.of(0, 0, VOLUME), Uint8Array.of(0, 0, VOLUME + 1), 100);
    const all = new Set<string>();
    for await (const [key] of pairs) all.add(keyText(key));
    return all;
  };
  const before = await keys();
  await dead.create('file');
  await dead.execute({ op: 'acquire-delegation', mode: 'write' });
  for (const key of (await keys()).difference(before)) state.put(keyFromText(key), encode(0));
  const logs = on.intents.get(PEER)!;
  const id = { shard: SHARD, session: dead.id, epoch: 1 };
  await logs.begin(id, 'node/1');
  await dead.execute({ op: 'keep-intents', peers: [PEER], epoch: 1 }, ROOT_VOLUME);
  await appendTo(logs, id, { index: 1, settled: 1, intent: batchWith(FILE + 1) });
  const service = on.shards.get(PEER)!.service(SHARD);
  return { on, clock, dead, logs, service, onSyncedLost };
}

it('ends a dead session whose synced changes need a record that cannot be decoded', async () => {
  const { on, clock, logs, service, onSyncedLost } = await syncedOnDamage();
  clock.nowMs = 200;
  service.leases.sweep();
  await on.cluster.until(() => logs.sessions.length === 0);
  expect(onSyncedLost.mock.calls).toMatchObject([[{ volume: VOLUME }]]);
});

it('takes a volume back from an ended process whose synced changes need such a record', async () => {
  const { on, clock, dead, service, onSyncedLost } = await syncedOnDamage();
  await dead.endProcess();
  await on.cluster.until(() => service.leases.isSilent(dead.id));
  while (clock.nowMs <= LIMITS.exclusiveReturnMs) {
    clock.nowMs += SWEEP_MS;
    service.leases.sweep();
  }
  // A second report means that the first try has left the delegation as it was.
  const look = new AbortController();
  onSyncedLost.mockImplementationOnce(() => {}).mockImplementation(() => look.abort());
  const view = { view: 'attributes', ino: ROOT_INODE } as const;
  const seen = service.view({ session: INTERNAL_SESSION, volume: VOLUME, view }, look.signal);
  expect(await seen).toMatchObject({ attributes: { ino: ROOT_INODE } });
  expect(onSyncedLost.mock.calls).toMatchObject([[{ volume: VOLUME }]]);
});
