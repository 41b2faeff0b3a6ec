/** Unlocks the added disks of this host, and tells what encrypts its data. */

import { stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { DATA_NAMES } from '@holdfast/data-directory/names';
import { type Encryption, encryptionOf, unlockDirectory } from '@holdfast/encryption';
import { HoldfastError } from '@holdfast/protocol';

/** Looks at a disk only when that is opened, so that one which hangs later holds no status up. */
export class HostEncryption {
  readonly #dataDirectory: string;
  #home: Encryption | undefined;
  /** By the path of an added disk. */
  readonly #added = new Map<string, Encryption>();

  constructor(dataDirectory: string) {
    this.#dataDirectory = dataDirectory;
  }

  /** Unlocks the directory of segments of an added disk. Throws EACCES, which says "locked" and why. */
  async open(directory: string): Promise<void> {
    // The kernel has it in memory afterwards, so the calls that cannot wait beside the event loop do not wait.
    await stat(directory);
    await unlockDirectory(directory);
    this.#added.set(dirname(directory), encryptionOf(directory));
  }

  /** Throws CONFLICT for the directory of segments of a new disk that would keep the data of an encrypted host in the clear. */
  refusePlain(directory: string): void {
    if (this.#ofHome() === 'none' || encryptionOf(directory) !== 'none') return;
    throw new HoldfastError(
      'CONFLICT',
      `this host's data is encrypted, and ${dirname(directory)} is not; on this host, add it with --key-file or --key-command, or put LUKS beneath it`,
    );
  }

  /** What encrypts the data directory, or `none` if that or one of these disks is plain. */
  of(disks: readonly { readonly path: string }[]): Encryption {
    return disks.some(({ path }) => this.#added.get(path) === 'none') ? 'none' : this.#ofHome();
  }

  /** Another disk may be mounted at any of these folders. */
  #ofHome(): Encryption {
    if (this.#home !== undefined) return this.#home;
    const folders = [DATA_NAMES.identity, DATA_NAMES.log, DATA_NAMES.state, DATA_NAMES.chunks];
    const found = folders.map((name) => encryptionOf(join(this.#dataDirectory, name)));
    this.#home = found.includes('none') ? 'none' : (found[0] ?? 'none');
    return this.#home;
  }
}
