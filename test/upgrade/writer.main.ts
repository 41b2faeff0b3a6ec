/**
 * Writes into a directory through descriptors that it opens once, until SIGTERM. Any error ends it with status 1.
 * After each round it prints the round's number and the milliseconds that it took.
 */
import { deepStrictEqual } from 'node:assert';
import { closeSync, fsyncSync, openSync, readSync, unlinkSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';

/** More than goes into the metadata, so each round makes a chunk. */
const BLOCK_BYTES = 100_000;
const PAUSE_MS = 50;

const [directory = ''] = process.argv.slice(2);
const stop = new AbortController();
process.on('SIGTERM', () => stop.abort());

const log = openSync(join(directory, 'log'), 'ax');
// A file without a name lives only as long as the session that has it open.
const nameless = openSync(join(directory, 'nameless'), 'wx+');
unlinkSync(join(directory, 'nameless'));

const blockOf = (round: number): Buffer => Buffer.alloc(BLOCK_BYTES, `${round},`);
writeSync(nameless, blockOf(0));
for (let round = 1; !stop.signal.aborted; round++) {
  const beganMs = performance.now();
  const found = Buffer.alloc(BLOCK_BYTES);
  readSync(nameless, found, 0, BLOCK_BYTES, 0);
  deepStrictEqual(found, blockOf(round - 1));
  writeSync(nameless, blockOf(round), 0, BLOCK_BYTES, 0);
  writeSync(log, `${round}\n`);
  // Most lines are not synced when the upgrade begins, and must not be lost either.
  if (round % 5 === 0) fsyncSync(log);
  writeSync(1, `${round} ${Math.round(performance.now() - beganMs)}\n`);
  await setTimeout(PAUSE_MS);
}
fsyncSync(log);
closeSync(log);
