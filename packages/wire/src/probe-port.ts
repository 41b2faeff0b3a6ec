/** Finds out whether a port is open, without a word to the process behind it. */
import { connect } from 'node:net';
import { hostAndPortOf, lookUpPeer } from './host-names.ts';

/**
 * Why no connection to host:port is taken, such as ECONNREFUSED; 'no answer' when `signal` ends the wait. Undefined when it
 * is taken, which a kernel does however busy the process is. Never throws.
 */
export function probePort(address: string, signal: AbortSignal): Promise<string | undefined> {
  return new Promise<string | undefined>((resolve) => {
    const socket = connect({ ...hostAndPortOf(address), lookup: lookUpPeer, signal }, () => {
      socket.destroy();
      resolve(undefined);
    });
    socket.on('error', (error: NodeJS.ErrnoException) =>
      resolve(signal.aborted ? 'no answer' : (error.code ?? error.message)),
    );
  }).catch(String); // an address that is none is as bad as a closed port
}
