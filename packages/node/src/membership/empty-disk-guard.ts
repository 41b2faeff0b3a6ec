/**
 * What a host remembers of its membership outside of its data directory. Without it a lost or unmounted
 * disk would look like a new host: a new cluster shows empty volumes, and joining by itself would replace
 * a peer whose data may be whole.
 */

import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { DATA_NAMES } from '@holdfast/data-directory/names';
import { makeDirectory, readIfPresent, writeDurably } from '@holdfast/durable';
import { keyStateOf, refuseLocked } from '@holdfast/encryption/locked';
import { HoldfastError, hostPortForShell } from '@holdfast/protocol';
import { DEFAULT_PORT } from '@holdfast/rpc';
import { readMap } from '@holdfast/shard/system/map-cache';
import { z } from 'zod';
import { type Identity, readIdentity } from './identity.ts';

/** With the host's configuration, on its own disk; data directories often have another one. */
const NOTES_DIRECTORY = '/etc/holdfast/members';

const NOTE = z.object({
  clusterId: z.string(),
  /** What `holdfast join` has to be told so that this host becomes the same peer again. */
  options: z.array(z.string()),
  /** host:port of the other peers' gRPC, as last known. */
  peers: z.array(z.string()),
});

function notePath(dataDirectory: string, notes: string): string {
  const name = encodeURIComponent(resolve(dataDirectory).slice(1));
  return join(notes, `${name.replaceAll('_', '%5F').replaceAll('%2F', '_')}.json`);
}

/**
 * Notes, durably, that the host is the member which the data directory says; writes only what is new.
 * Throws what {@link readIdentity} throws, and the file system's errors.
 */
export async function noteMembership(
  dataDirectory: string,
  notes = NOTES_DIRECTORY,
): Promise<void> {
  const identity = await readIdentity(dataDirectory);
  if (identity === undefined) return;
  const map = await readMap(dataDirectory);
  // Without it, a host that follows the advice would keep its data and the cluster's keys in the clear from then on.
  const key = keyStateOf(dataDirectory) === undefined ? [] : ['--key-file', 'KEYFILE'];
  const note: z.infer<typeof NOTE> = {
    clusterId: identity.clusterId,
    options: [...joinOptions(identity), ...key],
    peers: (map?.peers ?? [])
      .filter(({ number, state }) => number !== identity.number && state !== 'out')
      .map(({ grpcAddress }) => grpcAddress),
  };
  const path = notePath(dataDirectory, notes);
  const text = `${JSON.stringify(note, null, 2)}\n`;
  if ((await readIfPresent(path)) === text) return;
  await makeDirectory(notes);
  await writeDurably(path, text);
}

function joinOptions({ name, role, settings }: Identity): string[] {
  const options = ['--name', name];
  if (role !== 'node') options.push('--role', role);
  if (settings === undefined) return options;
  const { address, port, zone } = settings;
  options.push('--address', address);
  if (port !== DEFAULT_PORT) options.push('--port', String(port));
  if (zone !== name) options.push('--zone', zone);
  return options;
}

/**
 * Throws CONFLICT, with what to do, when the host was a member with this data directory, which has no
 * identity any more. Only an operator knows whether that disk is lost or not mounted. Throws EACCES when it is locked.
 */
export async function refuseLostMember(
  dataDirectory: string,
  notes = NOTES_DIRECTORY,
): Promise<void> {
  if (existsSync(join(dataDirectory, DATA_NAMES.identity))) return;
  refuseLocked(dataDirectory);
  const path = notePath(dataDirectory, notes);
  const text = await readIfPresent(path);
  if (text === undefined) return;
  const { clusterId, options, peers } = parseNote(text);
  const peer = hostPortForShell(peers[0] ?? `HOST:${DEFAULT_PORT}`);
  const join_ = ['holdfast join TOKEN --peer', peer, ...options];
  throw new HoldfastError(
    'CONFLICT',
    [
      `this host is a member of cluster ${clusterId}, but its data is not in ${dataDirectory}`,
      'if that disk is not mounted, mount it and run this again',
      'if Holdfast was installed with HOLDFAST_DATA, install it with that again',
      `if it is lost, run 'holdfast token create' on another peer, then '${join_.join(' ')}' here`,
      `if the whole cluster is lost, remove ${path}, and begin a new one with 'holdfast init'`,
    ].join('; '),
    { detail: { clusterId } },
  );
}

/** That there is a note says enough; a damaged one only gives less advice. */
function parseNote(text: string): z.infer<typeof NOTE> {
  try {
    return NOTE.parse(JSON.parse(text));
  } catch {
    return { clusterId: '(unknown)', options: [], peers: [] };
  }
}
