/**
 * Appends numbered lines with fsync, and a numbered file each ten, and prints each number once it is safe.
 * With `--paced` it is at full speed only at first and after each line on its standard input. Otherwise it
 * would take all processors from a peer that the test waits for.
 */
import { closeSync, fsyncSync, mkdirSync, openSync, renameSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { setImmediate, setTimeout } from 'node:timers/promises';

const QUICK_LINES = 100;
const PAUSE_MS = 50;

const [directory = '', option] = process.argv.slice(2);
let quickLines = QUICK_LINES;
process.stdin.on('data', () => {
  quickLines = QUICK_LINES;
});
mkdirSync(directory, { recursive: true });
const log = openSync(join(directory, 'log'), 'a');
for (let i = 1; ; i++) {
  writeSync(log, `line ${i}\n`);
  fsyncSync(log);
  if (i % 10 === 0) {
    const file = openSync(join(directory, 'new'), 'w');
    writeSync(file, Buffer.alloc(100_000, `${i},`));
    fsyncSync(file);
    closeSync(file);
    renameSync(join(directory, 'new'), join(directory, `file-${i}`));
    const folder = openSync(directory, 'r');
    fsyncSync(folder);
    closeSync(folder);
  }
  writeSync(1, `${i}\n`);
  if (option === '--paced') await (quickLines-- > 0 ? setImmediate() : setTimeout(PAUSE_MS));
}
