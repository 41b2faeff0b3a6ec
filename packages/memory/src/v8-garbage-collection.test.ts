// @isolated: the count of bytes belongs to the process, and other files add to it.
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { describe, expect, it, vi } from 'vitest';
import { bodyPassed, garbagePercent } from './v8-garbage-collection.ts';

/** Passes three times 8 MiB of bodies, and collects nothing by itself. */
const PROGRAM = `
  const { bodyPassed } = await import(process.argv[1]);
  for (let i = 0; i < 3; i++) {
    const bytes = new Uint8Array(7 * 2 ** 20);
    bodyPassed(bytes);
    bodyPassed(bytes); // to another peer
    bodyPassed(new Uint8Array(2 ** 20));
    await new Promise(setImmediate);
  }`;

describe('bodies that passed', () => {
  it('have young objects collected once in 8 MiB, not the whole heap', () => {
    // In a heap that is near its limit, as that of a test may be, V8 turns any collection into a whole one.
    const flags = ['--initial-old-space-size=512', '--trace-gc', '--input-type=module'];
    const module = join(import.meta.dirname, 'v8-garbage-collection.ts');
    const trace = execFileSync(process.execPath, [...flags, '-e', PROGRAM, module]).toString();
    // 'testing' is V8's reason for a collection that a program has asked for.
    const asked = trace.split('\n').filter((line) => line.includes('testing'));
    expect(asked).toEqual(Array.from({ length: 3 }, () => expect.stringContaining('Scavenge')));
  });

  it('count once when their memory is used again', () => {
    const collect = vi.spyOn(globalThis, 'setImmediate');
    const memory = new ArrayBuffer(2 ** 20);
    for (let i = 0; i < 32; i++) bodyPassed(new Uint8Array(memory));
    expect(collect).not.toHaveBeenCalled();
    collect.mockRestore();
  });

  it('leave no function to collect with behind', () => {
    bodyPassed(new Uint8Array(8 * 2 ** 20));
    expect('gc' in globalThis).toBe(false);
  });
});

describe('space for garbage', () => {
  it.each([
    [8, 300],
    [24, 200],
    [96, 50],
    [2_048, 25],
  ])('is, with %i MiB in use, %i % of that', (usedMiB, percent) => {
    expect(garbagePercent(usedMiB * 2 ** 20)).toBe(percent);
  });
});
