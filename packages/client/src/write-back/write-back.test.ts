import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import {
  HoldfastError,
  type InodeNumber,
  LIMITS,
  type Operation,
  ROOT_INODE,
  type VolumeNumber,
} from '@holdfast/protocol';
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { Session, type VolumeAddress } from '../session/session.ts';
import { ADDRESS, create, request, SessionShard } from '../session/test-shard.ts';
import { startClient } from '../volume/test-client.ts';

type Client = ReturnType<typeof startClient>;

/** Bytes of contents that are not stored. */
const CONTENT_BYTES = 1_000_000;

let directory: string;
beforeEach(() => {
  // Nothing is sent because its time has come.
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  directory = mkdtempSync(join(tmpdir(), 'holdfast-behind-'));
});
afterEach(() => {
  vi.useRealTimers();
  rmSync(directory, { recursive: true });
});

function begin(
  isForBulkOnly: boolean,
  failureOfBatches?: HoldfastError,
  shard = new SessionShard(),
): Client {
  let chunks = 0;
  return startClient({
    shard,
    directory,
    isForBulkOnly,
    contents: {
      durable: async (operation) => {
        if (operation.op === 'batch' && failureOfBatches !== undefined) throw failureOfBatches;
        return operation;
      },
      store: async () => String(++chunks).padStart(32, '0') as never,
      dirtyBytes: CONTENT_BYTES,
    },
  });
}

/** Sends an operation past write-back. */
const send = ({ volumes: { session } }: Client, operation: Operation) =>
  session.execute(ADDRESS, operation, session.internalContext());

/** Runs `act` whenever a write delegation is about to end. */
function beforeOthersRead({ volumes }: Client, act: () => Promise<void>): void {
  volumes.invalidations.listen(async ({ what }) => {
    if (what === 'delegation-ends') await act();
  });
}

async function makeThreeFiles(client: Client): Promise<void> {
  await client.volume.changes.execute(create('sent at once'), request(2));
  expect(client.volumes.holdings).toMatchObject({ unsentChanges: 0, dirtyBytes: CONTENT_BYTES });
  await client.volume.changes.view({ view: 'attributes', ino: ROOT_INODE });
  for (const id of [4, 6]) await client.volume.changes.execute(create(`f${id}`), request(id));
}

it("sends an earlier process's changes although the log has no space from the start", async () => {
  const shard = new SessionShard();
  const killed = begin(false, undefined, shard);
  await makeThreeFiles(killed);
  killed.volumes.abandon();
  const writeTo = (): never => {
    throw Object.assign(new Error('no space left on device'), { code: 'ENOSPC' });
  };
  const { volume } = startClient({ shard, directory, writeTo });
  const marks: string[] = [];
  shard.before = async () => {
    marks.push(...readdirSync(directory).filter((name) => name.startsWith('abandoned.')));
  };
  const view = { view: 'read-directory', ino: ROOT_INODE, after: 0, count: 100 } as const;
  const { entries } = await volume.changes.view(view);
  expect(entries.map(({ name }) => name)).toEqual(['sent at once', 'f4', 'f6']);
  // Had this process been killed meanwhile, the next one would have known that the log is incomplete.
  expect(marks).not.toEqual([]);
});

it('takes no write delegation for a process without a successor', async () => {
  const client = begin(true);
  await makeThreeFiles(client);
  expect(client.volumes.holdings).toMatchObject({ delegatedVolumes: 0, unsentChanges: 0 });
});

it('continues past a request whose answer is slow to leave, and does not execute that twice', async () => {
  const shard = new SessionShard();
  const first = begin(false, undefined, shard);
  const answer = await first.volume.changes.execute(create('slow'), request(2));
  await vi.advanceTimersByTimeAsync(100);
  for (let count = 0; count <= LIMITS.sessionRequestsMax; count++)
    await send(first, { op: 'return-delegation' });
  first.volumes.abandon();
  const next = begin(false, undefined, shard);
  expect(await next.volume.changes.execute(create('slow'), request(2))).toEqual(answer);
});

it('leaves no lock client when another host has taken the volume before its release was sent', async () => {
  const shard = new SessionShard();
  const client = begin(false, undefined, shard);
  await makeThreeFiles(client);
  const lock = { family: 'flock', type: 'write', start: 0, end: 1, owner: '1', pid: 1 } as const;
  const set = (id: number, how: object) =>
    client.volume.changes.execute(
      { op: 'set-lock', ino: ROOT_INODE, lock: { ...lock, ...how } },
      request(id),
    );
  await set(8, {});
  await client.volume.changes.sync();
  await set(10, { type: 'unlock' });
  const header = { ok: false, code: 'ROLLED_BACK', detail: { isTaken: true } };
  vi.spyOn(shard, 'callLeader').mockResolvedValueOnce({ header, retried: false });
  await expect(client.volume.changes.sync()).rejects.toMatchObject({ code: 'ROLLED_BACK' });
  await set(12, { owner: '2' });
});

it('takes no write delegation before it has answered what an earlier process sent', async () => {
  const shard = new SessionShard();
  const first = begin(false, undefined, shard);
  const answer = await first.volume.changes.execute(create('once'), request(20));
  await first.volume.changes.execute(create('answered'), request(22));
  await first.volume.changes.transitions.endWhole();
  first.volumes.abandon();
  const next = begin(false, undefined, shard);
  next.volumes.writeBack.resumed((id) => id === 20);
  await makeThreeFiles(next);
  expect(await next.volume.changes.execute(create('once'), request(20))).toEqual(answer);
  next.volumes.writeBack.answered(20);
  expect(next.volumes.writeBack.hasRepeats).toBe(false);
});

it('asks the shard at an fsync, even when that is the first use of the volume', async () => {
  const shard = new SessionShard();
  const calls = vi.spyOn(shard, 'callLeader');
  await begin(false, undefined, shard).volume.fsync(ROOT_INODE, {});
  expect(calls.mock.calls.map(([, method]) => method)).toContain('meta.view');
});

it('lets no change of contents wait for the last changes of a write delegation that it ends', async () => {
  const client = begin(false);
  await makeThreeFiles(client);
  beforeOthersRead(client, () => new Promise(() => {}));
  const room = vi.spyOn(Session.prototype, 'hasAmpleSpace').mockReturnValue(false);
  onTestFinished(() => room.mockRestore());
  await client.volume.changes.execute(
    { op: 'set-attributes', ino: 2 as never, size: 1 },
    request(8),
  );
  expect(client.volumes.holdings.delegatedVolumes).toBe(0);
});

it('applies a change that relies on a write delegation only in that epoch', async () => {
  const client = begin(false);
  await makeThreeFiles(client);
  const delegationEpoch = client.volume.changes.transitions.delegationEpochOf(ROOT_INODE) as number;
  const under = (id: number, one: number) =>
    client.volume.changes.execute(create(`f${id}`), request(id), { delegationEpoch: one });
  await under(8, delegationEpoch);
  await expect(under(10, delegationEpoch - 1)).rejects.toMatchObject({ code: 'EAGAIN' });
  await client.volume.changes.transitions.endWhole();
  await expect(under(12, delegationEpoch)).rejects.toMatchObject({ code: 'EAGAIN' });
});

it.each(['volume', 'directory'])(
  'takes last changes before a %s is given back, and lets nobody count on the hold',
  async (what) => {
    const client = begin(false);
    await makeThreeFiles(client);
    const seen: unknown[] = [];
    beforeOthersRead(client, async () => {
      await client.volume.changes.execute(create('last'), request(8));
      expect(client.volume.changes.transitions.delegationEpochOf(ROOT_INODE)).toBeDefined();
      seen.push(
        client.volume.changes.transitions.delegationEpochOf(ROOT_INODE, true),
        client.volumes.holdings.unsentChanges,
      );
    });
    await (what === 'volume'
      ? client.volume.changes.transitions.endWhole()
      : client.volume.changes.transitions.returnDirectory(ROOT_INODE));
    expect(seen).toEqual([undefined, 3]);
    expect(client.volumes.holdings.unsentChanges).toBe(0);
  },
);

it('takes a flock by itself, and knows when a refused conversion has given it up', async () => {
  const client = begin(false);
  await makeThreeFiles(client);
  let id = 8;
  const flock = (owner: string, type: 'read' | 'write') => {
    const lock = { family: 'flock', type, start: 0, end: 1, owner, pid: 1 } as const;
    id += 2;
    return client.volume.changes.execute({ op: 'set-lock', ino: ROOT_INODE, lock }, request(id));
  };
  await flock('a', 'read');
  await flock('b', 'read');
  expect(client.volumes.holdings.unsentChanges).toBe(4);
  await expect(flock('a', 'write')).rejects.toMatchObject({ code: 'EAGAIN' });
  await flock('b', 'write');
  expect(client.volumes.holdings.unsentChanges).toBe(1);
  await client.volumes.writeBack.syncAll();
});

it('sends work in bulk at its end, and what follows it at once', async () => {
  const client = begin(true);
  await client.volume.changes.inBulk(async () => {
    await makeThreeFiles(client);
    expect(client.volumes.holdings.unsentChanges).toBe(2);
  });
  expect(client.volumes.holdings.unsentChanges).toBe(0);
  await client.volume.changes.execute(create('after'), request(8));
  expect(client.volumes.holdings.unsentChanges).toBe(0);
});

it('stops work in bulk of which something is lost, also when that hides the error', async () => {
  const client = begin(true);
  let next: unknown;
  const work = client.volume.changes.inBulk(async () => {
    await makeThreeFiles(client);
    client.volume.changes.lost();
    next = await client.volume.changes
      .execute(create('next'), request(8))
      .catch((error: unknown) => error);
  });
  await expect(work).rejects.toMatchObject({ code: 'SESSION_EXPIRED' });
  expect(next).toMatchObject({ code: 'SESSION_EXPIRED' });
});

it.each(['NO_QUORUM', 'ENOSPC'] as const)(
  'ends work in bulk with %s, also while another host waits for the volume',
  async (code) => {
    const client = begin(true, new HoldfastError(code));
    const work = client.volume.changes.inBulk(async () => {
      await makeThreeFiles(client);
      client.volume.recalled();
      await client.volume.changes.execute(create('next'), request(8));
    });
    await expect(work).rejects.toMatchObject({ code });
    // Whoever goes on with the work takes a change as proof of those before it.
    const listing = { view: 'read-directory', ino: ROOT_INODE, after: 0, count: 9 } as const;
    expect(await client.volume.changes.view(listing)).toMatchObject({
      entries: [{ name: 'sent at once' }],
    });
  },
);

it('lets work in bulk be removed for which there was no space', async () => {
  const client = begin(true, new HoldfastError('ENOSPC'));
  const work = client.volume.changes.inBulk(() => makeThreeFiles(client));
  await expect(work).rejects.toMatchObject({ code: 'ENOSPC' });
  await client.volume.changes.execute(
    { op: 'unlink', parent: ROOT_INODE, name: 'sent at once' },
    request(8),
  );
  const listing = { view: 'read-directory', ino: ROOT_INODE, after: 0, count: 9 } as const;
  expect(await client.volume.changes.view(listing)).toMatchObject({ entries: [] });
});

it('tells the use of space while unsent changes have no space', async () => {
  const client = begin(false, new HoldfastError('ENOSPC'));
  await makeThreeFiles(client);
  expect(await client.volume.space()).toMatchObject({ usedBytes: 0 });
});

it('tells what only this host has', async () => {
  const client = begin(false);
  await makeThreeFiles(client);
  const { delegatedVolumes, unsentChanges, dirtyBytes } = client.volumes.holdings;
  expect({ delegatedVolumes, unsentChanges }).toEqual({ delegatedVolumes: 1, unsentChanges: 2 });
  expect(dirtyBytes).toBeGreaterThan(CONTENT_BYTES);
  await client.volume.changes.sync();
  expect(client.volumes.holdings).toMatchObject({
    delegatedVolumes: 1,
    delegatedDirectories: 0,
    unsentChanges: 0,
    dirtyBytes: CONTENT_BYTES,
  });
});

it('syncs all other volumes before it tells that one has failed', async () => {
  const shard = new SessionShard();
  const other = { ...ADDRESS, volume: 2 as VolumeNumber };
  const policy = { mode: 0o755, uid: 0, gid: 0, quotaBytes: 0, quotaInodes: 0 };
  shard.internal({ op: 'init-volume', name: 'other', ...policy }, other.volume);
  const client = begin(false, undefined, shard);
  await makeThreeFiles(client);
  await client.volumes.at(other).changes.execute(create('sent at once'), request(8));
  await client.volumes.at(other).changes.view({ view: 'attributes', ino: ROOT_INODE });
  await client.volumes.at(other).changes.execute(create('behind'), request(10));
  expect(client.volumes.holdings.unsentChanges).toBe(3);
  shard.before = async ({ volume }) => {
    if (volume === ADDRESS.volume) throw new HoldfastError('NO_QUORUM');
    await setImmediate();
  };
  await expect(client.volumes.writeBack.syncAll()).rejects.toMatchObject({ code: 'NO_QUORUM' });
  expect(client.volumes.holdings.unsentChanges).toBe(2);
});

/** Makes a volume with one file, and gets its write delegation. Returns a way to write so many MiB more of the file. */
async function heldFile(
  client: Client,
  shard: SessionShard,
  volume: number,
): Promise<{ address: VolumeAddress; ino: InodeNumber; write: (mib: number) => Promise<void> }> {
  const address = { ...ADDRESS, volume: volume as VolumeNumber };
  const policy = { mode: 0o755, uid: 0, gid: 0, quotaBytes: 0, quotaInodes: 0 };
  shard.internal({ op: 'init-volume', name: `v${volume}`, ...policy }, address.volume);
  const made = await client.volumes
    .at(address)
    .changes.execute(create('file'), client.volumes.session.internalContext());
  await client.volumes.at(address).changes.view({ view: 'attributes', ino: ROOT_INODE });
  const ino = made.attributes?.ino as InodeNumber;
  const source = { kind: 'inline', bytes: Buffer.alloc(2 ** 15) } as const;
  const extents = [0, 1, 2, 3].map((i) => ({ offset: i * 2 ** 15, length: 2 ** 15, source }));
  const operation = {
    op: 'write-extents',
    ino,
    extents,
    append: true,
    killPrivileges: false,
  } as const;
  const write = async (mib: number): Promise<void> => {
    for (let i = 0; i < 8 * mib; i++)
      await client.volumes
        .at(address)
        .changes.execute(operation, client.volumes.session.internalContext());
  };
  return { address, ino, write };
}

it('tells the shard of a wait only after the locks that were given up in its other volumes', async () => {
  const shard = new SessionShard();
  const client = begin(false, undefined, shard);
  const [first, second] = [await heldFile(client, shard, 2), await heldFile(client, shard, 3)];
  const lock = { family: 'posix', type: 'write', start: 0, end: 1, owner: '1', pid: 1 } as const;
  const waitIn = ({ address, ino }: typeof first) =>
    client.volumes.at(address).changes.view({ view: 'wait-for-lock', ino, lock, waitedMs: 0 });
  await client.volumes.writeBack.syncAll();
  const slow = Promise.withResolvers<void>();
  shard.before = () => slow.promise;
  await first.write(1);
  const waits = Promise.all([waitIn(first), setImmediate().then(() => waitIn(second))]);
  const calls = vi.spyOn(shard, 'callLeader');
  await setImmediate();
  await setImmediate();
  expect(calls.mock.calls.map(([, method]) => method)).not.toContain('meta.view');
  slow.resolve();
  await waits;
});

it('does not keep what was written to many volumes in memory', async () => {
  const shard = new SessionShard();
  const client = begin(false, undefined, shard);
  const [first, second] = [await heldFile(client, shard, 2), await heldFile(client, shard, 3)];
  const kindOfBytes = async (): Promise<unknown> => {
    const view = { view: 'extents', ino: first.ino, offset: 0, length: 1 } as const;
    return (await client.volumes.at(first.address).changes.view(view)).extents[0]?.source.kind;
  };
  await first.write(33);
  await client.volumes.at(first.address).changes.sync();
  expect(await kindOfBytes()).toBe('inline');
  await second.write(1);
  expect(await kindOfBytes()).toBe('chunk');
});

it.for([
  [10, 12],
  [500, 4],
  [3_000, 2],
] as const)('after 2 MiB took %i ms, lets %i of 12 MiB run ahead', async ([tookMs, aheadMib]) => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
  const shard = new SessionShard();
  const client = begin(false, undefined, shard);
  const file = await heldFile(client, shard, 2);
  await file.write(2);
  shard.before = async () => void vi.advanceTimersByTime(tookMs);
  await client.volumes.writeBack.syncAll();
  const slow = Promise.withResolvers<void>();
  shard.before = () => slow.promise;
  const writing = file.write(12);
  await setImmediate();
  expect(Math.round((client.volumes.holdings.dirtyBytes - CONTENT_BYTES) / 2 ** 20)).toBe(aheadMib);
  slow.resolve();
  await writing;
});

it('gathers no more writes while many volumes together have much that is not sent', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
  const shard = new SessionShard();
  const client = begin(false, undefined, shard);
  const [first, second] = [await heldFile(client, shard, 2), await heldFile(client, shard, 3)];
  const third = await heldFile(client, shard, 4);
  const file = { volume: first.address.volume, ino: first.ino };
  // The peers have been quick so far.
  for (const one of [first, second, third]) await one.write(1);
  await client.volumes.writeBack.syncAll();
  const slow = Promise.withResolvers<void>();
  shard.before = () => slow.promise;
  await first.write(15);
  await second.write(3);
  expect(client.volumes.writeBack.mayGather(file, 1)).toBe(true);
  await third.write(2);
  expect(client.volumes.writeBack.mayGather(file, 1)).toBe(false);
  slow.resolve();
  await client.volumes.writeBack.syncAll();
  expect(client.volumes.writeBack.mayGather(file, 1)).toBe(true);
});

it('gathers no writes to files beside its subtree delegations', async () => {
  const shard = new SessionShard();
  const client = begin(false, undefined, shard);
  const make = async (operation: Operation): Promise<InodeNumber> => {
    const { attributes } = await send(client, operation);
    return attributes?.ino as InodeNumber;
  };
  const beside = await make(create('beside'));
  const parent = await make({ ...create('own'), kind: 'directory' } as Operation);
  shard.offer = [parent];
  const inside = { ...create('inside'), parent } as Operation;
  const ino = (await client.volume.changes.execute(inside, request(2))).attributes
    ?.ino as InodeNumber;
  for (const one of [ino, beside])
    await client.volume.changes.view({ view: 'attributes', ino: one });
  expect(client.volumes.writeBack.mayGather({ volume: ADDRESS.volume, ino }, 1)).toBe(true);
  expect(client.volumes.writeBack.mayGather({ volume: ADDRESS.volume, ino: beside }, 1)).toBe(
    false,
  );
});

it('does not give the inode numbers of a refused batch to other files', async () => {
  const client = begin(false, new HoldfastError('BAD_REQUEST'));
  await makeThreeFiles(client);
  const lost = await client.volume.changes.execute(create('lost'), request(8));
  await expect(client.volumes.writeBack.syncAll()).rejects.toMatchObject({ code: 'BAD_REQUEST' });
  const next = await client.volume.changes.execute(create('next'), request(10));
  expect(next.attributes?.ino).toBeGreaterThan(lost.attributes?.ino as number);
});

it('sends changes that take the shard long before it makes more', async () => {
  const client = begin(false);
  await makeThreeFiles(client);
  const punchAll = [
    { offset: 0, length: 2 ** 20, source: { kind: 'zero', allocated: false } },
  ] as const;
  const source = { kind: 'zero', allocated: true } as const;
  const pieces = Array.from({ length: 1_100 }, (_, at) => ({ offset: 2 * at, length: 1, source }));
  const write = {
    op: 'write-extents',
    ino: 2 as InodeNumber,
    append: false,
    killPrivileges: false,
  } as const;
  const unsent: number[] = [];
  for (let round = 0; round < 10; round++) {
    await client.volume.changes.execute({ ...write, extents: pieces }, request(10 + 4 * round));
    await client.volume.changes.execute({ ...write, extents: punchAll }, request(12 + 4 * round));
    unsent.push(client.volumes.holdings.unsentChanges);
  }
  expect(unsent).toEqual([4, 6, 8, 10, 12, 14, 16, 18, 2, 4]);
});

function byteLock(ino: InodeNumber, owner: string, start: number) {
  const lock = { family: 'posix', type: 'write', start, end: start + 1, owner, pid: 1 } as const;
  return { op: 'set-lock', ino, lock } as const;
}

it('sends a lock at once only when a program waits for a lock of the same bytes', async () => {
  const shard = new SessionShard();
  const client = begin(false, undefined, shard);
  const { address, ino } = await heldFile(client, shard, 2);
  const over = Promise.withResolvers<void>();
  const { callLeader } = shard;
  vi.spyOn(shard, 'callLeader').mockImplementationOnce((...call) =>
    over.promise.then(() => callLeader(...call)),
  );
  const { lock } = byteLock(ino, '2', 0);
  const wait = client.volumes
    .at(address)
    .changes.view({ view: 'wait-for-lock', ino, lock, waitedMs: 0 });
  await setImmediate();
  const unsentAfterLockOf = async (file: InodeNumber, start = 0): Promise<number> => {
    await client.volumes
      .at(address)
      .changes.execute(byteLock(file, '1', start), client.volumes.session.internalContext());
    await setImmediate();
    return client.volumes.holdings.unsentChanges;
  };
  expect(await unsentAfterLockOf(ROOT_INODE)).toBe(1);
  expect(await unsentAfterLockOf(ino, 1)).toBe(2);
  expect(await unsentAfterLockOf(ino)).toBe(0);
  over.resolve();
  await wait;
});

it('keeps what it knows of a volume when the quota refuses a change', async () => {
  const shard = new SessionShard();
  shard.internal({ op: 'set-quota', quotaBytes: 0, quotaInodes: 4 }, ADDRESS.volume);
  const client = begin(false, undefined, shard);
  await makeThreeFiles(client);
  const oneMore = client.volume.changes.execute(create('too many'), request(8));
  await expect(oneMore).rejects.toMatchObject({ code: 'EDQUOT' });
  const calls = vi.spyOn(shard, 'callLeader');
  await client.volume.changes.view({ view: 'lookup', parent: ROOT_INODE, name: 'f4' });
  expect(calls).not.toHaveBeenCalled();
});
