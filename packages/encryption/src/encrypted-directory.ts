/** Encrypts a directory, unlocks it, and changes its key. */
import { randomBytes } from 'node:crypto';
import { constants, statSync } from 'node:fs';
import { type FileHandle, open, readdir } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { makeDirectory } from '@holdfast/durable/files';
import { describeFailure, HoldfastError } from '@holdfast/protocol';
import { isOnLuks, isStolenWith } from './block-devices.ts';
import {
  addKey,
  DIRECTORY_KEY_BYTES,
  type KeyIdentifier,
  policyKey,
  readWrappedKey,
  removeWrappedKey,
  setPolicy,
  writeWrappedKey,
} from './fscrypt.ts';
import {
  bareKey,
  forgetKeySource,
  isTyped,
  type KeySource,
  keySourceIn,
  notedKeySources,
  noteKeySources,
  readKey,
  sourceText,
} from './key-source.ts';
import { isLocked, keyStateOf, lockedError } from './locked.ts';
import { unwrapKey, wrapKey } from './wrapped-key.ts';

/** Milliseconds between two looks whether somebody has unlocked a directory, and between two tries to get its key. */
const LOOK_MS = 200;
const RETRY_MS = 5_000;

/** What encrypts the files of a directory. `none`: nothing that can be seen from here. */
export type Encryption = 'fscrypt' | 'luks' | 'none';

/** A directory that is open, with the key of its policy. */
interface Encrypted {
  readonly path: string;
  readonly directory: FileHandle;
  readonly identifier: KeyIdentifier;
}

/** What encrypts a directory; `none` too when it cannot be reached. */
export function encryptionOf(path: string): Encryption {
  if (keyStateOf(path) !== undefined) return 'fscrypt';
  try {
    return isOnLuks(statSync(path, { bigint: true }).dev) ? 'luks' : 'none';
  } catch {
    return 'none';
  }
}

/**
 * Has the kernel encrypt all that will be in an empty directory, which is made if need be, and notes where the key comes
 * from. A directory that this key opens already is only unlocked. Durable when it resolves. Throws BAD_CONFIG for a key or a
 * file system that will not do, CONFLICT for a directory that has plain files or another key.
 */
export async function encryptDirectory(path: string, source: KeySource): Promise<void> {
  const secret = await readLastingKey(source);
  await makeDirectory(path, 0o700);
  refuseKeyOnDisk(source, path);
  await using directory = await open(path, constants.O_DIRECTORY);
  const present = policyKey(directory.fd);
  if (present !== undefined) {
    const key = await unwrapAsSaved(wrappedKeyOf({ path, directory, identifier: present }), secret);
    if (key === undefined)
      throw new HoldfastError(
        'CONFLICT',
        `${path} is encrypted with another key; give that one, or remove the directory if it holds nothing that you need`,
      );
    addKey(directory.fd, key);
    return noteKeySources(present, [source]);
  }
  await refuseFiles(path);
  refuseUnseenBytes(secret, source);
  const key = randomBytes(DIRECTORY_KEY_BYTES);
  let identifier: KeyIdentifier | undefined;
  try {
    identifier = addKey(directory.fd, key);
    writeWrappedKey(directory.fd, identifier, await wrapKey(key, secret));
    await directory.sync();
    await noteKeySources(identifier, [source]);
    setPolicy(directory.fd, identifier);
  } catch (error) {
    if (identifier !== undefined) {
      removeWrappedKey(directory.fd, identifier);
      await forgetKeySource(identifier);
    }
    throw explained(error, path);
  }
  await directory.sync();
}

async function refuseFiles(path: string): Promise<void> {
  const [name, ...others] = await readdir(path);
  if (name === undefined) return;
  if (name === 'lost+found' && others.length === 0) throw topOfFileSystem(path);
  throw new HoldfastError(
    'CONFLICT',
    `${path} is not empty, and only an empty directory can be encrypted; for a host that is a member already, see docs/how-to/encrypt.md`,
  );
}

function topOfFileSystem(path: string): HoldfastError {
  return new HoldfastError(
    'BAD_CONFIG',
    `${path} is the top of its file system, which cannot be encrypted; use a directory below it`,
  );
}

function explained(error: unknown, path: string): unknown {
  const { code, syscall } = error as NodeJS.ErrnoException;
  // What node:fs throws names its own path.
  if (syscall !== undefined) return error;
  if (code === 'EPERM') return topOfFileSystem(path);
  if (code !== 'ENOTSUP' && code !== 'ENOTTY') return error;
  return new HoldfastError(
    'BAD_CONFIG',
    `the file system of ${path} cannot encrypt; use ext4 with the feature 'encrypt' ('mkfs.ext4 -O encrypt DEVICE', or 'tune2fs -O encrypt DEVICE' while it is not mounted), or put LUKS beneath it and give no key`,
    { cause: error },
  );
}

/** A source that gives another key each time would lock the directory for good at the next boot. */
async function readLastingKey(source: KeySource): Promise<Buffer> {
  const key = await readKey(source);
  if (isTyped(source) || key.equals(await readKey(source))) return key;
  throw new HoldfastError(
    'BAD_CONFIG',
    `${sourceText(source)} gives another key each time; it must always give the same`,
  );
}

/** They would be part of the key, and missing from the copy in a password manager. */
function refuseUnseenBytes(secret: Buffer, source: KeySource): void {
  if (bareKey(secret).equals(secret)) return;
  throw new HoldfastError(
    'BAD_CONFIG',
    `${sourceText(source)} gives a key with a byte order mark, a carriage return, or blanks at an end; save it as plain UTF-8 without them`,
  );
}

/** A key also opens a directory after an editor has saved it again. */
async function unwrapAsSaved(wrapped: Buffer, secret: Buffer): Promise<Buffer | undefined> {
  const [key, bare] = [await unwrapKey(wrapped, secret), bareKey(secret)];
  return key ?? (bare.equals(secret) ? undefined : unwrapKey(wrapped, bare));
}

function refuseKeyOnDisk(source: KeySource, path: string): void {
  if (!('file' in source) || isTyped(source)) return;
  const deviceOf = (file: string): bigint => statSync(file, { bigint: true }).dev;
  if (!isStolenWith(deviceOf(source.file), deviceOf(path))) return;
  throw new HoldfastError(
    'BAD_CONFIG',
    `the key file ${source.file} lies on the same disk as ${path}, so a thief would have both; keep it on another disk, or use --key-command`,
  );
}

function wrappedKeyOf({ path, directory, identifier }: Encrypted): Buffer {
  const wrapped = readWrappedKey(directory.fd, identifier);
  if (wrapped !== undefined) return wrapped;
  throw new HoldfastError(
    'CONFLICT',
    `Holdfast has not encrypted ${path} itself; use the tool that has, or the directory above`,
  );
}

/** What is tried when no key is given: the host's note, then HOLDFAST_KEY_FILE or HOLDFAST_KEY_COMMAND. */
async function knownSources(identifier: KeyIdentifier): Promise<KeySource[]> {
  const set = keySourceIn(process.env['HOLDFAST_KEY_FILE'], process.env['HOLDFAST_KEY_COMMAND']);
  return [...(await notedKeySources(identifier)), ...(set === undefined ? [] : [set])];
}

/** Where the key of an encrypted directory comes from, as far as the host knows. */
export async function keySourceFor(path: string): Promise<KeySource | undefined> {
  const identifier = keyStateOf(path)?.identifier;
  return identifier === undefined ? undefined : (await knownSources(identifier))[0];
}

/** The directory key, or why there is none. */
async function directoryKeyOf(encrypted: Encrypted, given?: KeySource): Promise<Buffer | string> {
  const wrapped = wrappedKeyOf(encrypted);
  const reasons = new Set<string>();
  for (const source of given === undefined ? await knownSources(encrypted.identifier) : [given]) {
    try {
      const key = await unwrapAsSaved(wrapped, await readKey(source));
      if (key !== undefined) return key;
      reasons.add(`${sourceText(source)} gives the wrong key`);
    } catch (error) {
      reasons.add(describeFailure(error));
    }
  }
  return [...reasons].join('; ') || 'this host does not know where its key comes from';
}

/**
 * Gives the kernel the key of a locked directory, from `given` or from where the host knows it to be. It stays unlocked until
 * its file system is unmounted. Writes nothing, and does nothing for any other path. Throws EACCES, which says "locked" and why.
 */
export async function unlockDirectory(path: string, given?: KeySource): Promise<void> {
  const state = keyStateOf(path);
  if (state?.isLocked !== true) return;
  await using directory = await open(path, constants.O_DIRECTORY);
  const key = await directoryKeyOf({ path, directory, identifier: state.identifier }, given);
  if (typeof key === 'string') throw lockedError(path, key);
  addKey(directory.fd, key);
}

/**
 * Throws CONFLICT for a directory that Holdfast has encrypted, and that this host could not unlock again by itself. One that was
 * emptied stays encrypted, and open until the next boot, so nothing else would show that its key is gone.
 */
export async function refuseForgottenKey(path: string): Promise<void> {
  const identifier = keyStateOf(path)?.identifier;
  if (identifier === undefined) return;
  await using directory = await open(path, constants.O_DIRECTORY);
  if (readWrappedKey(directory.fd, identifier) === undefined) return;
  const key = await directoryKeyOf({ path, directory, identifier });
  if (typeof key !== 'string') return;
  throw new HoldfastError(
    'CONFLICT',
    `${path} is encrypted, and would be locked after the next boot: ${key}; give its key with --key-file or --key-command, or remove the directory itself and create it again`,
  );
}

/** Resolves when a directory is not locked, whoever has unlocked it. Meanwhile it tries to, and tells each new reason why it cannot. */
export async function untilUnlocked(path: string, tell: (reason: string) => void): Promise<void> {
  let told = '';
  while (isLocked(path)) {
    const reason = await unlockDirectory(path).then(() => told, describeFailure);
    if (reason !== told) tell(reason);
    told = reason;
    for (let waitedMs = 0; waitedMs < RETRY_MS && isLocked(path); waitedMs += LOOK_MS)
      await sleep(LOOK_MS);
  }
}

/**
 * Wraps the keys of directories with another key of the operator; their files stay as they are, and may be in use. `old` is
 * needed where the host does not know it. Nothing is changed unless all directories can be opened, and after a crash the host
 * still unlocks each by itself. Throws BAD_CONFIG, CONFLICT, EACCES.
 */
export async function changeKey(
  paths: readonly string[],
  source: KeySource,
  old?: KeySource,
): Promise<void> {
  const secret = await readLastingKey(source);
  refuseUnseenBytes(secret, source);
  await using opened = new AsyncDisposableStack();
  const changes: (Encrypted & { readonly wrapped: Buffer })[] = [];
  for (const path of paths) {
    const identifier = keyStateOf(path)?.identifier;
    if (identifier === undefined)
      throw new HoldfastError(
        'CONFLICT',
        `${path} has no key to change; see docs/how-to/encrypt.md`,
      );
    refuseKeyOnDisk(source, path);
    const encrypted = {
      path,
      identifier,
      directory: opened.use(await open(path, constants.O_DIRECTORY)),
    };
    const key = await directoryKeyOf(encrypted, old);
    if (typeof key === 'string')
      throw new HoldfastError(
        'EACCES',
        `the key of ${path} is unchanged: ${key}; name the present key with --key-file or --key-command`,
      );
    changes.push({ ...encrypted, wrapped: await wrapKey(key, secret) });
  }
  for (const { directory, identifier, wrapped } of changes) {
    const before = old === undefined ? await notedKeySources(identifier) : [old];
    await noteKeySources(identifier, [source, ...before]);
    writeWrappedKey(directory.fd, identifier, wrapped);
    await directory.sync();
    await noteKeySources(identifier, [source]);
  }
}
