import {
  type ErrorCode,
  HoldfastError,
  type InodeNumber,
  LIMITS,
  type Operation,
} from '@holdfast/protocol';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { ADDRESS, request } from '../../session/test-shard.ts';
import { ChangeGate } from '../change-gate.ts';
import type { LoggedStep } from '../journal/log-records.ts';
import type { VolumeChangesOptions } from '../volume-changes.ts';
import { tellAfterRefusal } from './after-refusal.ts';
import { RETRY_MS } from './send-all.ts';

const RELEASE = {
  op: 'release-locks',
  ino: 2 as InodeNumber,
  family: 'flock',
  owner: 'a',
} as const;

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** A batch with a release was refused. Then the shard fails with `code`, until the test ends that. */
function refused(code: ErrorCode) {
  const shard = { code: code as ErrorCode | undefined, told: [] as Operation[] };
  const session = {
    internalContext: () => request(-1),
    execute: async (_address: unknown, operation: Operation) => {
      if (shard.code !== undefined) throw new HoldfastError(shard.code);
      shard.told.push(operation);
      return {};
    },
  } as unknown as VolumeChangesOptions['session'];
  const gate = new ChangeGate();
  tellAfterRefusal([{ operation: RELEASE } as LoggedStep], gate, { session, address: ADDRESS });
  return { shard, gate };
}

it.each(['NO_QUORUM', 'ENOSPC'] as const)('tells the shard when %s is over', async (code) => {
  const { shard, gate } = refused(code);
  await vi.advanceTimersByTimeAsync(RETRY_MS);
  expect(gate.isClosed).toBe(true);
  shard.code = undefined;
  await vi.advanceTimersByTimeAsync(RETRY_MS);
  expect(shard.told).toEqual([{ op: 'return-delegation', isLost: true }, RELEASE]);
  expect(gate.isClosed).toBe(false);
});

it('does not let programs wait for ever meanwhile', async () => {
  const { gate } = refused('NO_QUORUM');
  const waited = gate.opened().catch((error: unknown) => error);
  await vi.advanceTimersByTimeAsync(LIMITS.sessionLeaseMs + 2 * RETRY_MS);
  expect(await waited).toMatchObject({ code: 'NO_QUORUM' });
});

it.each(['ENOENT', 'SHUTTING_DOWN'] as const)('gives up at %s', async (code) => {
  const { gate } = refused(code);
  await vi.advanceTimersByTimeAsync(0);
  expect(gate.isClosed).toBe(false);
});
