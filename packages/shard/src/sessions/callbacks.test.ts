import {
  type Command,
  INTERNAL_SESSION,
  type InodeNumber,
  type Operation,
  type SessionId,
  type SessionNotice,
  type VolumeNumber,
} from '@holdfast/protocol';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { SessionCallbacks } from './callbacks.ts';

const [A, B] = ['a'.repeat(16), 'b'.repeat(16)] as [SessionId, SessionId];
const FILE = { volume: 1 as VolumeNumber, ino: 2 as InodeNumber };

function leader() {
  const asked: { session: SessionId; question: string }[] = [];
  const questions = new SessionCallbacks((session: SessionId, notice: SessionNotice) => {
    if (notice.notice === 'confirm-locks') asked.push({ session, question: notice.question });
  });
  const outcome = (session: SessionId, signal?: AbortSignal): Promise<string> =>
    questions.ask(session, { notice: 'confirm-locks', ...FILE }, signal).then(
      ({ isUsed }) => (isUsed ? 'used' : 'confirmed'),
      (error: { code: string }) => error.code,
    );
  const applied = (session: SessionId, operation: Operation): void => {
    questions.applied({ session, operation } as Command);
  };
  return { asked, questions, outcome, applied };
}

describe('questions to sessions', () => {
  beforeEach(() => void vi.useFakeTimers());
  afterEach(() => void vi.useRealTimers());

  it('are repeated until their session answers, and nobody else can', async () => {
    const { asked, questions, outcome } = leader();
    const answer = outcome(A);
    await vi.advanceTimersByTimeAsync(2_000);
    expect(asked).toEqual(Array(3).fill({ session: A, question: asked[0]?.question }));
    const { question } = asked[0]!;
    questions.answered(B, question);
    questions.answered(A, 'another');
    await vi.advanceTimersByTimeAsync(1_000);
    expect(asked).toHaveLength(4);
    questions.answered(A, question);
    expect(await answer).toBe('confirmed');
    await vi.advanceTimersByTimeAsync(5_000);
    expect(asked).toHaveLength(4);
  });

  it('are answered by the end of their session', async () => {
    const { outcome, applied } = leader();
    const [first, second] = [outcome(A), outcome(B)];
    applied(INTERNAL_SESSION, { op: 'expire-session', expired: A });
    expect(await first).toBe('confirmed');
    applied(B, { op: 'close-session' });
    expect(await second).toBe('confirmed');
  });

  it('tell whether what was asked for is still used', async () => {
    const { asked, questions, outcome } = leader();
    const answer = outcome(A);
    questions.answered(A, asked[0]!.question, { isUsed: true });
    expect(await answer).toBe('used');
  });

  it('are not asked for who has given up before', async () => {
    const { asked, outcome } = leader();
    const answer = outcome(A, AbortSignal.abort());
    expect(asked).toEqual([]);
    expect(await answer).toBe('EINTR');
  });

  it('end with leadership, and with who asked', async () => {
    const { questions, outcome } = leader();
    const caller = new AbortController();
    const [first, second] = [outcome(A, caller.signal), outcome(A)];
    caller.abort();
    expect(await first).toBe('EINTR');
    questions.release();
    expect(await second).toBe('NOT_LEADER');
  });
});
