import { frameOf } from '@holdfast/intent-log/testing/writers';
import {
  type Attributes,
  encode,
  type Intent,
  type PeerNumber,
  ROOT_VOLUME,
} from '@holdfast/protocol';
import { afterEach, expect, it } from 'vitest';
import { ROOT, SHARD, start, stop, VOLUME, VolumeSession } from './testing/volume-peers.ts';

afterEach(stop);

const PEER = 1 as PeerNumber;
const FILE = { kind: 'file', mode: 0o644, uid: 0, gid: 0, rdev: 0, target: '' } as const;
/** The sequence number of the last command of the writer that the shard has. */
const DELEGATED = 3;

type Entry = Pick<Intent, 'sequence' | 'follows'> & { readonly settled?: number };

/**
 * A writer has synced one file with each entry, named by its position in the intent log. Then the
 * cluster is recovered. Resolves to the shard as another session sees it.
 */
async function recoverWith(entries: readonly Entry[]) {
  const incarnation = { current: undefined as never, isInMap: true };
  const world = await start(1, { incarnation });
  const writer = await new VolumeSession(world, 'a').open();
  await writer.execute({ op: 'keep-intents', peers: [PEER], epoch: 1 }, ROOT_VOLUME);
  await writer.execute({ op: 'acquire-delegation', mode: 'write' });
  const log = await writer.openLog(PEER, 1);
  // The numbers fit what is replayed, so that only the check for gaps can refuse an entry.
  const dropped = (entries.at(-1)?.settled ?? 1) - 1;
  for (const [at, { settled = 1, ...entry }] of entries.entries()) {
    const operation = { op: 'create', ...ROOT, name: `${at + 1}`, ...FILE, exclusive: true };
    const steps = [{ timeNs: 1n, operation }];
    const nextInode = Math.max(3, 3 + at - dropped);
    const intent = encode({ volume: VOLUME, steps, nextInode, ...entry });
    await log.append(frameOf({ index: at + 1, settled }, intent));
  }
  incarnation.current = { incarnation: 1, survivors: [PEER], firstPeer: 1001 } as never;
  expect(() => world.shards.get(PEER)?.service(SHARD)).toThrow('is being recovered');
  await world.cluster.kill(PEER);
  await world.cluster.startPeer(PEER, 'join');
  return { writer, reader: await new VolumeSession(world, 'b').open() };
}

it('replays what follows the surviving log, ends the session, and skips numbers', async () => {
  const { writer, reader } = await recoverWith([
    { sequence: 10, follows: { command: DELEGATED, entry: 1 } },
    { sequence: 11, follows: { command: DELEGATED, entry: 1 } },
  ]);
  expect((await reader.names()).sort()).toEqual(['1', '2']);
  await expect(writer.keepalive()).rejects.toMatchObject({ code: 'SESSION_EXPIRED' });
  const { answer } = (await reader.create('new')) as { answer: { attributes: Attributes } };
  expect(answer.attributes.ino).toBeGreaterThan(2 ** 30);
  const { generation } = await reader.view<{ generation: number }>({ view: 'generation' });
  expect(generation).toBeGreaterThan(2 ** 20);
});

it('replays nothing that builds on a command which only the lost hosts had', async () => {
  const { reader } = await recoverWith([
    { sequence: 10, follows: { command: DELEGATED, entry: 1 } },
    { sequence: 12, follows: { command: 11, entry: 1 } },
  ]);
  expect(await reader.names()).toEqual(['1']);
});

it('replays nothing that builds on an entry which the lost hosts had taken over', async () => {
  const { reader } = await recoverWith([
    { sequence: 10, follows: { command: DELEGATED, entry: 1 } },
    { sequence: 11, follows: { command: DELEGATED, entry: 1 } },
    { sequence: 11, follows: { command: 10, entry: 2 }, settled: 2 },
  ]);
  expect(await reader.names()).toEqual([]);
});
