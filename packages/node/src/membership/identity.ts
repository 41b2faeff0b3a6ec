/** The identity directory: who this host is in its cluster, and the keys that prove it. */

import { existsSync } from 'node:fs';
import { mkdir, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { DATA_NAMES, IDENTITY_NAMES } from '@holdfast/data-directory/names';
import {
  parseSealedJson,
  readIfPresent,
  sealedJson,
  syncDirectory,
  unlessBadSector,
  writeDurably,
} from '@holdfast/durable';
import { HoldfastError, type PeerNumber, type TokenRole } from '@holdfast/protocol';
import { describeCertificate, type KeyPair } from '@holdfast/rpc/certificates';
import { checkTlsMaterial, pemBlocks, type TlsMaterial } from '@holdfast/wire';
import { z } from 'zod';
import { areKeysWhole, ownAuthority, withKey } from './authority-files.ts';
import { forgetIdentityCopy, hasIdentityCopy, restoreIdentity } from './identity-copy.ts';

const SETTINGS = z.strictObject({
  address: z.string(),
  port: z.int(),
  zone: z.string(),
  weight: z.number(),
});

const IDENTITY = z.object({
  clusterId: z.string().regex(/^[0-9a-f]{32}$/),
  clusterName: z.string(),
  name: z.string(),
  role: z.enum(['node', 'client', 'admin']),
  number: z.int().min(1).optional(),
  incarnation: z.string().optional(),
  addresses: z.array(z.string()),
  settings: SETTINGS.optional(),
});

const FOUNDING = z.object({
  volumeShards: z.int(),
  tokens: z.array(
    z.object({
      id: z.string(),
      role: z.enum(['node', 'client', 'admin']),
      secretDigest: z.string(),
      expiresAt: z.string(),
    }),
  ),
});

/** What was said at init or join, and holds until flags, environment or file say otherwise. See {@link keepAddress}. */
export type PeerSettings = z.infer<typeof SETTINGS>;

/** What the first peer still has to tell its new system shard. Gone once it has. */
export type Founding = z.infer<typeof FOUNDING>;

/** This host's place in its cluster. */
export interface Identity {
  readonly clusterId: string;
  readonly clusterName: string;
  readonly name: string;
  readonly role: TokenRole;
  /** Of a peer. */
  readonly number?: PeerNumber;
  readonly incarnation?: string;
  /** host:port of the framed protocol of peers, as known when this was written. */
  readonly addresses: readonly string[];
  readonly settings?: PeerSettings;
  readonly tls: TlsMaterial;
  /** The authority that has signed its certificate: peers only. */
  readonly authority?: KeyPair;
  /** The keys of all authorities so far, oldest first, PEM: peers only. */
  readonly authorityKeys?: string;
  /** Only before the first start of the first peer. */
  readonly founding?: Founding;
}

/** An identity that is a peer's. */
export type PeerIdentityFiles = Identity &
  Required<Pick<Identity, 'number' | 'incarnation' | 'authority' | 'authorityKeys'>>;

/** What of a peer's identity changes while it runs. */
export type PeerCredentials = Pick<PeerIdentityFiles, 'tls' | 'authority' | 'authorityKeys'>;

/**
 * Reads it, or its second copy when it is damaged; undefined when this host is in no cluster. Throws CORRUPT when a
 * file is missing or malformed, when the files do not belong together, or when there is a peer's data without any
 * of them.
 */
export async function readIdentity(dataDirectory: string): Promise<Identity | undefined> {
  try {
    const witness = join(dataDirectory, DATA_NAMES.version);
    const identity = await unlessBadSector(() => readFiles(dataDirectory), witness);
    if (identity !== 'bad-sector') return identity;
    throw new HoldfastError('CORRUPT', `the identity in ${dataDirectory} has a bad sector`);
  } catch (error) {
    const isDamaged = error instanceof HoldfastError && error.code === 'CORRUPT';
    if (!isDamaged || !(await restoreIdentity(dataDirectory))) throw error;
    return readFiles(dataDirectory);
  }
}

/** The number of a directory's peer; undefined if it cannot be read. It needs no key, and mends nothing. */
export async function readPeerNumber(dataDirectory: string): Promise<PeerNumber | undefined> {
  const path = join(dataDirectory, DATA_NAMES.identity, IDENTITY_NAMES.identity);
  try {
    return parse(IDENTITY, await readRequired(path), path).number as PeerNumber | undefined;
  } catch {
    return undefined;
  }
}

/** As they are on disk now; undefined unless the host is a peer. Mends nothing. Throws CORRUPT. */
export async function readCredentials(dataDirectory: string): Promise<PeerCredentials | undefined> {
  const { tls, authority, authorityKeys } = (await readFiles(dataDirectory)) ?? {};
  return tls && authority && authorityKeys ? { tls, authority, authorityKeys } : undefined;
}

/** Replaces a damaged identity by its second copy, if there is one: for those who do not read it by readIdentity. */
export async function mendIdentity(dataDirectory: string): Promise<void> {
  if (hasIdentityCopy(dataDirectory)) await readIdentity(dataDirectory);
}

async function readFiles(dataDirectory: string): Promise<Identity | undefined> {
  const directory = join(dataDirectory, DATA_NAMES.identity);
  if (!existsSync(directory)) {
    refuseOrphans(dataDirectory);
    return undefined;
  }
  const file = (name: string): Promise<string> => readRequired(join(directory, name));
  const [json, cert, key] = await Promise.all([
    file(IDENTITY_NAMES.identity),
    file(IDENTITY_NAMES.cert),
    file(IDENTITY_NAMES.key),
  ]);
  // After the certificate, and before the authorities' keys: a replacement writes them the other way round.
  const ca = await file(IDENTITY_NAMES.ca);
  const { number, incarnation, settings, ...rest } = parse(
    IDENTITY,
    json,
    join(directory, IDENTITY_NAMES.identity),
  );
  checkTlsMaterial({ ca, cert, key }, directory);
  checkOwner({ ...rest, number }, cert, directory);
  const authority = await readAuthority(join(directory, IDENTITY_NAMES.caKey), { ca, cert });
  const founding = await readIfPresent(join(directory, IDENTITY_NAMES.founding));
  return {
    ...rest,
    ...(number === undefined ? {} : { number: number as PeerNumber }),
    ...(incarnation === undefined ? {} : { incarnation }),
    ...(settings === undefined ? {} : { settings }),
    tls: { ca, cert, key },
    ...authority,
    ...(founding === undefined
      ? {}
      : { founding: parse(FOUNDING, founding, join(directory, IDENTITY_NAMES.founding)) }),
  };
}

/** Nothing on a host without a peer. Throws CORRUPT unless there is a whole key for each authority that is trusted. */
async function readAuthority(
  path: string,
  tls: Pick<TlsMaterial, 'ca' | 'cert'>,
): Promise<Pick<Identity, 'authority' | 'authorityKeys'>> {
  const authorityKeys = await readIfPresent(path);
  if (authorityKeys === undefined) return {};
  const isWhole = areKeysWhole(authorityKeys);
  const authority = isWhole ? withKey(ownAuthority(tls), authorityKeys) : undefined;
  if (authority && pemBlocks(tls.ca).every((cert) => withKey(cert, authorityKeys)))
    return { authority, authorityKeys: pemBlocks(authorityKeys).join('') };
  throw new HoldfastError(
    'CORRUPT',
    `${path} is ${isWhole ? `not the key of ${IDENTITY_NAMES.ca} beside it` : 'damaged'}; restore it, or empty the data directory and join the cluster again`,
  );
}

/** A peer's log belongs to its cluster: it must not be found under a new identity. */
function refuseOrphans(dataDirectory: string): void {
  const name = [DATA_NAMES.log, DATA_NAMES.state, DATA_NAMES.chunks].find((known) =>
    existsSync(join(dataDirectory, known)),
  );
  if (name === undefined) return;
  throw new HoldfastError(
    'CORRUPT',
    `${dataDirectory} holds a peer's data (${name}), but ${join(dataDirectory, DATA_NAMES.identity)} is missing; restore it, or name an empty directory with --data`,
  );
}

/** Throws CORRUPT unless the certificate is for whom identity.json names. */
function checkOwner(
  owner: { clusterId: string; role: TokenRole; number: number | undefined },
  cert: string,
  directory: string,
): void {
  const { clusterId, role, number } = describeCertificate(cert).identity;
  if (clusterId === owner.clusterId && role === owner.role && number === owner.number) return;
  const who = `${role}${number === undefined ? '' : ` ${number}`} of cluster ${clusterId}`;
  throw new HoldfastError(
    'CORRUPT',
    `${join(directory, IDENTITY_NAMES.cert)} is for ${who}, which ${IDENTITY_NAMES.identity} beside it is not; restore the files of one host together`,
  );
}

async function readRequired(path: string): Promise<string> {
  const text = await readIfPresent(path);
  if (text !== undefined) return text;
  throw new HoldfastError(
    'CORRUPT',
    `${path} is missing; restore it, or empty the data directory and join the cluster again`,
  );
}

function parse<T>(schema: z.ZodType<T>, text: string, path: string): T {
  try {
    return schema.parse(parseSealedJson(text));
  } catch (cause) {
    throw new HoldfastError(
      'CORRUPT',
      `${path} is damaged; restore it, or empty the data directory and join the cluster again`,
      { cause },
    );
  }
}

/** Writes a new identity: all of it or, after a crash, none. */
export async function writeIdentity(dataDirectory: string, identity: Identity): Promise<void> {
  const { tls, authority: _, authorityKeys, founding, ...rest } = identity;
  const staged = join(dataDirectory, `${DATA_NAMES.identity}.new`);
  await rm(staged, { recursive: true, force: true });
  await mkdir(staged, { mode: 0o700 });
  await writeDurably(join(staged, IDENTITY_NAMES.identity), sealedJson(rest));
  await writeDurably(join(staged, IDENTITY_NAMES.ca), tls.ca);
  await writeDurably(join(staged, IDENTITY_NAMES.cert), tls.cert);
  await writeDurably(join(staged, IDENTITY_NAMES.key), tls.key, 0o600);
  if (authorityKeys !== undefined)
    await writeDurably(join(staged, IDENTITY_NAMES.caKey), authorityKeys, 0o600);
  if (founding !== undefined)
    await writeDurably(join(staged, IDENTITY_NAMES.founding), sealedJson(founding));
  // That of another membership must never come back.
  await forgetIdentityCopy(dataDirectory);
  // A new member has no twin, and no part in an earlier recovery.
  for (const name of [DATA_NAMES.twin, DATA_NAMES.recovery])
    await rm(join(dataDirectory, name), { force: true });
  await rename(staged, join(dataDirectory, DATA_NAMES.identity));
  await syncDirectory(dataDirectory);
}

/** Puts a renewed certificate in place; the key stays. */
export async function replaceCertificate(dataDirectory: string, cert: string): Promise<void> {
  await writeDurably(join(dataDirectory, DATA_NAMES.identity, IDENTITY_NAMES.cert), cert);
}

/** The settings alone; undefined unless the host is a peer. Mends nothing. Throws CORRUPT, and the file system's errors. */
export async function readSettings(dataDirectory: string): Promise<PeerSettings | undefined> {
  const path = join(dataDirectory, DATA_NAMES.identity, IDENTITY_NAMES.identity);
  const text = await readIfPresent(path);
  return text === undefined ? undefined : parse(IDENTITY, text, path).settings;
}

/**
 * Notes, durably, where a peer runs now, for starts that name no address or port. The old ones may lead nowhere, and
 * the peer would tell them to all others. Writes only what is new.
 */
export async function keepAddress(
  dataDirectory: string,
  { address, port }: PeerSettings,
): Promise<void> {
  const path = join(dataDirectory, DATA_NAMES.identity, IDENTITY_NAMES.identity);
  const { settings, ...rest } = parse(IDENTITY, await readRequired(path), path);
  if (settings === undefined || (settings.address === address && settings.port === port)) return;
  await writeDurably(path, sealedJson({ ...rest, settings: { ...settings, address, port } }));
}

/** Whether the first peer has yet to tell its system shard what `init` decided. */
export function isFounding(dataDirectory: string): boolean {
  return existsSync(join(dataDirectory, DATA_NAMES.identity, IDENTITY_NAMES.founding));
}

/** The first peer has told its system shard everything. */
export async function forgetFounding(dataDirectory: string): Promise<void> {
  const directory = join(dataDirectory, DATA_NAMES.identity);
  await rm(join(directory, IDENTITY_NAMES.founding), { force: true });
  await syncDirectory(directory);
}

/** Notes that this peer has taken part in its shards: from now on it must never lose its log. */
export async function markStarted(dataDirectory: string): Promise<void> {
  const path = join(dataDirectory, DATA_NAMES.identity, IDENTITY_NAMES.started);
  if (!existsSync(path)) await writeDurably(path, '1\n');
}

/** Whether {@link markStarted} was called on this directory. */
export function hasStarted(dataDirectory: string): boolean {
  return existsSync(join(dataDirectory, DATA_NAMES.identity, IDENTITY_NAMES.started));
}
