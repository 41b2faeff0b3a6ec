export { refusalAdvice, VERSIONS_ADVICE } from './advice.ts';
export { type AzureOptions, AzureStore } from './azure.ts';
export { type AzureAccount, azureAccount } from './azure-account.ts';
export {
  type Bandwidth,
  type BandwidthSurroundings,
  limitBandwidth,
  limitStream,
} from './bandwidth.ts';
export {
  type CredentialSource,
  credentialChain,
  fixedCredentials,
  type S3Credentials,
} from './credentials.ts';
export { DirectoryStore } from './directory.ts';
export { bucketAdvice, type PlacedOptions, storeAt } from './place.ts';
export { RETRY_POLICY, type RetryPolicy, type RetrySurroundings } from './retry.ts';
export { regionIn, type S3Options, S3Store } from './s3.ts';
export type {
  ObjectRange,
  ObjectVersion,
  PutOptions,
  Store,
  StoredObject,
  VersionLock,
  VersionName,
  Versions,
} from './store.ts';
