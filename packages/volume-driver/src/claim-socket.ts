/** Prepares the path of a socket. */
import { existsSync, mkdirSync, rmSync, statSync } from 'node:fs';
import { connect } from 'node:net';
import { dirname } from 'node:path';
import { HoldfastError } from '@holdfast/protocol';

/** Makes way for the socket: a file that nobody serves is the rest of a driver that was killed. PORT_IN_USE, BAD_CONFIG. */
export async function claimSocket(socketPath: string): Promise<void> {
  // sun_path of unix(7) has 108 bytes with the final zero; node cuts longer ones off in silence.
  if (Buffer.byteLength(socketPath) > 107) {
    throw new HoldfastError(
      'BAD_CONFIG',
      `the socket's path has more than 107 bytes: ${socketPath}`,
    );
  }
  mkdirSync(dirname(socketPath), { recursive: true });
  if (!existsSync(socketPath)) return;
  if (!statSync(socketPath).isSocket()) {
    throw new HoldfastError('BAD_CONFIG', `${socketPath} is there and is not a socket: remove it`);
  }
  if (await isServed(socketPath)) {
    throw new HoldfastError(
      'PORT_IN_USE',
      `Holdfast is running already on this host (its volume driver serves ${socketPath}); see 'holdfast status', or stop that one before you start another`,
    );
  }
  rmSync(socketPath);
}

/** Whether a process listens there; it need not answer. */
export function isServed(socketPath: string): Promise<boolean> {
  return new Promise<boolean>((resolve) => {
    const probe = connect(socketPath);
    probe.once('connect', () => {
      probe.destroy();
      resolve(true);
    });
    probe.once('error', () => resolve(false));
  });
}
