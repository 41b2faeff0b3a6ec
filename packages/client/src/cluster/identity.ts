/** Reads this host's certificate and the addresses of peers from its data directory. */

import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { DATA_NAMES, IDENTITY_NAMES, identityPath } from '@holdfast/data-directory/names';
import { parseSealedJson } from '@holdfast/durable/sealed-json';
import {
  type ClusterMap,
  checkDataVersion,
  HoldfastError,
  type PeerNumber,
} from '@holdfast/protocol';
import {
  checkTlsMaterial,
  type LocalSocket,
  localSocketOf,
  type TlsMaterial,
} from '@holdfast/wire';

/** Who we are in a cluster, and where peers were last seen. */
export interface ClientIdentity {
  readonly clusterId: string;
  readonly name: string;
  readonly role: 'node' | 'client' | 'admin';
  /** Number of the peer on this host, if there is one: its replicas are the nearest. */
  readonly number?: PeerNumber;
  /** Where that peer listens without TLS. */
  readonly local?: LocalSocket | undefined;
  readonly tls: TlsMaterial;
  /** The host:port wire addresses of the last known members. */
  readonly addresses: readonly string[];
}

interface IdentityFile {
  readonly clusterId: string;
  readonly name: string;
  readonly role: 'node' | 'client' | 'admin';
  readonly number?: PeerNumber;
  readonly addresses?: readonly string[];
}

/**
 * Reads a data directory written by `holdfast init` or `holdfast join`: identity/ and, when there,
 * map.json. Throws HoldfastError NOT_FOUND when the host is in no cluster, CORRUPT when files are
 * malformed or do not belong together, NEWER_FORMAT, EACCES when they may not be read.
 */
export async function loadIdentity(dataDirectory: string): Promise<ClientIdentity> {
  const directory = join(dataDirectory, DATA_NAMES.identity);
  checkDataVersion(dataDirectory, await readText(join(dataDirectory, DATA_NAMES.version)));
  const [file, cert, key] = await Promise.all([
    readText(join(directory, IDENTITY_NAMES.identity)),
    readText(join(directory, IDENTITY_NAMES.cert)),
    readText(join(directory, IDENTITY_NAMES.key)),
  ]);
  // After the certificate: a replacement of the authority writes them the other way round.
  const ca = await readText(join(directory, IDENTITY_NAMES.ca));
  const identity = parseIdentity(file, join(directory, IDENTITY_NAMES.identity));
  checkTlsMaterial({ ca, cert, key }, directory);
  const known = addressesIn(await lastKnownMap(dataDirectory));
  const addresses = new Set([...known, ...(identity.addresses ?? [])]);
  const { clusterId, number } = identity;
  return {
    clusterId,
    name: identity.name,
    role: identity.role,
    ...(number !== undefined && {
      number,
      local: localSocketOf(dataDirectory, { clusterId, number }),
    }),
    tls: { ca, cert, key },
    addresses: [...addresses],
  };
}

/** The addresses of all peers. Those that are up come first, since a silent one costs a second. */
export function addressesIn(map: ClusterMap | undefined): string[] {
  return (map?.peers ?? [])
    .toSorted((a, b) => Number(a.state !== 'up') - Number(b.state !== 'up'))
    .map(({ wireAddress }) => wireAddress);
}

/**
 * Reads only who the host is, which is far cheaper than {@link loadIdentity}. Throws NOT_FOUND,
 * CORRUPT, EACCES.
 */
export async function loadMember(
  dataDirectory: string,
): Promise<Pick<ClientIdentity, 'clusterId' | 'name' | 'number'>> {
  const path = identityPath(dataDirectory, DATA_NAMES.identity);
  return parseIdentity(await readText(path), path);
}

/** Returns undefined if the map is missing or damaged. Any peer can supply a newer one. */
async function lastKnownMap(dataDirectory: string): Promise<ClusterMap | undefined> {
  try {
    return parseSealedJson(
      await readFile(join(dataDirectory, DATA_NAMES.map), 'utf8'),
    ) as ClusterMap;
  } catch (error) {
    const isAbsent = (error as NodeJS.ErrnoException).code === 'ENOENT';
    if (isAbsent || error instanceof HoldfastError) return undefined;
    throw error;
  }
}

async function readText(path: string): Promise<string> {
  try {
    return await readFile(path, 'utf8');
  } catch (cause) {
    const code = (cause as NodeJS.ErrnoException).code;
    if (code === 'ENOENT') {
      const message = `${path} does not exist: this host is in no cluster yet; run 'holdfast init' or 'holdfast join TOKEN'`;
      throw new HoldfastError('NOT_FOUND', message, { cause });
    }
    const advice = code === 'EIO' ? 'check its disk' : 'run as root';
    throw new HoldfastError('EACCES', `cannot read ${path} (${code}); ${advice}`, { cause });
  }
}

function parseIdentity(text: string, path: string): IdentityFile {
  try {
    return parseSealedJson(text) as IdentityFile;
  } catch (cause) {
    throw new HoldfastError('CORRUPT', `${path} is damaged; restore it or join the cluster again`, {
      cause,
    });
  }
}
