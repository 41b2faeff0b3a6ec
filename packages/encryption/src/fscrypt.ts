/**
 * The kernel's encryption of directories: the calls of linux/fscrypt.h, as docs.kernel.org/filesystems/fscrypt.html
 * describes them. Each takes the descriptor of a directory, and throws an error with the `code` of its errno.
 */
import { ioctlSync } from '@holdfast/linux/ioctl';
import { getXattrOf, removeXattrOf, setXattrOf } from '@holdfast/linux/xattrs';

const SET_ENCRYPTION_POLICY = 0x800c6613;
const GET_ENCRYPTION_POLICY_EX = 0xc0096616;
const ADD_ENCRYPTION_KEY = 0xc0506617;
const GET_ENCRYPTION_KEY_STATUS = 0xc080661a;

const POLICY_V2 = 2;
const MODE_AES_256_XTS = 1;
const MODE_AES_256_CTS = 4;
const NAMES_PADDED_TO_32 = 3;
const KEY_SPEC_IDENTIFIER = 2;
const KEY_PRESENT = 2;
const WRAPPED_BYTES_MAX = 1024;

/** Bytes of a directory key: FSCRYPT_MAX_KEY_SIZE. */
export const DIRECTORY_KEY_BYTES = 64;

/** What the kernel derives from a directory key to name it: 32 hexadecimal digits. It is no secret. */
export type KeyIdentifier = string;

function codeOf(error: unknown): string {
  return (error as NodeJS.ErrnoException).code ?? '';
}

/** A structure of so many bytes that begins with `struct fscrypt_key_specifier`. */
function withKeySpecifier(bytes: number, identifier: KeyIdentifier = ''): Buffer {
  const argument = Buffer.alloc(bytes);
  argument.writeUInt32LE(KEY_SPEC_IDENTIFIER);
  argument.write(identifier, 8, 'hex');
  return argument;
}

/** Gives a key to the directory's file system, which has it until it is unmounted. */
export function addKey(fd: number, key: Uint8Array): KeyIdentifier {
  const argument = withKeySpecifier(80 + key.length);
  argument.writeUInt32LE(key.length, 40);
  argument.set(key, 80);
  try {
    ioctlSync(fd, ADD_ENCRYPTION_KEY, argument);
    return argument.toString('hex', 8, 24);
  } finally {
    argument.fill(0);
  }
}

/** Whether the directory's file system has this key. */
export function hasKey(fd: number, identifier: KeyIdentifier): boolean {
  const argument = withKeySpecifier(128, identifier);
  ioctlSync(fd, GET_ENCRYPTION_KEY_STATUS, argument);
  return argument.readUInt32LE(64) === KEY_PRESENT;
}

/** Has all that will be in an empty directory encrypted with a key that was added. That cannot be undone. */
export function setPolicy(fd: number, identifier: KeyIdentifier): void {
  const policy = Buffer.alloc(24);
  policy.set([POLICY_V2, MODE_AES_256_XTS, MODE_AES_256_CTS, NAMES_PADDED_TO_32]);
  policy.write(identifier, 8, 'hex');
  ioctlSync(fd, SET_ENCRYPTION_POLICY, policy);
}

/** The key that encrypts the directory. Undefined if there is none, or the policy is not of version 2. */
export function policyKey(fd: number): KeyIdentifier | undefined {
  const argument = Buffer.alloc(32);
  argument.writeUInt32LE(24);
  try {
    ioctlSync(fd, GET_ENCRYPTION_POLICY_EX, argument);
  } catch (error) {
    // File systems that know no encryption say so in many ways.
    if (['ENODATA', 'ENOTTY', 'ENOTSUP', 'ENOSYS', 'EINVAL'].includes(codeOf(error)))
      return undefined;
    throw error;
  }
  return argument[8] === POLICY_V2 ? argument.toString('hex', 16, 32) : undefined;
}

/** Named by its key, so that of two commands at once the loser cannot overwrite the winner's. */
function attributeOf(identifier: KeyIdentifier): string {
  return `user.holdfast.key.${identifier}`;
}

/** The wrapped key that is kept with the directory; undefined if there is none. */
export function readWrappedKey(fd: number, identifier: KeyIdentifier): Buffer | undefined {
  try {
    return getXattrOf(fd, attributeOf(identifier), WRAPPED_BYTES_MAX);
  } catch (error) {
    if (codeOf(error) === 'ENODATA') return undefined;
    throw error;
  }
}

/** Keeps a wrapped key with the directory, in place of the one before. It is durable after fsync. */
export function writeWrappedKey(fd: number, identifier: KeyIdentifier, wrapped: Uint8Array): void {
  setXattrOf(fd, attributeOf(identifier), wrapped);
}

/** Removes the wrapped key of a policy that could not be set, as far as that is possible. */
export function removeWrappedKey(fd: number, identifier: KeyIdentifier): void {
  removeXattrOf(fd, attributeOf(identifier));
}
