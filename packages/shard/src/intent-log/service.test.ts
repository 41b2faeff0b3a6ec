import { frameOf } from '@holdfast/intent-log/testing/writers';
import {
  encode,
  type InodeNumber,
  type PeerNumber,
  ROOT_INODE,
  ROOT_VOLUME,
  type VolumeNumber,
} from '@holdfast/protocol';
import { afterEach, describe, expect, it, vi } from 'vitest';
import {
  SHARD,
  start,
  stop,
  VOLUME,
  VOLUME_OPTIONS,
  VolumeSession,
} from '../testing/volume-peers.ts';

afterEach(stop);

const PEER = 1 as PeerNumber;
const FILE = (ROOT_INODE + 1) as InodeNumber;
const STEP = { timeNs: 1n, operation: { op: 'set-attributes', ino: FILE, size: 5 } };
const INTENT = { volume: VOLUME, sequence: 100, steps: [STEP], nextInode: FILE + 1 };

/** An intent whose one step is a list in a list in a list. The encoder cannot write it, so it is spliced together. */
function nested(depth: number): Uint8Array {
  const bytes = Buffer.from(encode({ ...INTENT, steps: ['here'] }));
  const mark = Buffer.from(encode('here'));
  const at = bytes.indexOf(mark);
  const lists = Buffer.alloc(depth + 1, 0x91).fill(0, depth);
  return Buffer.concat([bytes.subarray(0, at), lists, bytes.subarray(at + mark.length)]);
}

/** One peer, and a session that has the write delegation and an empty intent log. */
async function holding() {
  const clock = { nowMs: 0 };
  const onSyncedLost = vi.fn<(loss: unknown) => void>();
  const on = await start(1, { now: () => clock.nowMs, leaseMs: 100, onSyncedLost });
  const holder = await new VolumeSession(on, 'a').open();
  await holder.create('file');
  await holder.execute({ op: 'acquire-delegation', mode: 'write' });
  const id = { shard: SHARD, session: holder.id, epoch: 1 };
  const log = await holder.openLog(PEER, 1);
  await holder.execute({ op: 'keep-intents', peers: [PEER], epoch: 1 }, ROOT_VOLUME);
  const logs = on.intents.get(PEER)!;
  const service = on.shards.get(PEER)!.service(SHARD);
  const append = (intent: Uint8Array, index = 1): Promise<void> =>
    log.append(frameOf({ index, settled: 1 }, intent));
  /** Lets the holder's lease run out, and answers the size of the file as the next session finds it. */
  const sizeAfterSilence = async (beside?: VolumeSession): Promise<number> => {
    clock.nowMs = 200;
    await beside?.keepalive();
    service.leases.sweep();
    await vi.waitFor(() => expect(logs.sessions).toEqual([]), { timeout: 20_000 });
    const next = await new VolumeSession(on, 'f').open();
    const view = { view: 'attributes', ino: FILE } as const;
    return (await next.view<{ attributes: { size: number } }>(view)).attributes.size;
  };
  return { on, holder, id, logs, service, append, sizeAfterSilence, onSyncedLost };
}

describe('an intent', () => {
  const stepped = (operation: object) => encode({ ...INTENT, steps: [{ ...STEP, operation }] });
  const source = { kind: 'chunk', chunk: '1'.repeat(32), chunkOffset: 0, chunkLength: 9 };
  const extents = [{ offset: 0, length: 9, source }];
  it.each([
    ['is nested 2,000 deep', nested(2_000)],
    ['is nested 500,000 deep', nested(500_000)],
    ['is cut off', Uint8Array.of(0xde)],
    ['has a field too many', encode({ ...INTENT, more: 1 })],
    ['ends the session', stepped({ op: 'close-session' })],
    ['has too many steps', encode({ ...INTENT, steps: Array.from({ length: 1025 }, () => STEP) })],
    [
      "names a chunk, which may be another client's",
      stepped({ op: 'write-extents', ino: FILE, append: false, killPrivileges: false, extents }),
    ],
  ])('that %s is reported, and what was synced before it is kept', async (_, intent) => {
    const { append, sizeAfterSilence, onSyncedLost } = await holding();
    await append(encode(INTENT));
    await append(intent, 2);
    expect(await sizeAfterSilence()).toBe(5);
    expect(onSyncedLost.mock.calls).toMatchObject([[{ syncedOn: 'here' }]]);
  });

  it('for a volume that only another host may use is reported, and blocks nothing', async () => {
    const { on, service, append, sizeAfterSilence, onSyncedLost } = await holding();
    const single = (VOLUME + 1) as VolumeNumber;
    await service.run(single, { op: 'init-volume', ...VOLUME_OPTIONS });
    await service.run(single, { op: 'set-access', access: 'single', attached: [] });
    const user = new VolumeSession(on, 'b', on.cluster.client('there'));
    await user.execute({ op: 'open-session', host: 'there' }, ROOT_VOLUME);
    await service.run(single, { op: 'enter-volume', of: user.id });
    await append(encode({ ...INTENT, volume: single, sequence: 99 }));
    await append(encode(INTENT), 2);
    expect(await sizeAfterSilence(user)).toBe(5);
    expect(onSyncedLost.mock.calls).toMatchObject([[{ volume: single }]]);
  });

  it('that makes a replay larger than the log takes is reported, and blocks nothing', async () => {
    const { logs, append, sizeAfterSilence, onSyncedLost } = await holding();
    const value = new Uint8Array(1_000_000);
    const operation = { op: 'set-xattr', ino: FILE, name: 'user.a', value, mode: 'set' };
    const intent = encode({ ...INTENT, steps: [{ ...STEP, operation }] });
    const entries = Array.from({ length: 9 }, (_, at) => ({ index: at + 1, intent }));
    await append(intent);
    vi.spyOn(logs, 'take').mockImplementation(async (_, from) => entries.slice(from - 1));
    expect(await sizeAfterSilence()).toBe(0);
    expect(onSyncedLost.mock.calls).toMatchObject([[{ volume: VOLUME }]]);
  });
});

describe('an intent log', () => {
  it('is not begun for any of 8,192 sessions that were never opened', async () => {
    const { holder, id, logs } = await holding();
    const answers = new Set<string>();
    for (let first = 0; first < 8_192; first += 512) {
      const calls = Array.from({ length: 512 }, (_, n) => {
        const session = (first + n).toString(16).padStart(16, 'e');
        return holder.callPeer(PEER, 'intents.open', { session, epoch: 1 });
      });
      for (const answer of await Promise.all(calls)) answers.add(answer);
    }
    expect([...answers]).toEqual(['SESSION_EXPIRED']);
    expect(logs.sessions).toEqual([[SHARD, holder.id]]);
    expect(await holder.callPeer(PEER, 'intents.open', { ...id, epoch: 2 })).toBe('ok');
  });

  it('is out of reach of other clients than the one that opened its session', async () => {
    const { on, holder, id, append, sizeAfterSilence } = await holding();
    await append(encode(INTENT));
    const other = new VolumeSession(on, holder.id);
    await expect(other.open()).rejects.toThrow(/another certificate/);
    expect(await other.callPeer(PEER, 'intents.open', { ...id, epoch: 2 })).toBe('FORBIDDEN');
    expect(await other.callPeer(PEER, 'intents.take', { ...id, from: 1 })).toBe('FORBIDDEN');
    expect(await sizeAfterSilence()).toBe(5);
  });

  it('is left for others when one client asks for ever more, in any of its sessions', async () => {
    const on = await start(1);
    const tls = on.cluster.client();
    const [first, second] = [new VolumeSession(on, 'a', tls), new VolumeSession(on, 'b', tls)];
    const other = new VolumeSession(on, 'c');
    for (const session of [first, second, other]) await session.open();
    const begin = (by: VolumeSession, epoch: number): Promise<string> =>
      by.callPeer(PEER, 'intents.open', { session: by.id, epoch });
    const answers = await Promise.all(Array.from({ length: 600 }, (_, n) => begin(first, n + 1)));
    expect(answers.filter((answer) => answer === 'ok')).toHaveLength(256);
    expect(await begin(second, 1)).toBe('OVERLOADED');
    expect(await begin(other, 1)).toBe('ok');
    await first.execute({ op: 'close-session' }, ROOT_VOLUME);
    expect(await begin(second, 1)).toBe('ok');
  });

  it('is begun on a follower only when that has caught up with the opening of the session', async () => {
    const on = await start(3);
    const leader = (await on.cluster.leader(SHARD)).number;
    const late = [1, 2, 3].find((peer) => peer !== leader) as PeerNumber;
    for (const peer of [1, 2, 3]) on.cluster.cut(late, peer);
    const mount = await new VolumeSession(on, 'a').open();
    const begin = () => mount.callPeer(late, 'intents.open', { session: mount.id, epoch: 1 });
    expect(await begin()).toBe('SESSION_EXPIRED');
    on.cluster.heal();
    await on.cluster.until(async () => (await begin()) === 'ok');
  });
});
