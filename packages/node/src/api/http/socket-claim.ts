/** Makes room for a unix socket. */
import { rm, stat } from 'node:fs/promises';
import { connect } from 'node:net';
import { HoldfastError } from '@holdfast/protocol';
import { checkSocketPath } from '../../membership/data-directory.ts';

/** Removes the socket of a process that died; one that is served is left alone. Throws PORT_IN_USE, BAD_CONFIG. */
export async function claimSocket(path: string): Promise<void> {
  checkSocketPath(path);
  const isThere = await stat(path).then(
    () => true,
    () => false,
  );
  if (!isThere) return;
  const isServed = await new Promise<boolean>((resolve) => {
    const probe = connect(path, () => {
      probe.destroy();
      resolve(true);
    });
    probe.once('error', () => resolve(false));
  });
  if (isServed)
    throw new HoldfastError('PORT_IN_USE', `another process serves ${path}; stop it first`);
  await rm(path, { force: true });
}
