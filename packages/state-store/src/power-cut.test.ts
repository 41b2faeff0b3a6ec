/** A power cut while LevelDB has begun a new log, and has not yet made a table of the old one. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ShardId } from '@holdfast/protocol';
import { expect, it, onTestFinished } from 'vitest';
import { prefixOf } from './level-keys.ts';
import { LevelStore } from './level-store.ts';
import { type Pair, packPairs } from './state-stream.ts';

const SHARD = 1 as ShardId;

/** Mounts an image until the test ends. Answers the path of the database in it. */
function mount(image: string): string {
  const point = `${image}.mounted`;
  mkdirSync(point);
  execFileSync('mount', ['-o', 'loop', image, point]);
  onTestFinished(() => void execFileSync('umount', [point]));
  return join(point, 'state');
}

async function open(path: string): Promise<LevelStore> {
  const store = await LevelStore.open(path);
  onTestFinished(() => store.abandon());
  return store;
}

/** Has LevelDB wait at its next table, until somebody reads the pipe that is in its place. Answers the name. */
function holdNextTable(path: string): string {
  const newest = Math.max(...readdirSync(path).map((name) => Number(/\d+/.exec(name)?.[0] ?? 0)));
  const table = `${String(newest + 2).padStart(6, '0')}.ldb`;
  execFileSync('mkfifo', [join(path, table)]);
  return table;
}

/** So much that deleting it fills LevelDB's write buffer. */
async function* brokenOff(): AsyncGenerator<Pair> {
  for (let at = 0; at < 10_000; at++) yield [Buffer.from(`${at}`.padStart(1000)), Buffer.of(1)];
  throw new Error('the leader is gone');
}

async function* oneRecord(): AsyncGenerator<Pair> {
  yield [Buffer.from('a'), Buffer.of(2)];
}

it('brings no records of a transfer that broke off into the state that came after it', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-power-cut-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const [disk, cut] = [join(directory, 'disk'), join(directory, 'cut')];
  execFileSync('mkfs.ext4', ['-q', disk, '1G']);
  const path = mount(disk);
  const store = await open(path);
  const table = holdNextTable(path);
  const empty = await store.openShard(SHARD);
  const first = store.replace(SHARD, empty, { applied: 5, stream: packPairs(brokenOff()) });
  await expect(first).rejects.toThrow('the leader is gone');
  await store.replace(SHARD, empty, { applied: 9, stream: packPairs(oneRecord()) });

  execFileSync('cp', [disk, cut]);
  execFileSync('cat', [join(path, table)], { stdio: 'ignore', timeout: 10_000 });

  const pathAfter = mount(cut);
  rmSync(join(pathAfter, table), { force: true });
  const again = await open(pathAfter);
  const { applied, incarnation } = await again.openShard(SHARD);
  const all = again.scan(prefixOf(SHARD, incarnation), prefixOf(SHARD, incarnation + 1), 20_000);
  let records = 0;
  for await (const _ of all) records += 1;
  const isSound = await again.inspect(SHARD, async () => {});
  expect({ applied, records, isSound }).toEqual({ applied: 9, records: 1, isSound: true });
});
