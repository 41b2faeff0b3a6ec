import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Wal } from '@holdfast/consensus';
import { sealedJson } from '@holdfast/durable';
import { type ClusterMap, encode, INTERNAL_SESSION, type ShardId } from '@holdfast/protocol';
import { VolumeShard } from '@holdfast/shard/shard';
import { saveMap } from '@holdfast/shard/system/map-cache';
import { LevelState, LevelStore } from '@holdfast/state-store';
import { afterAll, expect, it } from 'vitest';
import { StoppedCluster } from './stopped-cluster.ts';

const SHARD = 1 as ShardId;
const MEMBERS = { voters: [1], votersOutgoing: [], learners: [], learnersNext: [] };
const root = mkdtempSync(join(tmpdir(), 'holdfast-stopped-'));
afterAll(() => rmSync(root, { recursive: true }));

/**
 * A peer's directory whose log creates one volume in each entry; a name may end in its entry's term.
 * The state has the first `applied`, and the log has dropped the first `compacted`.
 */
async function directoryWith(
  names: readonly string[],
  { applied = 0, compacted = 0 } = {},
): Promise<string> {
  const path = mkdtempSync(join(root, 'peer-'));
  const entries = names.map((name, at) => {
    const owner = { mode: 0o755, uid: 0, gid: 0, quotaBytes: 0, quotaInodes: 0 };
    const operation = { op: 'init-volume', name, ...owner };
    const sender = { session: INTERNAL_SESSION, sequence: 1, answeredBelow: 1 };
    const data = encode({ v: 1, ...sender, timeNs: 1n, volume: at + 1, operation });
    return { index: at + 1, term: Number(name.split('.')[1] ?? 1), kind: 'normal' as const, data };
  });
  const disk = join(path, 'raft', 'wal');
  mkdirSync(disk, { recursive: true });
  const wal = await Wal.open({ disk, segmentBytes: 2 ** 20, onFatal: () => {} });
  await wal.create(SHARD, MEMBERS);
  for (const some of [
    entries.slice(0, compacted),
    ...entries.slice(compacted).map((one) => [one]),
  ]) {
    await wal.append({ group: SHARD, entries: some, mustSync: true });
    if (some.at(-1)?.index === compacted)
      wal.compact(SHARD, { index: compacted, term: 1, membership: MEMBERS });
  }
  await wal.close();
  const database = join(path, 'state', 'volumes');
  const store = await LevelStore.open(database);
  new VolumeShard(await LevelState.open(store, SHARD)).apply(entries.slice(0, applied));
  await store.close();
  // Opening it moves the records from LevelDB's log into a table.
  await (await LevelStore.open(database)).close();
  return path;
}

async function listed(...paths: string[]): Promise<{ names: string[]; problems: string[] }> {
  const { signal } = new AbortController();
  const cluster = await StoppedCluster.open(paths, { onProgress: () => {}, signal });
  try {
    const { volumes, problems } = await cluster.volumes();
    return { names: volumes.map(({ name }) => name), problems };
  } finally {
    await cluster.close();
  }
}

function damage(directory: string, text: string): void {
  const files = readdirSync(directory).map((name) => join(directory, name));
  const file = files.find((one) => readFileSync(one).includes(text));
  const bytes = readFileSync(file ?? '');
  writeFileSync(file ?? '', bytes.fill('?', bytes.indexOf(text), bytes.indexOf(text) + 1));
}

it('applies the log beyond the state', async () => {
  const path = await directoryWith(['a', 'b', 'c'], { applied: 2, compacted: 1 });
  expect(await listed(path)).toEqual({ names: ['a', 'b', 'c'], problems: [] });
});

it('takes the log of the newest term, and then the longest, in whichever order they are given', async () => {
  const deposed = await directoryWith(['a', 'x', 'y', 'z']);
  const behind = await directoryWith(['a', 'b.2'], { applied: 2 });
  const newest = await directoryWith(['a', 'b.2', 'c.2']);
  expect((await listed(deposed, behind, newest)).names).toEqual(['a', 'b.2', 'c.2']);
  expect((await listed(newest, behind, deposed)).names).toEqual(['a', 'b.2', 'c.2']);
});

/** Makes it the directory of a peer, with a map in which peer 2 is the shard's only member. */
async function ofPeer(number: number, path: string, more: object = {}): Promise<string> {
  const clusterId = '0'.repeat(32);
  const peers = [{ number: 2, name: 'h2' }];
  const map = { clusterId, epoch: 1, peers, shards: [{ shard: SHARD, members: [2] }], ...more };
  await saveMap(path, map as unknown as ClusterMap);
  const identity = { clusterId, clusterName: 'c', name: 'h', role: 'node', number, addresses: [] };
  mkdirSync(join(path, 'identity'));
  writeFileSync(join(path, 'identity', 'identity.json'), sealedJson(identity));
  return path;
}

it('warns when it has only the metadata of a peer that had left the shard', async () => {
  const former = await ofPeer(1, await directoryWith(['a']));
  const member = await ofPeer(2, await directoryWith(['a', 'b']));
  expect((await listed(former)).problems).toEqual([expect.stringMatching(/may be old.* of h2$/)]);
  expect(await listed(former, member)).toEqual({ names: ['a', 'b'], problems: [] });
});

it('takes from a lost host only the volumes that the recovered cluster lacks', async () => {
  const lost = await ofPeer(2, await directoryWith(['old.5', 'lost.5']));
  const left = await ofPeer(2, await directoryWith(['kept']), { recovery: { incarnation: 1 } });
  expect(await listed(lost, left)).toEqual({ names: ['kept', 'lost.5'], problems: [] });
});

it('reads a damaged log up to the damage and says so, unless another directory has more', async () => {
  const names = ['a', 'b', 'rotten', 'z'];
  const [damaged, sound] = [await directoryWith(names), await directoryWith(names)];
  damage(join(damaged, 'raft', 'wal'), 'rotten');
  expect(await listed(damaged)).toEqual({
    names: ['a', 'b'],
    problems: [expect.stringMatching(/^the log in .* is damaged/)],
  });
  expect(await listed(damaged, sound)).toEqual({ names, problems: [] });
});

it('uses a damaged state only when nothing else has its records, and says so', async () => {
  // Compression leaves these names as they are.
  const [first = '', second = ''] = ['1', '2'].map((text) =>
    createHash('sha256').update(text).digest('hex'),
  );
  const names = [first, second, 'z'];
  const withLog = await directoryWith(names, { applied: 2 });
  const withoutLog = await directoryWith(names, { applied: 2, compacted: 2 });
  for (const path of [withLog, withoutLog])
    damage(join(path, 'state', 'volumes'), second.slice(20, 40));
  expect(await listed(withLog)).toEqual({ names, problems: [] });
  expect(await listed(withoutLog, withLog)).toEqual({ names, problems: [] });
  const saved = await listed(withoutLog);
  expect(saved.names).toEqual([first, 'z']);
  expect(saved.problems[0]).toMatch(/^the metadata in .* is damaged/);
});
