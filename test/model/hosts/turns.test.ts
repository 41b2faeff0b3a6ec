import { DELEGATION_TUNING } from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import { type PathHost, withTwoHosts } from './path-host.ts';
import { pause } from './virtual-time.ts';

/** Milliseconds in which a directory becomes no-cache, and turns begin. */
const SETTLE_MS = 5_000;
const NEW_FILE = { kind: 'file', mode: 0o644, rdev: 0, target: '', exclusive: true } as const;

/** Makes files in `/d` for so long, with a pause after each. Returns how many. */
async function makeFiles(
  host: PathHost,
  prefix: string,
  { forMs, pauseMs = 1 }: { readonly forMs: number; readonly pauseMs?: number },
): Promise<number> {
  // A kernel keeps the name of the directory.
  const parent = await host.node('/d');
  let made = 0;
  for (const endMs = performance.now() + forMs; performance.now() < endMs; await pause(pauseMs)) {
    const name = `${prefix}${made++}`;
    await host.call((by) => host.files.create(parent, name, NEW_FILE, by));
  }
  return made;
}

const both = (a: PathHost, b: PathHost, round: string, how: Parameters<typeof makeFiles>[2]) =>
  Promise.all([makeFiles(a, `a${round}`, how), makeFiles(b, `b${round}`, how)]);

describe('two hosts that make files in one directory', () => {
  it('take turns if both are busy: ten files need less than a commit, and no host starves', () =>
    withTwoHosts(async (a, b, shard) => {
      await a.make('/d', 'directory');
      await both(a, b, 'early', { forMs: SETTLE_MS });
      const before = shard.commits;
      const [ofA, ofB] = await both(a, b, 'late', { forMs: 5_000 });
      expect(shard.commits - before).toBeLessThan((ofA + ofB) / 10);
      expect(Math.min(ofA, ofB)).toBeGreaterThan(Math.max(ofA, ofB) / 2);
      await expect(a.stat(`/d/blate${ofB - 1}`)).resolves.toBeDefined();
      await expect(b.stat(`/d/alate${ofA - 1}`)).resolves.toBeDefined();
    }));

  it('wait for no turn if they only write now and then', () =>
    withTwoHosts(async (a, b) => {
      await a.make('/d', 'directory');
      const how = { forMs: SETTLE_MS, pauseMs: DELEGATION_TUNING.turnGapMs };
      await both(a, b, 'early', how);
      const returns = a.returns + b.returns;
      await both(a, b, 'late', how);
      expect(a.returns + b.returns).toBe(returns);
    }));

  it('make each name once', () =>
    withTwoHosts(async (a, b) => {
      await a.make('/d', 'directory');
      await both(a, b, 'early', { forMs: SETTLE_MS });
      const race = async (host: PathHost, own: string): Promise<number> => {
        let won = 0;
        for (let name = 0; name < 500; name++) {
          await host.make(`/d/${own}${name}`);
          await host.make(`/d/same${name}`).then(
            () => (won += 1),
            (error: unknown) => expect(error).toMatchObject({ code: 'EEXIST' }),
          );
          await pause(1);
        }
        return won;
      };
      const returns = a.returns + b.returns;
      const [ofA, ofB] = await Promise.all([race(a, 'a'), race(b, 'b')]);
      expect(ofA + ofB).toBe(500);
      expect(a.returns + b.returns).toBeGreaterThan(returns + 2);
    }));
});
