import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Wal } from '@holdfast/consensus';
import { intentsPath } from '@holdfast/data-directory/names';
import { IntentLogs } from '@holdfast/intent-log';
import { appendTo } from '@holdfast/intent-log/testing/writers';
import {
  encode,
  INTERNAL_SESSION,
  ROOT_INODE,
  type SessionId,
  type ShardId,
} from '@holdfast/protocol';
import { afterAll, expect, it } from 'vitest';
import { StoppedCluster } from './stopped-cluster.ts';

const SESSION = '0000000000000001' as SessionId;
const LOG = { shard: 1 as ShardId, session: SESSION, epoch: 5 };
const OWNER = { mode: 0o755, uid: 0, gid: 0 };
const root = mkdtempSync(join(tmpdir(), 'holdfast-synced-'));
afterAll(() => rmSync(root, { recursive: true }));

/** Commands 1 to 4: a host has the write delegation of a volume, and keeps intent logs. */
const ENTRIES = (
  [
    [
      INTERNAL_SESSION,
      1,
      { op: 'init-volume', name: 'v', ...OWNER, quotaBytes: 0, quotaInodes: 0 },
    ],
    [SESSION, 0, { op: 'open-session', host: 'writer' }],
    [SESSION, 1, { op: 'acquire-delegation', mode: 'write' }],
    [SESSION, 0, { op: 'keep-intents', peers: [1, 2], epoch: LOG.epoch }],
  ] as const
).map(([session, volume, operation], at) => {
  const numbers = { sequence: at + 1, answeredBelow: 1, timeNs: 1n };
  const data = encode({ v: 1, session, volume, operation, ...numbers });
  return { index: at + 1, term: 1, kind: 'normal' as const, data };
});

/** With `follows`, it has an intent that creates a file and builds on that command. */
async function directory(follows?: number): Promise<string> {
  const path = mkdtempSync(join(root, 'peer-'));
  const disk = join(path, 'raft', 'wal');
  mkdirSync(disk, { recursive: true });
  const wal = await Wal.open({ disk, segmentBytes: 2 ** 20, onFatal: () => {} });
  await wal.create(1, { voters: [1], votersOutgoing: [], learners: [], learnersNext: [] });
  await wal.append({ group: 1, entries: ENTRIES, mustSync: true });
  if (follows !== undefined) {
    const file = { name: 'synced', kind: 'file', ...OWNER, rdev: 0, target: '', exclusive: true };
    const steps = [{ timeNs: 2n, operation: { op: 'create', parent: ROOT_INODE, ...file } }];
    const batch = { volume: 1, sequence: follows + 1, nextInode: 3, steps };
    const intent = encode({ ...batch, follows: { entry: 1, command: follows } });
    const intents = await IntentLogs.open({ directory: intentsPath(path), reserveBytes: 0 });
    await intents.begin(LOG, 'writer');
    await appendTo(intents, LOG, { index: 1, settled: 1, intent });
    await intents.close();
  }
  await wal.close();
  return path;
}

async function replayed(...paths: string[]): Promise<{ names: string[]; doubts: string[] }> {
  const { signal } = new AbortController();
  const cluster = await StoppedCluster.open(paths, { onProgress: () => {}, signal });
  try {
    const volume = (await cluster.volumes()).volumes[0]!;
    const doubts = await cluster.replaySyncedWrites(volume);
    const listing = { view: 'read-directory', ino: ROOT_INODE, after: 0, count: 10 } as const;
    return {
      names: (await cluster.query(volume, listing)).entries.map(({ name }) => name),
      doubts,
    };
  } finally {
    await cluster.close();
  }
}

const IN_DOUBT = { names: [], doubts: [expect.stringContaining("what host 'writer' synced")] };

it('replays an intent log from any directory, and warns when none has it', async () => {
  const [without, withLog] = [await directory(), await directory(4)];
  expect(await replayed(without, withLog)).toEqual({ names: ['synced'], doubts: [] });
  expect(await replayed(without)).toEqual(IN_DOUBT);
});

it('leaves out what builds on a change that the directories lack', async () => {
  expect(await replayed(await directory(5))).toEqual(IN_DOUBT);
});
