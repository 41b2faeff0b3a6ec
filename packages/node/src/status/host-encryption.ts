/** Tells what encrypts the data of this host. */
import { join } from 'node:path';
import { type Encryption, encryptionOf } from '@holdfast/encryption';
import { DATA_NAMES } from '../membership/data-directory.ts';

/** Looks once, so that a disk that hangs later holds no status up. Another disk may be mounted at any of these folders. */
export function hostEncryption(dataDirectory: string): () => Encryption {
  const folders = [DATA_NAMES.identity, DATA_NAMES.log, DATA_NAMES.state, DATA_NAMES.chunks];
  const found = folders.map((name) => encryptionOf(join(dataDirectory, name)));
  return () => (found.includes('none') ? 'none' : (found[0] ?? 'none'));
}
