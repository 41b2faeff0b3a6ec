/** Opens backup repositories as the command line names them: place, password, credentials. */

import { createReadStream, existsSync } from 'node:fs';
import { resolve } from 'node:path';
import {
  lifeOf,
  mayBeIntrusion,
  openRepository,
  ownSurroundings,
  pastStore,
  type Repository,
} from '@holdfast/backup';
import { isMember } from '@holdfast/data-directory/names';
import { directoryOf, insideClusterText, isInsideCluster } from '@holdfast/durable/inside-cluster';
import {
  azureAccount,
  type Bandwidth,
  bucketAdvice,
  credentialChain,
  limitBandwidth,
  RETRY_POLICY,
  refusalAdvice,
  regionIn,
  type Store,
  storeAt,
} from '@holdfast/object-store';
import {
  codeOf,
  describeFailure,
  HoldfastError,
  isRepositoryName,
  type RepositoryAccess,
  type RepositoryRecord,
} from '@holdfast/protocol';
import { savedBytes, savedText } from '@holdfast/protocol/saved-text';
import { refuseContainerPath, unseenNote } from '../container-files.ts';
import { connectToCluster } from '../this-host.ts';
import { doubtAboutKept, type Passwords, passwordFileOf, passwordsOf } from './password.ts';

export { VERSIONS_ADVICE } from '@holdfast/object-store';

/** Options of every command that works with a repository. */
export interface PlaceOptions {
  readonly repo: string;
  readonly passwordFile?: string;
  readonly s3Region?: string;
  readonly s3Ca?: string;
  readonly s3Style?: 'path' | 'host';
  readonly azureEndpoint?: string;
  readonly azureCa?: string;
  readonly limitUpload?: number;
  readonly limitDownload?: number;
  readonly retryLock: number;
  /** See {@link Opening.asOfMs}. Only commands that read have it. */
  readonly asOf?: number;
}

type Environment = Readonly<Record<string, string | undefined>>;

/** As long as restic waits. A lock is renewed every 5 minutes and trusted for 20, so it outlasts that. */
const PATIENCE = { ...RETRY_POLICY, outageMs: 15 * 60_000 };

/** The options for a place that is named without any: what the environment says. */
export function placeFromEnvironment(repo: string, env: Environment = process.env): PlaceOptions {
  const { AWS_REGION, AWS_CA_BUNDLE, AZURE_STORAGE_SERVICE_ENDPOINT } = env;
  return {
    repo,
    retryLock: 0,
    ...(AWS_REGION ? { s3Region: AWS_REGION } : {}),
    ...(AWS_CA_BUNDLE ? { s3Ca: AWS_CA_BUNDLE } : {}),
    ...(AZURE_STORAGE_SERVICE_ENDPOINT ? { azureEndpoint: AZURE_STORAGE_SERVICE_ENDPOINT } : {}),
  };
}

/** Throws BAD_REQUEST for a place where new backups would go with the cluster, or with Holdfast's container. */
export async function checkLasting(place: string): Promise<void> {
  const directory = directoryOf(place);
  if (directory === undefined) return;
  if (await isInsideCluster(place))
    throw new HoldfastError('BAD_REQUEST', insideClusterText(place));
  await refuseContainerPath(
    directory,
    'use S3 or Azure; to save a repository that is there already, see docs/how-to/container-paths.md',
  );
}

/** The paths of this host without which a repository is lost, by what they are. */
export function pathsOfPlace(
  place: string,
  { passwordFile }: Pick<PlaceOptions, 'passwordFile'>,
): Record<string, string> {
  const directory = directoryOf(place);
  const file = passwordFileOf(passwordFile, process.env);
  return {
    ...(directory !== undefined && { 'the repository': directory }),
    ...(file !== undefined && { 'the password file': file }),
  };
}

/** A place with a relative directory made absolute. */
export function placeOf(text: string): string {
  return /^[a-z0-9]+:|^\w+:\/\//.test(text) ? text : resolve(text);
}

/** The authority that is trusted for the store, where one is named for its kind. */
async function authority({ repo, s3Ca, azureCa }: PlaceOptions): Promise<string | undefined> {
  const isAzure = repo.startsWith('azure:');
  if (!isAzure && (!repo.startsWith('s3:') || repo.startsWith('s3:http://'))) return undefined;
  const [option, file] = isAzure ? ['--azure-ca', azureCa] : ['--s3-ca or AWS_CA_BUNDLE', s3Ca];
  if (!file) return undefined;
  const bytes = await savedBytes(createReadStream(file), file).catch((cause: unknown) => {
    if (cause instanceof HoldfastError) throw cause;
    throw new HoldfastError('BAD_CONFIG', `${option}: cannot read ${file}${unseenNote()}`, {
      cause,
    });
  });
  // Node.js takes any text, and then trusts nobody.
  const pem = savedText(bytes, file);
  if (pem.includes('CERTIFICATE-----')) return pem;
  throw new HoldfastError('BAD_CONFIG', `${option}: ${file} has no certificate in PEM`);
}

/** Options of the store, as a repository that is known by name keeps them. */
export type StoreOptions = Pick<
  RepositoryRecord,
  'region' | 'ca' | 'pathStyle' | 'endpoint' | 'sendBytesPerSecond' | 'fetchBytesPerSecond'
>;

/** What the options say of the store. BAD_CONFIG. */
export async function storeOptionsOf(options: PlaceOptions): Promise<StoreOptions> {
  const { s3Style, azureEndpoint, limitUpload, limitDownload } = options;
  const s3Region = options.s3Region || regionIn(process.env);
  const ca = await authority(options);
  return {
    ...(s3Region === undefined ? {} : { region: s3Region }),
    ...(ca === undefined ? {} : { ca }),
    ...(s3Style === undefined ? {} : { pathStyle: s3Style === 'path' }),
    ...(azureEndpoint === undefined ? {} : { endpoint: azureEndpoint }),
    ...(limitUpload ? { sendBytesPerSecond: limitUpload } : {}),
    ...(limitDownload ? { fetchBytesPerSecond: limitDownload } : {}),
  };
}

/** Where a repository lies and what opens it, by whatever way it was named. */
export interface RepositoryPlace extends StoreOptions, Passwords {
  readonly place: string;
  /** The password is the one that the cluster keeps. */
  readonly isPasswordKept?: boolean;
  /** The cluster knows it by name, so it has been there. */
  readonly isKnown?: boolean;
  /** Kept with the repository; without, those of this host are used. */
  readonly credentials?: Readonly<Record<string, string>>;
}

/** The store at a place. `warn` is told when it waits out an outage. BAD_CONFIG. */
export function storeOf(at: Omit<RepositoryPlace, 'password'>, warn?: Opening['warn']): Store {
  const { place, ca, pathStyle, endpoint, credentials = {} } = at;
  const { nowMs, sleep } = ownSurroundings();
  const hasOwn = Object.keys(credentials).length > 0;
  const store = storeAt(place, {
    surroundings: { nowMs, sleep, random: () => Math.random() },
    account: () => azureAccount(hasOwn ? credentials : process.env, endpoint),
    retry: PATIENCE,
    warn,
    region: at.region ?? regionIn(credentials),
    ...(ca === undefined ? {} : { ca }),
    ...(pathStyle === undefined ? {} : { pathStyle }),
    ...(hasOwn ? { credentials: credentialChain(credentials) } : {}),
  });
  const { sendBytesPerSecond, fetchBytesPerSecond } = at;
  const limits: Bandwidth = {
    ...(sendBytesPerSecond === undefined ? {} : { sendBytesPerSecond }),
    ...(fetchBytesPerSecond === undefined ? {} : { fetchBytesPerSecond }),
  };
  return Object.keys(limits).length === 0 ? store : limitBandwidth(store, limits, { nowMs, sleep });
}

/** How a repository is opened. */
export interface Opening {
  /** A repository under Object Lock is opened as it was then, for reading. Milliseconds since the epoch. */
  readonly asOfMs?: number | undefined;
  /** See Surroundings. */
  readonly waitsForHoldfast?: boolean;
  readonly signal?: AbortSignal;
  /** Told of outages, of locks that could not be given back, and of a password that restic would not find. */
  readonly warn?: (text: string) => void;
  /** A backup will be made there: see {@link checkLasting}. For all else it opens anywhere, so that it can be saved. */
  readonly isForBackup?: boolean;
}

/**
 * Opens a repository that the cluster knows by name. What it does not know of the store, this host's
 * environment says. NOT_FOUND, EACCES, UNREACHABLE.
 */
export async function openKnown(
  access: RepositoryAccess,
  opening: Opening,
  env: Environment = process.env,
): Promise<Repository> {
  return openAt(await knownPlaceHere(access, env), opening);
}

/** As {@link knownPlace}, with what this host's environment says of the store. Throws BAD_CONFIG. */
export async function knownPlaceHere(
  access: RepositoryAccess,
  env: Environment = process.env,
): Promise<RepositoryPlace> {
  const { AWS_REGION: s3Region, AWS_CA_BUNDLE: s3Ca } = env;
  const own = await storeOptionsOf({
    repo: access.repository.place,
    retryLock: 0,
    ...(s3Region ? { s3Region } : {}),
    ...(s3Ca ? { s3Ca } : {}),
  });
  return { ...own, ...knownPlace(access) };
}

/** A repository that the cluster knows by name, as a place. */
export function knownPlace({ repository, secrets }: RepositoryAccess): RepositoryPlace {
  return { ...repository, ...secrets, isPasswordKept: true, isKnown: true };
}

/**
 * The place that the options name: a repository that the cluster of this host knows under the word, or
 * else a place. Of a known one the options change the limits and, by a file, the password; what the
 * cluster does not know of its store is filled in. NOT_FOUND, FORBIDDEN on a host that is but a client,
 * BAD_CONFIG without a password. `mayBeNew`: an unknown word may name a directory that is not there yet.
 */
export async function findPlace(
  options: PlaceOptions,
  dataDirectory: string,
  { mayBeNew = false } = {},
): Promise<RepositoryPlace> {
  const { repo, passwordFile } = options;
  const isWord = isRepositoryName(repo) && isMember(dataDirectory);
  const access = isWord ? await knownAccess(repo, dataDirectory) : undefined;
  if (isWord && access === undefined && !mayBeNew && !existsSync(repo))
    throw new HoldfastError(
      'NOT_FOUND',
      `the cluster knows no repository '${repo}' ('holdfast backup repo ls' lists them), and there is no directory ${placeOf(repo)}${unseenNote()}`,
    );
  const given = await storeOptionsOf({ ...options, repo: access?.repository.place ?? repo });
  if (access === undefined)
    return { place: placeOf(repo), ...(await passwordsOf(options)), ...given };
  const known = knownPlace(access);
  const passwords =
    passwordFile === undefined ? {} : { ...(await passwordsOf(options)), isPasswordKept: false };
  const { sendBytesPerSecond, fetchBytesPerSecond } = { ...known, ...given };
  return {
    ...given,
    ...known,
    ...passwords,
    ...(sendBytesPerSecond === undefined ? {} : { sendBytesPerSecond }),
    ...(fetchBytesPerSecond === undefined ? {} : { fetchBytesPerSecond }),
  };
}

/** What the cluster of this host knows; undefined when it knows none by that name. */
async function knownAccess(
  name: string,
  dataDirectory: string,
): Promise<RepositoryAccess | undefined> {
  const client = await connectToCluster(dataDirectory);
  try {
    return await client.repositories.access(name);
  } finally {
    await client.close();
  }
}

/** A repository that is open, and where it lies. */
export interface OpenPlace {
  readonly repository: Repository;
  readonly place: string;
}

/** Opens the repository that the options name. NOT_FOUND, EACCES (a wrong password), UNREACHABLE. */
export async function openPlace(
  options: PlaceOptions,
  dataDirectory: string,
  opening: Opening,
): Promise<OpenPlace> {
  const at = await findPlace(options, dataDirectory);
  const waitsForHoldfast = options.retryLock === 0;
  return {
    repository: await openAt(at, { ...opening, waitsForHoldfast, asOfMs: options.asOf }),
    place: at.place,
  };
}

/** Opens the repository at a place. NOT_FOUND, EACCES (a wrong password), UNREACHABLE. */
export async function openAt(at: RepositoryPlace, opening: Opening = {}): Promise<Repository> {
  return (await unlockAt(at, opening)).repository;
}

/** As {@link openAt}, with the password that has fitted. */
export async function unlockAt(
  at: RepositoryPlace,
  opening: Opening = {},
): Promise<{ readonly repository: Repository; readonly password: string }> {
  const { signal, warn, asOfMs, isForBackup = false, waitsForHoldfast = false } = opening;
  if (isForBackup) await checkLasting(at.place);
  const store = await storeAsOf(at, opening);
  const surroundings = { ...ownSurroundings(), warn, waitsForHoldfast };
  const openWith = async ({ password, flaw }: Passwords) => {
    const repository = await openRepository({ store, password, surroundings }, signal);
    if (asOfMs !== undefined && repository.lockPeriodMs === 0)
      throw new HoldfastError('NOT_FOUND', 'it had no Object Lock then');
    if (flaw !== undefined)
      warn?.(`plain restic cannot open this repository in the same way: ${flaw}; ${ADD_PASSWORD}`);
    if (at.isPasswordKept) await doubtKept(repository, password, opening);
    return { repository, password };
  };
  try {
    return await openWith(at).catch((error: unknown) => {
      // A damaged key hides that the password fits none of the others.
      const mayBeWrong = codeOf(error) === 'EACCES' || codeOf(error) === 'CORRUPT';
      if (!mayBeWrong || at.earlier === undefined) throw error;
      return openWith(at.earlier).catch((later: unknown) => {
        throw codeOf(later) === 'EACCES' ? error : later;
      });
    });
  } catch (error) {
    if (asOfMs !== undefined && mayBeIntrusion(error)) throw await noPast(at, asOfMs, error);
    const told = explained(error, { repo: at.place });
    if (at.isKnown && codeOf(told) === 'NOT_FOUND') throw missingRepository(at.place, error);
    if (codeOf(told) === 'CORRUPT' && pastHint(at.place) !== '')
      throw new HoldfastError('CORRUPT', `${describeFailure(told)}${pastHint(at.place)}`, {
        cause: error,
      });
    if (codeOf(told) !== 'EACCES' || at.flaw === undefined) throw told;
    throw new HoldfastError('EACCES', `${describeFailure(told)}; ${at.flaw}`, { cause: error });
  }
}

async function storeAsOf(at: RepositoryPlace, { asOfMs, signal, warn }: Opening): Promise<Store> {
  const store = storeOf(at, warn);
  if (asOfMs === undefined) return store;
  return pastStore(store, asOfMs, signal).catch((error: unknown) => {
    throw explained(error, { repo: at.place });
  });
}

async function noPast(at: RepositoryPlace, asOfMs: number, cause: unknown): Promise<HoldfastError> {
  const code = cause instanceof HoldfastError ? cause.code : 'NOT_FOUND';
  const why =
    code === 'NOT_FOUND' ? 'no repository under Object Lock was there' : describeFailure(cause);
  const { madeAtMs, endedAtMs } = await lifeOf(storeOf(at));
  const since = madeAtMs === undefined ? '' : `after ${new Date(madeAtMs).toISOString()}, `;
  const until = endedAtMs === undefined ? '' : ` at ${new Date(endedAtMs).toISOString()}`;
  return new HoldfastError(
    code,
    `${at.place} cannot be read as of ${new Date(asOfMs).toISOString()}: ${why.replace(/;.*/s, '')}; choose a time ${since}before the attack${until}, and within the days of its lock`,
    { cause },
  );
}

/** For a repository of S3 that is gone, or cannot be opened. */
function pastHint(place: string): string {
  return place.startsWith('s3:')
    ? "; if it was under Object Lock, 'holdfast backup repo revert --as-of TIME' brings it back (docs/how-to/ransomware.md)"
    : '';
}

/** A new repository in its place would hide that the backups are gone. */
function missingRepository(place: string, cause: unknown): HoldfastError {
  const [where, note] =
    directoryOf(place) === undefined ? ['check its bucket', ''] : ['mount its disk', unseenNote()];
  return new HoldfastError(
    'NOT_FOUND',
    `the repository at ${place} is missing, with all its backups: ${where}, or bring its files back; only if it is lost for good, replace it with a new one${note}${pastHint(place)}`,
    { cause },
  );
}

const ADD_PASSWORD = "'holdfast backup repo add-password FILE' makes restic take a file";

/** Warns if restic may not take the file from which the cluster got the only password of a repository. */
async function doubtKept(
  repository: Repository,
  password: string,
  { warn, signal }: Opening,
): Promise<void> {
  const doubt = doubtAboutKept(password);
  if (doubt === undefined || warn === undefined) return;
  if ((await repository.ids('keys', signal)).length === 1)
    warn(`plain restic may not open this repository: ${doubt}; ${ADD_PASSWORD}`);
}

/** Codes that only speak of the repository while it is being opened. */
const OF_OPENING: ReadonlySet<string> = new Set(['NOT_FOUND', 'EACCES', 'EEXIST']);

/** What a failure means for the place, with the way out. `isOpen`: the repository was found before. */
export function explained(
  error: unknown,
  { repo }: Pick<PlaceOptions, 'repo'>,
  { isOpen }: { readonly isOpen: boolean } = { isOpen: false },
): unknown {
  if (!(error instanceof HoldfastError)) return error;
  const { code, detail } = error;
  const isOfStore = detail?.['key'] !== undefined || detail?.['store'] !== undefined;
  if (isOpen && (OF_OPENING.has(code) || !isOfStore)) return error;
  const said = (text: string, as = code): HoldfastError =>
    new HoldfastError(as, text, { cause: error, ...(detail === undefined ? {} : { detail }) });
  if (detail?.['reason'] === 'NoSuchBucket' || detail?.['reason'] === 'ContainerNotFound')
    return said(`there is no bucket at ${repo}; make it with the tools of the store`, 'NOT_FOUND');
  if (code === 'NOT_FOUND') {
    const note = directoryOf(repo) === undefined ? '' : unseenNote();
    return said(
      `there is no repository at ${repo}; check the address, or make one with 'holdfast backup repo init --repo ${repo}'${note}${pastHint(repo)}`,
    );
  }
  if (code === 'EACCES')
    return said(`the password fits none of the keys of the repository at ${repo}`);
  if (code === 'EEXIST') return said(`there is a repository at ${repo} already`);
  if (code === 'UNREACHABLE' || code === 'FORBIDDEN')
    return said(`${repo}: ${advised(error, repo, isOpen)}`);
  if (code === 'ENOSPC') return said(`${repo}: ${error.message}`);
  return error;
}

/** OpenSSL's codes for a certificate whose authority is not among the trusted ones. */
const UNKNOWN_AUTHORITY = /SELF_SIGNED_CERT|UNABLE_TO_VERIFY_LEAF|UNABLE_TO_GET_ISSUER/;

/** The message of a store's failure, with the setting to look at where there is one. */
function advised(error: HoldfastError, repo: string, isOpen: boolean): string {
  const { message, detail, cause } = error;
  const { store } = detail;
  const ofRefusal = refusalAdvice(error, repo);
  if (ofRefusal !== undefined) return `${message}; ${ofRefusal}`;
  const { code = '' } = (cause ?? {}) as NodeJS.ErrnoException;
  if (store === undefined) return message;
  if (!UNKNOWN_AUTHORITY.test(code)) {
    const advice = isOpen ? undefined : bucketAdvice(repo);
    return advice === undefined ? message : `${message}; ${advice}`;
  }
  const option = repo.startsWith('azure:') ? '--azure-ca' : '--s3-ca or AWS_CA_BUNDLE';
  return `the authority of the store's certificate is not trusted (${code}); name its PEM file with ${option}`;
}
