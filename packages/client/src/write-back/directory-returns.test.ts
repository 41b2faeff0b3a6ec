import { HoldfastError, type InodeNumber, LIMITS } from '@holdfast/protocol';
import { beforeEach, expect, it, vi } from 'vitest';
import { ChangeGate } from './change-gate.ts';
import { DirectoryReturns } from './directory-returns.ts';

const [A, B, C] = [2, 3, 4] as [InodeNumber, InodeNumber, InodeNumber];
const OUTAGE = new HoldfastError('NOT_LEADER');
const send = vi.fn<() => Promise<void>>();
const commit = vi.fn<() => Promise<void>>();
let returns: DirectoryReturns;
let returned: (readonly InodeNumber[])[];

beforeEach(() => {
  vi.resetAllMocks();
  const gate = new ChangeGate();
  returned = [];
  returns = new DirectoryReturns({
    delegation: {
      returnDirectories: async (directories: readonly InodeNumber[]) => {
        await commit();
        returned.push(directories);
      },
    },
    afterSending: (act) =>
      gate.exclusively(async () => {
        await send();
        await act();
      }),
  });
});

it('returns in one command what is recalled while changes are sent', async () => {
  await Promise.all([returns.add(A), returns.add(B), returns.add(A), returns.add(C)]);
  expect(returned).toEqual([[A, B, C]]);
});

it('returns in the next command what is recalled while one is on its way', async () => {
  let late: Promise<void> | undefined;
  commit.mockImplementationOnce(async () => {
    late = returns.add(B);
  });
  await returns.add(A);
  await late;
  expect(returned).toEqual([[A], [B]]);
});

it('begins another command when one is full, and lets later ones join that', async () => {
  const many = Array.from(
    { length: LIMITS.delegatedDirectoriesMax },
    (_, i) => (10 + i) as InodeNumber,
  );
  const sent = Promise.withResolvers<void>();
  send.mockResolvedValueOnce().mockReturnValueOnce(sent.promise);
  const full = many.map((directory) => returns.add(directory));
  const next = returns.add(A);
  await Promise.all(full);
  const joined = returns.add(B);
  sent.resolve();
  await Promise.all([next, joined]);
  expect(returned).toEqual([many, [A, B]]);
});

it.each([
  ['sending', send],
  ['the command', commit],
])('tells all who wait when %s fails, and begins anew', async (_, step) => {
  step.mockRejectedValueOnce(OUTAGE);
  const failed = { status: 'rejected', reason: OUTAGE };
  expect(await Promise.allSettled([returns.add(A), returns.add(B)])).toEqual([failed, failed]);
  await returns.add(A);
  expect(returned).toEqual([[A]]);
});
