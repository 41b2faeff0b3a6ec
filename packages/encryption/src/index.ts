export {
  changeKey,
  type Encryption,
  encryptDirectory,
  encryptionOf,
  keySourceFor,
  refuseForgottenKey,
  unlockDirectory,
  untilUnlocked,
} from './encrypted-directory.ts';
export { type KeySource, keySourceIn } from './key-source.ts';
