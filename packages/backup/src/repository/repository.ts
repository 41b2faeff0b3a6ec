/** A repository that is open: its key, its config, and the encrypted objects outside packs. restic knows the first three, and passes over the others. */

import type { Store, StoredObject } from '@holdfast/object-store';
import { bytesText, codeOf, HoldfastError } from '@holdfast/protocol';
import {
  CIPHER_KEY_BYTES,
  type CipherKey,
  cipherKeyFrom,
  IV_BYTES,
  seal,
  unseal,
} from '../format/cipher.ts';
import { decodeConfig, encodeConfig, type RepositoryConfig } from '../format/config.ts';
import { decodeDocument, encodeDocument } from '../format/envelope.ts';
import { isStorageId, type StorageId, storageIdOf } from '../format/ids.ts';
import {
  decodeSlot,
  encodeSlot,
  makeSlot,
  openSlot,
  SALT_BYTES,
  SCRYPT_COST,
  type ScryptCost,
} from '../format/key-slot.ts';
import { choosePolynomial } from '../format/polynomial.ts';
import { timeText } from '../format/time.ts';
import { lockingStore, readNote } from '../object-lock/note.ts';
import { ownSurroundings, type Surroundings } from './surroundings.ts';

/** Key slots that are tried with a password, as many as restic tries. */
const KEY_SLOTS_MAX = 20;

/** Bytes of a key slot or of the config. restic writes less than a KiB. */
const SMALL_BYTES_MAX = 2 ** 20;
/** Bytes of a cluster's saved settings, before compression. A volume takes less than 600, and a cluster has at most 100,000. */
const SETTINGS_BYTES_MAX = 64 * 2 ** 20;

/** The folders of objects outside packs. */
export type ObjectFolder = 'index' | 'snapshots' | 'locks' | 'doomed' | 'holdfast';

/** Where and as whom to open. */
export interface RepositoryOptions {
  readonly store: Store;
  readonly password: string;
  readonly surroundings?: Surroundings;
}

/** Password check and decryption are done; holds no connection of its own. */
export class Repository {
  readonly store: Store;
  readonly config: RepositoryConfig;
  readonly key: CipherKey;
  readonly surroundings: Surroundings;
  /** Milliseconds for which Object Lock keeps each of its states; 0: it has none. */
  readonly lockPeriodMs: number;

  constructor(options: {
    readonly store: Store;
    readonly config: RepositoryConfig;
    readonly key: CipherKey;
    readonly surroundings: Surroundings;
    readonly lockPeriodMs?: number;
  }) {
    this.lockPeriodMs = options.lockPeriodMs ?? 0;
    this.store = options.store;
    this.config = options.config;
    this.key = options.key;
    this.surroundings = options.surroundings;
  }

  /** Seals under the repository's key with a fresh IV. */
  seal(plaintext: Uint8Array): Uint8Array {
    return seal(this.key, plaintext, this.surroundings.random(IV_BYTES));
  }

  /** Writes a document as an object of its own; durable when resolved. */
  async save(folder: ObjectFolder, document: unknown, signal?: AbortSignal): Promise<StorageId> {
    const bytes = this.seal(await encodeDocument(document, this.config.version));
    const id = storageIdOf(bytes);
    await this.store.put(`${folder}/${id}`, bytes, { sha256: id, ...(signal ? { signal } : {}) });
    return id;
  }

  /** Reads what {@link save} or restic wrote. NOT_FOUND when it is gone, CORRUPT when damaged. */
  async load(folder: ObjectFolder, id: StorageId, signal?: AbortSignal): Promise<unknown> {
    const key = `${folder}/${id}`;
    const bytesMax = folder === 'holdfast' ? SETTINGS_BYTES_MAX : undefined;
    const bytes = await (bytesMax === undefined
      ? this.store.get(key, undefined, signal)
      : getAtMost(this.store, key, bytesMax, signal));
    if (storageIdOf(bytes) !== id)
      throw new HoldfastError('CORRUPT', `${key} does not match its name`, { detail: { key } });
    return decodeDocument(unseal(this.key, bytes), key, bytesMax);
  }

  /** The ids of a folder's objects; names that are no ids are passed over. */
  async ids(folder: ObjectFolder | 'keys', signal?: AbortSignal): Promise<StorageId[]> {
    const ids: StorageId[] = [];
    for await (const { key } of this.store.list(`${folder}/`, signal)) {
      const name = key.slice(folder.length + 1);
      if (isStorageId(name)) ids.push(name);
    }
    return ids;
  }

  /** Adds a password; the id of its slot. */
  async addKey(password: string, cost: ScryptCost = SCRYPT_COST): Promise<StorageId> {
    return addSlot(this, password, cost);
  }
}

/** Throws CORRUPT for a larger object, of which it reads nothing. */
async function getAtMost(
  store: Store,
  key: string,
  bytesMax: number,
  signal: AbortSignal | undefined,
): Promise<Uint8Array> {
  refuseLarger({ key, bytes: (await store.size(key, signal)) ?? 0 }, bytesMax);
  return store.get(key, undefined, signal);
}

function refuseLarger({ key, bytes }: StoredObject, bytesMax: number): void {
  if (bytes <= bytesMax) return;
  const message = `${key} is too large: it has ${bytesText(bytes)}, and may have ${bytesText(bytesMax)}`;
  throw new HoldfastError('CORRUPT', message, { detail: { key } });
}

async function addSlot(
  { store, key, surroundings }: Pick<Repository, 'store' | 'key' | 'surroundings'>,
  password: string,
  cost: ScryptCost,
): Promise<StorageId> {
  if (password === '') throw new HoldfastError('EINVAL', 'the password of a repository is empty');
  const { random, nowMs, username, hostname } = surroundings;
  const slot = await makeSlot(key, password, {
    created: timeText(BigInt(nowMs()) * 1_000_000n),
    username,
    hostname,
    salt: random(SALT_BYTES),
    iv: random(IV_BYTES),
    cost,
  });
  const bytes = encodeSlot(slot);
  const id = storageIdOf(bytes);
  await store.put(`keys/${id}`, bytes, { sha256: id });
  return id;
}

/** For a place without a config: CORRUPT when it has backups. */
async function refuseLostConfig(store: Store): Promise<void> {
  for (const folder of ['snapshots/', 'index/'])
    for await (const { key } of store.list(folder))
      if (isStorageId(key.slice(folder.length)))
        throw new HoldfastError(
          'CORRUPT',
          'there are backups here, but the file config of their repository is missing; put a copy of it back, or name another place',
        );
}

/**
 * Makes a new repository of version 2 with one password. EEXIST when there is one, CORRUPT when one has
 * lost its config. The key slot is written first: a crash before the config leaves a place where init works again.
 */
export async function initRepository(
  options: RepositoryOptions & { readonly cost?: ScryptCost },
): Promise<Repository> {
  const { store, password, surroundings = ownSurroundings(), cost = SCRYPT_COST } = options;
  if ((await store.size('config')) !== undefined)
    throw new HoldfastError('EEXIST', 'there is a repository already; open it instead');
  const { random } = surroundings;
  const polynomial = choosePolynomial(() => Buffer.from(random(8)).readBigUInt64LE(0));
  const config: RepositoryConfig = {
    version: 2,
    id: Buffer.from(random(32)).toString('hex'),
    chunkerPolynomial: polynomial.toString(16),
  };
  const key = cipherKeyFrom(random(CIPHER_KEY_BYTES));
  const repository = new Repository({ store, config, key, surroundings });
  // With a new key they would look damaged, and a repair would remove them.
  await refuseLostConfig(store);
  const slot = await repository.addKey(password, cost);
  const outcome = await store.put('config', repository.seal(encodeConfig(config)));
  if (outcome === 'created') return repository;
  await store.delete(`keys/${slot}`);
  throw new HoldfastError('EEXIST', 'another process made the repository at the same time');
}

/** Whoever opens a repository that is under Object Lock locks all that they write. */
async function underItsLock(
  opened: ConstructorParameters<typeof Repository>[0],
  signal: AbortSignal | undefined,
): Promise<Repository> {
  const { store } = opened;
  const { periodMs = 0 } = (await readNote(opened, signal)) ?? {};
  // A copy in a directory has the note, too, and so has a past state.
  const isLocking = periodMs > 0 && store.versions !== undefined;
  return new Repository({
    ...opened,
    store: isLocking ? lockingStore(store, periodMs) : store,
    lockPeriodMs: periodMs,
  });
}

/** Opens what is there. NOT_FOUND without a repository, EACCES with a wrong password. */
export async function openRepository(
  options: RepositoryOptions,
  signal?: AbortSignal,
): Promise<Repository> {
  const { store, password, surroundings = ownSurroundings() } = options;
  let slots = 0;
  let keyDamage: HoldfastError | undefined;
  let configDamage: HoldfastError | undefined;
  for await (const { key: name, bytes } of store.list('keys/', signal)) {
    if (!isStorageId(name.slice('keys/'.length))) continue;
    if (slots++ >= KEY_SLOTS_MAX) break;
    let key: CipherKey | undefined;
    try {
      refuseLarger({ key: name, bytes }, SMALL_BYTES_MAX);
      key = await openSlot(decodeSlot(await store.get(name, undefined, signal)), password);
      if (key === undefined) continue;
      const config = decodeConfig(
        unseal(key, await getAtMost(store, 'config', SMALL_BYTES_MAX, signal)),
      );
      return await underItsLock({ store, config, key, surroundings }, signal);
    } catch (error) {
      if (key !== undefined && codeOf(error) === 'NOT_FOUND') await refuseLostConfig(store);
      // The next one may fit: an interrupted init leaves a key that opens nothing.
      if (!(error instanceof HoldfastError) || error.code !== 'CORRUPT') throw error;
      if (key === undefined)
        keyDamage = new HoldfastError(
          'CORRUPT',
          `the key file ${name} is damaged (${error.message}), and no other fits the password; only a copy of it opens the repository`,
          { cause: error },
        );
      else
        configDamage = new HoldfastError(
          'CORRUPT',
          `the file config of the repository is damaged (${error.message}); put a copy of it back`,
          { cause: error },
        );
    }
  }
  if (slots === 0 && (await store.size('config', signal)) !== undefined)
    throw new HoldfastError(
      'CORRUPT',
      'the files in keys/ of the repository are missing; put a copy of them back',
    );
  if (slots === 0)
    throw new HoldfastError('NOT_FOUND', 'there is no repository here; make one with init');
  throw (
    configDamage ??
    keyDamage ??
    new HoldfastError('EACCES', 'the password fits none of the keys of the repository')
  );
}
