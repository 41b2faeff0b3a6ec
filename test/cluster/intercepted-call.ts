/** Lets a test delay, change or fail the calls that a client makes to the registry. */
import type { RegistryMethod, RegistryReply, RegistryRequest } from '@holdfast/api/client';
import type { CallRegistry, ClusterClient } from '@holdfast/client';
import { onTestFinished, vi } from 'vitest';

/** Has `handle` answer one method until the test ends. `pass` makes the real call. */
export function intercept<Method extends RegistryMethod>(
  client: ClusterClient,
  method: Method,
  handle: (
    request: RegistryRequest<Method>,
    pass: (request: RegistryRequest<Method>) => Promise<RegistryReply<Method>>,
  ) => Promise<RegistryReply<Method>>,
): void {
  // Another method may be intercepted already.
  const call = vi.isMockFunction(client.call)
    ? (client.call.getMockImplementation() as CallRegistry)
    : client.call;
  const spy = vi.spyOn(client, 'call').mockImplementation((called, request, ...rest) => {
    if (called !== method) return call(called, request, ...rest);
    return handle(request as RegistryRequest<Method>, (passed) => call(method, passed, ...rest));
  });
  onTestFinished(() => spy.mockRestore());
}
