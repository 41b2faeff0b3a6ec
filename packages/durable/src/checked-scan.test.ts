import { mkdtempSync, readdirSync, rmSync, truncateSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Level } from 'level';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { CheckedScan } from './checked-scan.ts';
import { openDurableLevel } from './level.ts';

const ALL = { gte: '', lt: '~' };

let level: Level<string, Uint8Array>;
beforeEach(async () => {
  level = await openDurableLevel(mkdtempSync(join(tmpdir(), 'checked-scan-')), {
    valueEncoding: 'view',
  });
});
afterEach(async () => {
  await level.close();
  rmSync(level.location, { recursive: true });
});

async function fill(prefix: string, count: number, bytes: number): Promise<string[]> {
  const keys = Array.from({ length: count }, (_, at) => prefix + String(at).padStart(5, '0'));
  await level.batch(keys.map((key) => ({ type: 'put', key, value: new Uint8Array(bytes) })));
  return keys;
}

/** All that was written so far ends up in a table that cannot be read. */
async function loseTable(): Promise<void> {
  await level.close();
  await level.open();
  await level.close();
  for (const name of readdirSync(level.location))
    if (name.endsWith('.ldb')) truncateSync(join(level.location, name));
  await level.open();
}

async function keysOf(scan: CheckedScan<string>): Promise<string[]> {
  const keys: string[] = [];
  for await (const [key] of scan) keys.push(key);
  return keys;
}

async function firstKeyOf(scan: CheckedScan<string>): Promise<string | undefined> {
  for await (const [key] of scan) return key;
  return undefined;
}

describe('a checked scan', () => {
  it('has each entry once, whatever their sizes and the limit', async () => {
    const keys = [
      ...(await fill('a', 3_000, 1)),
      ...(await fill('b', 100, 40_000)),
      ...(await fill('c', 2, 2_000_000)),
      ...(await fill('d', 300, 0)),
    ];
    for (const limit of [0, 1, 255, 256, 257, 2_304, 3_050, 3_101, keys.length, undefined])
      expect(await keysOf(new CheckedScan(level, ALL, limit))).toEqual(keys.slice(0, limit));
    const inner = new CheckedScan(level, { gt: 'b00000', lt: 'd00000' });
    expect(await keysOf(inner)).toEqual(keys.slice(3_001, 3_102));
  });

  it('does not show what is changed after it was made', async () => {
    const keys = await fill('a', 1_000, 1);
    const scan = new CheckedScan(level, ALL);
    await level.clear();
    await fill('b', 1, 1);
    expect(await keysOf(scan)).toEqual(keys);
  });

  it('reads only a few large entries for a caller that may stop early', async () => {
    await fill('a', 256, 32_768);
    expect(await new CheckedScan(level, ALL).nextPage()).toHaveLength(4);
    expect(await firstKeyOf(new CheckedScan(level, ALL))).toBe('a00000');
  });

  it.for([
    { end: 'its limit', limit: 1, bytes: 1 },
    { end: 'its limit, with a full page', limit: 1, bytes: 200_000 },
    { end: 'a page of small entries', limit: undefined, bytes: 1 },
    { end: 'a page of large entries', limit: undefined, bytes: 30_000 },
  ])('fails on a lost table, though it could go on to $end', async ({ limit, bytes }) => {
    await fill('a', 10, 1);
    await loseTable();
    await fill('b', bytes === 1 ? 300 : 10, bytes);
    await expect(firstKeyOf(new CheckedScan(level, ALL, limit))).rejects.toThrow(/\.ldb|corrupt/i);
  });
});
