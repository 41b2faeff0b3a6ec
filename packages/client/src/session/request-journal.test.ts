import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { codeOf, type SessionId, type ShardId } from '@holdfast/protocol';
import { expect, it, onTestFinished } from 'vitest';
import { FileJournal } from './request-journal.ts';

const [FIRST, SECOND, THIRD] = ['1', '2', '3'].map((digit) => digit.repeat(16)) as [
  SessionId,
  SessionId,
  SessionId,
];
const SHARD = 1 as ShardId;

it('refuses to go on with another session while there is no space to note it', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'holdfast-requests-'));
  onTestFinished(() => rm(directory, { recursive: true }));
  const journal = new FileJournal(directory);
  journal.begin(FIRST);
  symlinkSync('/dev/full', join(directory, 'successors.new'));
  expect(() => journal.succeed(SHARD, SECOND)).toThrow(
    expect.objectContaining({ code: 'ENOSPC', name: 'HoldfastError' }),
  );
  await rm(join(directory, 'successors.new'));
  journal.succeed(SHARD, THIRD);
  journal.close();
  const next = new FileJournal(directory);
  expect(next.successor(SHARD)?.session).toBe(THIRD);
  next.close();
});

it('never goes on with other numbers than it has written, whichever bit flips', () => {
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-journal-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const session = '0123456789abcdef' as SessionId;
  const journal = new FileJournal(directory);
  journal.begin(session);
  const base = journal.reserve(6);
  const highest = journal.reserve(10);
  journal.close();
  const path = join(directory, 'requests');
  const sound = readFileSync(path);
  const outcomes = new Set<string | undefined>();
  for (let bit = 0; bit < 8 * sound.length; bit++) {
    const damaged = Buffer.from(sound);
    damaged.writeUInt8(sound.readUInt8(bit >> 3) ^ (1 << (bit & 7)), bit >> 3);
    writeFileSync(path, damaged);
    try {
      const next = new FileJournal(directory);
      const isRight = next.session === session && next.reserve(6) === base;
      outcomes.add(isRight && next.reserve(12) > highest ? 'right' : `wrong at bit ${bit}`);
      next.close();
    } catch (error) {
      outcomes.add(codeOf(error));
    }
  }
  expect(outcomes).toEqual(new Set(['right', 'CORRUPT', 'NEWER_FORMAT']));
});
