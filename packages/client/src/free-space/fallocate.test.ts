import { LIMITS } from '@holdfast/protocol';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { type Allocation, allocateInSteps, isBlockClaim, isOneStep } from './fallocate.ts';

const STEP = LIMITS.allocateBytesMax;
const WHOLE: Allocation = { mode: 'allocate', keepSize: false, offset: 5, length: 2 * STEP + 1 };

async function steps(
  whole: Allocation,
  {
    availableBytes = Number.POSITIVE_INFINITY,
    signal,
  }: { availableBytes?: number; signal?: AbortSignal } = {},
): Promise<{ done: Allocation[]; refusal: unknown }> {
  const done: Allocation[] = [];
  const options = {
    availableBytes: async () => availableBytes,
    step: async (part: Allocation) => void done.push(part),
  };
  const refusal = await allocateInSteps(
    whole,
    options,
    signal === undefined ? {} : { signal },
  ).then(
    () => undefined,
    ({ code }: { code: string }) => code,
  );
  return { done, refusal };
}

describe('a long range of a file', () => {
  it('is reserved in steps, of which the last grows the file', async () => {
    const { done, refusal } = await steps(WHOLE);
    expect(refusal).toBeUndefined();
    expect(done).toEqual([
      { mode: 'allocate', keepSize: true, offset: 5, length: STEP },
      { mode: 'allocate', keepSize: true, offset: 5 + STEP, length: STEP },
      { mode: 'allocate', keepSize: false, offset: 5 + 2 * STEP, length: 1 },
    ]);
  });

  it('is refused as a whole when the volume has no space for it', async () => {
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    const outcome = steps(WHOLE, { availableBytes: 2 * STEP });
    await vi.runAllTimersAsync();
    expect(await outcome).toEqual({ done: [], refusal: 'EDQUOT' });
  });

  it('waits for the space of a file that was just removed', async () => {
    const rooms = [0, 0, WHOLE.length];
    const parts = { availableBytes: async () => rooms.shift() ?? 0, step: async () => {} };
    await expect(allocateInSteps(WHOLE, parts, {})).resolves.toBeUndefined();
  });

  it('is given up between two steps when the caller is killed', async () => {
    const signal = AbortSignal.abort();
    expect(await steps(WHOLE, { signal })).toEqual({ done: [], refusal: 'EINTR' });
  });

  it('needs no steps when it is made a hole', () => {
    expect(isOneStep(WHOLE)).toBe(false);
    expect(isOneStep({ ...WHOLE, mode: 'punch' })).toBe(true);
    expect(isOneStep({ ...WHOLE, length: STEP })).toBe(true);
  });
});

it('takes only a zero at the end of a block for a claim, so other bytes need no more space', () => {
  const claim = (byte: number) => isBlockClaim([{ offset: 8191, bytes: Uint8Array.of(byte) }]);
  expect(claim(0)).toBe(true);
  expect(claim(1)).toBe(false);
});
