import { randomBytes } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { DirectWriter } from './direct-writer.ts';

function begin(): { writer: DirectWriter; one: string; other: string } {
  const directory = mkdtempSync('/var/tmp/holdfast-direct-'); // /tmp may be memory
  const writer = new DirectWriter();
  onTestFinished(async () => {
    await writer.close();
    rmSync(directory, { recursive: true });
  });
  const [one, other] = [join(directory, 'one'), join(directory, 'other')];
  for (const path of [one, other]) writeFileSync(path, Buffer.alloc(8192));
  return { writer, one, other };
}

it('puts parts where they belong, also where the kernel had the old bytes in memory', async () => {
  const { writer, one, other } = begin();
  const short = [randomBytes(7), randomBytes(4089)];
  const long = [randomBytes(2 ** 20), ...short];
  expect(await writer.write(one, short, 0)).toBe(4096);
  expect(await writer.write(other, long, 0)).toBe(2 ** 20 + 4096);
  expect(await writer.write(one, short, 4096)).toBe(4096);
  expect(readFileSync(one).equals(Buffer.concat([...short, ...short]))).toBe(true);
  expect(readFileSync(other).equals(Buffer.concat(long))).toBe(true);
});

it('leaves all writing to its caller once direct I/O was refused', async () => {
  const { writer, one } = begin();
  expect(await writer.write('/dev/null', [randomBytes(4096)], 0)).toBeUndefined();
  expect(await writer.write(one, [randomBytes(4096)], 0)).toBeUndefined();
  expect(readFileSync(one).equals(Buffer.alloc(8192))).toBe(true);
});
