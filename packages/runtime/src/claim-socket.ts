/** Prepares the path of a socket. */
import { existsSync, mkdirSync, rmSync, statSync } from 'node:fs';
import { connect } from 'node:net';
import { dirname } from 'node:path';
import { HoldfastError, LIMITS } from '@holdfast/protocol';

/** Throws BAD_CONFIG for a path that is too long for a socket. Node.js would cut it off in silence. */
export function checkSocketPath(path: string): void {
  if (Buffer.byteLength(path) <= LIMITS.socketPathBytesMax) return;
  throw new HoldfastError(
    'BAD_CONFIG',
    `the path ${path} has more than ${LIMITS.socketPathBytesMax} bytes, too long for a socket; name a shorter one, or a shorter --data`,
  );
}

/** Removes the socket of a process that was killed. Throws PORT_IN_USE if it is served, and BAD_CONFIG for any other file. */
export async function claimSocket(socketPath: string): Promise<void> {
  checkSocketPath(socketPath);
  mkdirSync(dirname(socketPath), { recursive: true });
  if (!existsSync(socketPath)) return;
  if (!statSync(socketPath).isSocket()) {
    throw new HoldfastError('BAD_CONFIG', `${socketPath} is there and is not a socket: remove it`);
  }
  if (await isServed(socketPath)) {
    throw new HoldfastError(
      'PORT_IN_USE',
      `Holdfast is running already on this host (a process serves ${socketPath}); see 'holdfast status', or stop that one before you start another`,
    );
  }
  rmSync(socketPath, { force: true });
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
