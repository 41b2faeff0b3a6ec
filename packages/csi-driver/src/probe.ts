/** Lets `holdfast run` ask whether the driver works. */
import { callDriver } from './protocol/call.ts';

/** Resolves to what is wrong with the driver at a socket, or to undefined when it answers. It needs no cluster. */
export function probeCsiDriver(
  socketPath: string,
  signal: AbortSignal,
): Promise<string | undefined> {
  return callDriver(socketPath, 'Probe', {}, signal).then(
    () => undefined,
    () => 'it does not answer',
  );
}
