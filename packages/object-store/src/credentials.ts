/** Finds S3 credentials where users of AWS tools expect them to be found. */
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { HoldfastError } from '@holdfast/protocol';
import { savedBytes } from '@holdfast/protocol/saved-text';

/** What requests are signed with. */
export interface S3Credentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string;
}

/** Gives credentials that are valid now. */
export type CredentialSource = () => Promise<S3Credentials>;

/** Variables of a process, as `process.env` has them. */
export type Environment = Readonly<Record<string, string | undefined>>;

/** Milliseconds that the metadata service of a machine or container gets to answer. */
const METADATA_TIMEOUT_MS = 2000;

/** Credentials that do not change. */
export function fixedCredentials(credentials: S3Credentials): CredentialSource {
  return async () => credentials;
}

/**
 * The keys in `env`, or else what the default chain of AWS's SDK finds on this host: a profile, a web identity, the role of the
 * container or of the machine. The SDK renews credentials that expire. The source throws BAD_CONFIG when there are none.
 *
 * Only the keys and AWS_PROFILE are taken from `env`. It may come from the cluster, which must not be able to name a file
 * with profiles: a profile can run a program.
 */
export function credentialChain(env: Environment = process.env): CredentialSource {
  const { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey } = env;
  const { AWS_SESSION_TOKEN: sessionToken, AWS_PROFILE: profile } = env;
  if (accessKeyId && secretAccessKey)
    return fixedCredentials({
      accessKeyId,
      secretAccessKey,
      ...(sessionToken && { sessionToken }),
    });
  let loading: Promise<CredentialSource> | undefined;
  return async () => {
    loading ??= loadDefaultChain(profile);
    const source = await loading;
    return source().catch((cause: unknown) => {
      const why = cause instanceof Error ? cause.message : String(cause);
      throw new HoldfastError(
        'BAD_CONFIG',
        `no S3 credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, a shared credentials file, or a role of the machine (${why})`,
        { cause },
      );
    });
  };
}

/** The variables that name files which the SDK reads whole. */
const SDK_FILES = [
  'AWS_SHARED_CREDENTIALS_FILE',
  'AWS_CONFIG_FILE',
  'AWS_WEB_IDENTITY_TOKEN_FILE',
  'AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE',
];

/** Throws BAD_CONFIG if one of them is too large, or endless. One that is missing is the SDK's matter. */
async function refuseLargeFiles(): Promise<void> {
  for (const name of SDK_FILES) {
    const path = process.env[name] ?? '';
    const found = await stat(path).catch(() => undefined);
    // A pipe can be read only once.
    if (found?.isFile() || found?.isCharacterDevice())
      await savedBytes(createReadStream(path), `${name}=${path}`).catch((error: unknown) => {
        if (error instanceof HoldfastError) throw error;
      });
  }
}

/** The SDK is large, so only a process that needs it loads it. */
async function loadDefaultChain(profile: string | undefined): Promise<CredentialSource> {
  const { defaultProvider } = await import('@aws-sdk/credential-provider-node');
  // A worker runs for months, and must see keys that were changed in the file.
  const options = { ignoreCache: true, timeout: METADATA_TIMEOUT_MS };
  const provider = defaultProvider({ ...options, ...(profile && { profile }) });
  return async () => {
    await refuseLargeFiles();
    const { accessKeyId, secretAccessKey, sessionToken } = await provider();
    return { accessKeyId, secretAccessKey, ...(sessionToken && { sessionToken }) };
  };
}
