import {
  HoldfastError,
  type SessionId,
  type SessionNotice,
  type VolumeNumber,
} from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import { SessionCallbacks } from './callbacks.ts';
import { waitUntilLeft } from './single-host.ts';

const A = 'a'.repeat(16) as SessionId;

/** Wants a volume that h1 uses; `answer` is what h1 says, if anything. */
function want({
  answer,
  isAttached = false,
  waitMs = 60_000,
}: {
  answer?: boolean;
  isAttached?: boolean;
  waitMs?: number;
}) {
  const questions: SessionCallbacks = new SessionCallbacks((session, notice: SessionNotice) => {
    if (notice.notice !== 'volume-wanted' || answer === undefined) return;
    expect(notice.isAttached).toBe(isAttached);
    queueMicrotask(() => questions.answered(session, notice.question, { isUsed: answer }));
  });
  const detail = { usedBy: 'h1', isAttached, sessions: [A] };
  const refusal = new HoldfastError('DELEGATED', "volume 'db' is in use on h1", { detail });
  const left = waitUntilLeft(questions, {
    volume: 1 as VolumeNumber,
    refusal,
    waitMs,
    signal: undefined,
  });
  return { questions, left };
}

describe('a volume that another host uses', () => {
  it('is free when that host leaves it, or its session ends', async () => {
    await want({ answer: false }).left;
    const { questions, left } = want({});
    questions.applied({ operation: { op: 'expire-session', expired: A } } as never);
    await left;
  });

  it('is refused with the name of that host, and what to do', async () => {
    await expect(want({ answer: true }).left).rejects.toMatchObject({
      code: 'EBUSY',
      message: expect.stringMatching(/'db' is in use on h1.*close the files/),
      detail: { usedBy: 'h1', isSilent: false },
    });
    const attached = want({ answer: true, isAttached: true }).left;
    await expect(attached).rejects.toThrow('stop the containers');
  });

  it('is refused with the time at which it is free when that host does not answer', async () => {
    await expect(want({ waitMs: 1 }).left).rejects.toMatchObject({
      code: 'EBUSY',
      message: expect.stringMatching(/does not answer; try again in a minute: .* 10 s after/),
      detail: { usedBy: 'h1', isSilent: true },
    });
  });
});
