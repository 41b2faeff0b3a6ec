/** Damage to the files of the store, from a seed: what is read is right all the same. */
import { cp, mkdtemp, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ShardId } from '@holdfast/protocol';
import * as fc from 'fast-check';
import { Level } from 'level';
import { expect, onTestFinished, test, vi } from 'vitest';
import { LevelState } from './level-state.ts';
import { LevelStore } from './level-store.ts';

const SHARDS = [1, 2] as ShardId[];
const RECORDS = 300;
const ROUNDS = 4;
const FIRST = Buffer.from('');
const LAST = Buffer.from([255, 255]);
const keyOf = (index: number) => Buffer.from(`record ${index}`);

/** Entry `round` of the log: records are written several times, so that tables and logs hold old values too. */
function apply(state: LevelState, round: number, expected?: Map<string, string>): void {
  for (let index = round - 1; index < RECORDS; index += round) {
    const value = `${state.shard} ${round} ${'x'.repeat(index % 50)}`;
    state.put(keyOf(index), Buffer.from(value));
    expected?.set(`${state.shard} ${index}`, value);
  }
  state.delete(keyOf(round));
  expected?.delete(`${state.shard} ${round}`);
  state.setApplied(round);
}

/** What was written, and where the log begins that is left of it. */
interface Written {
  readonly expected: ReadonlyMap<string, string>;
  readonly logBegins: ReadonlyMap<ShardId, number>;
}

/** Applies all entries. The log is cut where it may be, after `cutAfter` of them. */
async function fill(
  directory: string,
  o: {
    readonly shouldReopen: boolean;
    readonly cutAfter: number;
    readonly isOnlyCopy: boolean;
  },
): Promise<Written> {
  const expected = new Map<string, string>();
  const logBegins = new Map<ShardId, number>();
  const options = { writeBackMs: 1e6, isOnlyCopy: () => o.isOnlyCopy };
  let store = await LevelStore.open(directory, options);
  for (let round = 1; round <= ROUNDS; round += 1) {
    for (const shard of SHARDS) {
      const state = await LevelState.open(store, shard);
      await state.inspect(() => Promise.resolve());
      apply(state, round, expected);
      if (round === o.cutAfter) logBegins.set(shard, await state.flushed());
      await store.closeShard(shard);
    }
    // Opening again moves the log into tables.
    if (o.shouldReopen) {
      await store.close();
      store = await LevelStore.open(directory, options);
    }
  }
  await store.close();
  return { expected, logBegins };
}

type Harm = readonly [kind: 'flip' | 'cut' | 'zero' | 'swap' | 'remove', file: number, at: number];

async function harm(directory: string, [kind, file, at]: Harm): Promise<void> {
  const names = (await readdir(directory)).filter((name) => name !== 'LOCK').sort();
  const path = join(directory, names[file % names.length]!);
  const other = join(directory, names[(file + 1) % names.length]!);
  const bytes = await readFile(path);
  const place = Math.min(Math.floor(at * bytes.length), bytes.length - 1);
  if (kind === 'swap') {
    await rename(path, `${path}.x`);
    await rename(other, path);
    await rename(`${path}.x`, other);
  } else if (kind === 'remove') await rm(path);
  else if (kind === 'cut') await writeFile(path, bytes.subarray(0, Math.max(0, place)));
  else if (bytes.length > 0) {
    if (kind === 'flip') bytes[place]! ^= 1 << (file % 8);
    else bytes.subarray(place, place + 512).fill(0);
    await writeFile(path, bytes);
  }
}

/** Starts as a peer does that alone has the content, again when damage is found, and reads everything. */
async function readAll(directory: string, written: Written): Promise<{ wasDamaged: boolean }> {
  const damages: string[] = [];
  for (;;) {
    const before = damages.length;
    const store = await LevelStore.open(directory, {
      onDamage: (problem) => damages.push(problem),
      isOnlyCopy: () => true,
      logBegins: written.logBegins,
    });
    const atOpen = damages.length;
    const states = await Promise.all(SHARDS.map((shard) => LevelState.open(store, shard)));
    for (const state of states) await state.verify();
    if (damages.length > atOpen) {
      if (before > 0) throw new Error(`the second copy is no better: ${damages.at(-1)}`);
      await store.giveUp();
      continue;
    }
    const seen = new Map<string, string>();
    for (const state of states) {
      expect(state.applied).toBeGreaterThanOrEqual(written.logBegins.get(state.shard)!);
      for (let round = state.applied + 1; round <= ROUNDS; round += 1) apply(state, round);
      for await (const [key, value] of state.scan(FIRST, LAST, RECORDS)) {
        const index = Buffer.from(key).toString().slice('record '.length);
        seen.set(`${state.shard} ${index}`, Buffer.from(value).toString());
        expect(state.get(key)).toEqual(value);
      }
    }
    await store.abandon();
    expect(seen).toEqual(written.expected);
    return { wasDamaged: damages.length > 0 };
  }
}

test('the only peer that has the content reads all of it right, whatever happened to its files', async () => {
  const kinds = fc.constantFrom('flip', 'cut', 'zero', 'swap', 'remove');
  const harms = fc.array(fc.tuple(kinds, fc.nat(99), fc.double({ min: 0, max: 1, noNaN: true })), {
    minLength: 1,
    maxLength: 3,
  });
  const ways = fc.record({
    shouldReopen: fc.boolean(),
    cutAfter: fc.integer({ min: 1, max: ROUNDS }),
  });
  let known = 0;
  await fc.assert(
    fc.property(harms, ways, async (all, way) => {
      const parent = await mkdtemp(join(tmpdir(), 'holdfast-damage-'));
      const directory = join(parent, 'volumes');
      try {
        const written = await fill(directory, { ...way, isOnlyCopy: true });
        for (const one of all) await harm(directory, one as Harm);
        if ((await readAll(directory, written)).wasDamaged) known += 1;
      } finally {
        await rm(parent, { recursive: true });
      }
    }),
    {
      numRuns: Number(process.env['DAMAGE_RUNS'] ?? 40),
      // The last byte of a table, which chance seldom hits.
      examples: [[[['flip', 0, 1]], { shouldReopen: true, cutAfter: 1 }]],
    },
  );
  expect(known).toBeGreaterThan(0);
});

/** Clears the filter of each table, which says what a table does not have: now that is everything. */
async function hideRecords(directory: string): Promise<void> {
  const tables = (await readdir(directory)).filter((name) => name.endsWith('.ldb'));
  for (const name of tables) {
    const table = await readFile(join(directory, name));
    const end = table.lastIndexOf('filter.leveldb') - 40;
    // In place: LevelDB maps its tables, and reading a mapped file that was cut short is SIGBUS.
    await writeFile(join(directory, name), table.fill(0, end - 200, end), { flag: 'r+' });
  }
}

test('records that damage hides from a lookup by key are known to be damaged', async () => {
  const parent = await mkdtemp(join(tmpdir(), 'holdfast-damage-'));
  const directory = join(parent, 'volumes');
  const [shard] = SHARDS as [ShardId, ShardId];
  try {
    // One table: from four on, LevelDB would merge them in the background while they are harmed.
    await fill(directory, { shouldReopen: false, cutAfter: 1, isOnlyCopy: false });
    await (await LevelStore.open(directory)).close();
    const sound = join(parent, 'sound');
    await cp(directory, sound, { recursive: true });
    await hideRecords(directory);
    const found: string[] = [];
    const onDamage = (problem: string): unknown => found.push(problem);
    // Others have all of it: this peer begins with nothing.
    let store = await LevelStore.open(directory, { onDamage });
    expect(found).toEqual([expect.stringContaining('corruption in')]);
    expect((await LevelState.open(store, shard)).applied).toBe(0);
    await store.abandon();
    // The same while it runs.
    store = await LevelStore.open(sound, { onDamage });
    await store.inspectTables(async () => {});
    expect(found).toHaveLength(1);
    await hideRecords(sound);
    await store.inspectTables(async () => {});
    expect(found).toHaveLength(2);
    await store.abandon();
  } finally {
    await rm(parent, { recursive: true });
  }
});

test.for(['Too many open files', 'Permission denied', 'Input/output error'])(
  '%s stops a store, and sets nothing aside',
  async (text) => {
    const directory = await mkdtemp(join(tmpdir(), 'holdfast-shortage-'));
    onTestFinished(() => rm(directory, { recursive: true }));
    const [onDamage, onFatal] = [vi.fn<() => void>(), vi.fn<() => void>()];
    const store = await LevelStore.open(join(directory, 'state'), { onDamage, onFatal });
    const state = await LevelState.open(store, SHARDS[0]!);
    const reading = vi.spyOn(Level.prototype, 'getSync').mockImplementation(() => {
      throw new Error(`IO error: 000005.ldb: ${text}`);
    });
    onTestFinished(() => reading.mockRestore());
    await expect(state.inspect(async () => {})).rejects.toThrow(text);
    // Not CORRUPT: that would become the result of an entry, on this replica alone.
    const stopped = { code: 'DISK_FAILED' };
    expect(() => state.get(keyOf(1))).toThrow(expect.objectContaining(stopped));
    await expect(store.openShard(SHARDS[1]!)).rejects.toMatchObject(stopped);
    await expect(store.flush()).rejects.toMatchObject(stopped);
    expect(onDamage).not.toHaveBeenCalled();
    expect(onFatal).toHaveBeenCalledOnce();
    await store.close();
  },
);

test('a short scan does not pass over a table that cannot be read', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'damaged-store-'));
  onTestFinished(() => rm(directory, { recursive: true }));
  const path = join(directory, 'state');
  const tables: string[] = [];
  // Each start moves what the last one wrote into a table.
  for (const index of [1, 2]) {
    const store = await LevelStore.open(path);
    tables.push(...(await readdir(path)).filter((name) => name.endsWith('.ldb')));
    const state = await LevelState.open(store, SHARDS[0]!);
    state.put(keyOf(index), Buffer.alloc(100_000, 'compressed'));
    state.setApplied(index);
    await store.close();
  }
  const onDamage = vi.fn<(problem: string) => void>();
  const store = await LevelStore.open(path, { onDamage });
  onTestFinished(() => store.abandon());
  const state = await LevelState.open(store, SHARDS[0]!);
  await writeFile(join(path, tables[0]!), Buffer.alloc(512), { flag: 'r+' });

  await expect(state.scan(FIRST, LAST, 1).next()).rejects.toMatchObject({ code: 'CORRUPT' });
  expect(onDamage).toHaveBeenCalledOnce();
});

test('nothing is written after a deletion that failed, where LevelDB would not find it again', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'damaged-store-'));
  onTestFinished(() => rm(directory, { recursive: true }));
  const onFatal = vi.fn<() => void>();
  const store = await LevelStore.open(join(directory, 'state'), { onFatal });
  onTestFinished(() => store.abandon());
  const failure = Object.assign(new Error('File too large'), { code: 'LEVEL_IO_ERROR' });
  const clear = vi.spyOn(Level.prototype, 'clear').mockRejectedValue(failure);
  onTestFinished(() => clear.mockRestore());

  await store.clearBefore(SHARDS[0]!, 1).catch(() => {});

  await expect(store.flush()).rejects.toMatchObject({ code: 'DISK_FAILED' });
  expect(onFatal).toHaveBeenCalledOnce();
});
