import { symlinkSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { SessionId, ShardId } from '@holdfast/protocol';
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
