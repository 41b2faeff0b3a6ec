import { expect, it } from 'vitest';
import { PendingRequest } from './pending-request.ts';

it('ends the second step of a request that was sent again, which an earlier daemon may have taken', () => {
  const stepsOf = (isResent: boolean) =>
    new PendingRequest({ requestId: 2, isResent } as never, 'create', 0).steps;
  expect([stepsOf(false), stepsOf(true)]).toEqual([[2], [2, 3]]);
});
