import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  HoldfastError,
  type InodeNumber,
  LIMITS,
  type Operation,
  ROOT_INODE,
} from '@holdfast/protocol';
import { beforeEach, expect, it, vi } from 'vitest';
import type { Session } from '../session/session.ts';
import { ADDRESS, create, request, SessionShard, SHARD } from '../session/test-shard.ts';
import { startClient } from '../volume/test-client.ts';
import type { VolumeChanges } from './volume-changes.ts';

const LISTING = { view: 'read-directory', ino: ROOT_INODE, after: 0, count: 100 } as const;

let shard: SessionShard;
let session: Session;
let changes: VolumeChanges;
beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-outages-'));
  shard = new SessionShard();
  const { volumes, volume } = startClient({ shard, directory });
  [session, changes] = [volumes.session, volume.changes];
  return () => {
    vi.useRealTimers();
    rmSync(directory, { recursive: true });
  };
});

const names = async (): Promise<string[]> =>
  (await changes.view(LISTING)).entries.map(({ name }) => name);

it('loses nothing that follows on a change which timed out and takes effect later', async () => {
  await changes.execute(create('first'), request(2));
  await names();
  expect(changes.transitions.mayDowngrade).toBe(true);
  const { callLeader } = shard;
  let late: unknown;
  shard.callLeader = async (_shard, method, header) => {
    if (method === 'meta.execute') late = header;
    throw new HoldfastError('NO_QUORUM');
  };
  // Without a heartbeat, the shard has to judge the next change.
  await vi.advanceTimersByTimeAsync(LIMITS.sessionTrustMs + 1);
  await expect(changes.execute(create('late'), request(4))).rejects.toMatchObject({
    code: 'NO_QUORUM',
  });
  shard.callLeader = callLeader;
  await vi.advanceTimersByTimeAsync(LIMITS.sessionKeepaliveMs);
  expect(await names()).toEqual(['first']);

  await shard.callLeader(SHARD, 'meta.execute', late);
  await changes.execute(create('next'), request(6));
  await changes.sync();
  expect(await names()).toEqual(['first', 'late', 'next']);
});

it('counts on no directory that was granted to a session which has ended since', async () => {
  shard.offer = [2 as InodeNumber];
  const inside = (name: string) => ({ ...create(name), parent: 2 }) as Operation;
  await session.execute(ADDRESS, { ...create('d'), kind: 'directory' } as Operation, request(2));
  const { callLeader } = shard;
  const [granted, arrival] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  shard.callLeader = async (...call) => {
    const outcome = await callLeader<never>(...call);
    if (shard.commands.at(-1)?.operation.op !== 'acquire-delegation') return outcome;
    shard.callLeader = callLeader;
    granted.resolve();
    return arrival.promise.then(() => outcome);
  };
  await changes.execute(inside('a'), request(4));
  await granted.promise;
  shard.expire(session.idWith(SHARD));
  await session.view(ADDRESS, LISTING);
  arrival.resolve();
  await expect(changes.execute(inside('b'), request(6))).resolves.toMatchObject({ created: true });
});
