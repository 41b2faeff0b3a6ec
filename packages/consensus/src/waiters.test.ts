import type { LogIndex, Term } from '@holdfast/raft';
import { describe, expect, it } from 'vitest';
import { ProposalWaiters, waiter } from './waiters.ts';

describe('a proposal', () => {
  function propose(waiters: ProposalWaiters, index: number, term: number): Promise<unknown> {
    const caller = waiter(undefined);
    waiters.add({ index: index as LogIndex, term: term as Term }, caller, 1_000);
    return caller.promise;
  }

  it('is lost when another entry is committed in its place', async () => {
    const waiters = new ProposalWaiters();
    const outcome = propose(waiters, 5, 1);
    waiters.applied(5 as LogIndex, 2 as Term, 'of another leader');
    await expect(outcome).rejects.toMatchObject({ code: 'NOT_LEADER' });
  });

  it('has an unknown outcome when it is only truncated here (Raft paper, figure 8)', async () => {
    const waiters = new ProposalWaiters();
    const outcome = propose(waiters, 7, 1);
    void propose(waiters, 7, 3);
    await expect(outcome).rejects.toMatchObject({ code: 'UNKNOWN_OUTCOME' });
  });
});
