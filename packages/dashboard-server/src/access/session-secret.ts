/** The secret that signs sessions. It follows from the key of the newest authority, so a replacement ends them all. */
import { readFileSync, statSync } from 'node:fs';
import { identityPath } from '@holdfast/data-directory/names';
import { authoritySecret } from '@holdfast/rpc/certificates';
import { pemBlocks } from '@holdfast/wire';

/**
 * Returns a function that gives the present secret. It looks at the file each time, since no old session may pass once the peer
 * has the new key. The kernel answers that from memory, also while the disk hangs. Throws when there is no key at first.
 */
export function sessionSecret(dataDirectory: string): () => Buffer {
  const path = identityPath(dataDirectory, 'caKey');
  const read = (): { readonly size: number; readonly secret: Buffer } => {
    const keys = readFileSync(path, 'latin1');
    const key = pemBlocks(keys).at(-1) ?? '';
    return { size: keys.length, secret: authoritySecret({ key }, 'dashboard sessions') };
  };
  let known = read();
  return () => {
    try {
      // Keys are only ever added.
      if (statSync(path).size !== known.size) known = read();
    } catch {
      // The disk has failed. The peer cannot have stored a new key on it then.
    }
    return known.secret;
  };
}
