/**
 * Refuses a start beside a twin: another process with this peer's identity, as on a clone of its host. Raft counts
 * the two as one voter, so each would lack what the other has promised. See docs/decisions/0027-duplicate-identities.md.
 */

import { join } from 'node:path';
import { DATA_NAMES } from '@holdfast/data-directory/names';
import { readIfPresent, writeDurably } from '@holdfast/durable';
import { HoldfastError, membersOf, type PeerNumber, SYSTEM_SHARD } from '@holdfast/protocol';
import {
  joinAddress,
  Peers,
  RPC,
  type RpcServer,
  splitAddress,
  type TwinAnswer,
} from '@holdfast/rpc';
import type { Log } from '@holdfast/runtime';
import type { AddressBook } from '@holdfast/shard/system/address-book';
import { readMap } from '@holdfast/shard/system/map-cache';
import { nothing } from '@holdfast/wire/shape';
import type { PeerIdentityFiles } from './identity.ts';
import type { Seed } from './peer-search.ts';

/** Milliseconds for a twin to answer, and for another peer that looks for one. */
const TWIN_MS_MAX = 2_000;
const WITNESS_MS_MAX = 3_000;

/** What a call throws when nobody, or somebody else, is at the address. */
const SILENCES: readonly string[] = ['UNREACHABLE', 'DEADLINE', 'EINTR'];

/**
 * Throws CONFLICT when a twin answers, or has answered at an earlier start. Silence refuses nothing, and takes up to
 * 3 s. Call it with the directory locked and before this process listens: only then is whoever answers a twin.
 */
export async function refuseDuplicateIdentity(
  { dataDirectory, seeds }: { readonly dataDirectory: string; readonly seeds: readonly Seed[] },
  identity: PeerIdentityFiles,
  log: Log,
): Promise<void> {
  const note = join(dataDirectory, DATA_NAMES.twin);
  let address = await readIfPresent(note);
  if (address === undefined) {
    address = await findTwin(dataDirectory, seeds, identity);
    if (address === undefined) return;
    // A peer that ends is started again and again. It would get in as soon as its twin restarts.
    await writeDurably(note, `${address}\n`).catch((error: unknown) =>
      log.warn({ event: 'twin.not-noted', error }),
    );
  }
  throw new HoldfastError(
    'CONFLICT',
    [
      `another process ran as peer '${identity.name}' at ${address.trim()} when this one started: one of the two data directories is a copy, as on a cloned host`,
      `if this is the copy, stop Holdfast here, move what is in ${dataDirectory} elsewhere ('holdfast volume export --offline' reads it), and run 'holdfast join' with another --name`,
      'if not, stop the other one, and read docs/how-to/copied-host.md',
      `this peer does not start while ${note} exists`,
    ].join('; '),
  );
}

/** Looks where this directory ran last, and has others look where they know the peer: it may have moved since. */
async function findTwin(
  dataDirectory: string,
  seeds: readonly Seed[],
  { clusterId, tls, number: self, settings }: PeerIdentityFiles,
): Promise<string | undefined> {
  const peers = new Peers({ clusterId, tls, addressOf: () => undefined });
  const map = await readMap(dataDirectory);
  const voters = membersOf(map, SYSTEM_SHARD).filter((member) => member !== self);
  const witnesses = new Set([
    ...(map?.peers ?? [])
      .filter(({ number }) => voters.includes(number))
      .map((peer) => peer.grpcAddress),
    ...seeds.map(({ host, port }) => joinAddress(host, port)),
  ]);
  const found = await Promise.all([
    lookAt(peers, settings && joinAddress(settings.address, settings.port), self),
    ...[...witnesses].map((witness) => askWitness(peers, witness)),
  ]);
  return found.find((address) => address !== undefined);
}

/** Answers `address` if a process with the certificate of `peer` answers there, if only with a refusal. */
async function lookAt(
  peers: Peers,
  address: string | undefined,
  peer: PeerNumber,
): Promise<string | undefined> {
  if (address === undefined) return undefined;
  // A connection of its own: a kept one that fails would hold up the calls to a peer that is about to start.
  const client = peers.at(address, peer);
  try {
    await client.call(
      RPC.map,
      { sinceEpoch: Number.MAX_SAFE_INTEGER },
      { deadlineMs: TWIN_MS_MAX },
    );
    return address;
  } catch (error) {
    return error instanceof HoldfastError && !SILENCES.includes(error.code) ? address : undefined;
  } finally {
    client.close();
  }
}

async function askWitness(peers: Peers, witness: string): Promise<string | undefined> {
  const client = peers.at(witness);
  try {
    const { address } = await client.call(RPC.twin, {}, { deadlineMs: WITNESS_MS_MAX });
    if (address === undefined) return undefined;
    // Throws for what is no address. A refusal lasts, so it must not rest on an answer that is not understood.
    const { host, port } = splitAddress(address);
    return joinAddress(host, port);
  } catch {
    // A peer has to start while all others are away.
    return undefined;
  } finally {
    client.close();
  }
}

/** Adds the call by which a peer that starts has this one look for its twin. */
export function serveTwinSearch(core: {
  readonly rpc: RpcServer;
  readonly peers: Peers;
  readonly book: AddressBook;
}): void {
  const { rpc, peers, book } = core;
  rpc.handle(RPC.twin, ['node'], nothing, async ({ peer }): Promise<TwinAnswer> => {
    if (peer?.number === undefined) throw new HoldfastError('FORBIDDEN');
    const address = await lookAt(peers, book.of(peer.number, 'grpcAddress'), peer.number);
    return address === undefined ? {} : { address };
  });
}
