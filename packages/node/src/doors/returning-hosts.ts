/**
 * Decides whether a member that has missed a replacement of the authority gets back in as itself. Its old certificate proves
 * nothing. A new token shows that an operator wants it, and its key on record shows who it is.
 */
import {
  type ClientRecord,
  HoldfastError,
  type PeerRecord,
  type TokenRecord,
} from '@holdfast/protocol';
import type { MapCache } from '@holdfast/shard/system/map-cache';
import type { Registry } from '@holdfast/shard/system/registry';

/** A host that shows a token. `key` is the public one that it has proved to hold. */
export interface JoiningHost {
  readonly name: string;
  readonly key: string;
  readonly token: TokenRecord;
}

/** The record of a returning peer. Throws FORBIDDEN. */
export async function returningPeer(
  { registry, map }: { readonly registry: Registry; readonly map: Pick<MapCache, 'current'> },
  { name, key, token }: JoiningHost,
  incarnation: string | undefined,
): Promise<PeerRecord> {
  if (token.replaces !== undefined)
    throw new HoldfastError('FORBIDDEN', 'the token is for a peer that takes the place of another');
  await registry.refreshMap();
  const peer = map.current?.peers.find((one) => one.incarnation === incarnation);
  if (peer === undefined)
    throw new HoldfastError(
      'FORBIDDEN',
      `peer '${name}' was removed from the cluster; export what you miss ('holdfast volume export --offline'), then empty its data directory and join again`,
    );
  checkKey(await registry.view({ view: 'peer-key', peer: peer.number }), { name, key });
  return peer;
}

/** The record of a returning client; undefined if there is none, and it is to join as a new one. Throws FORBIDDEN. */
export async function returningClient(
  registry: Registry,
  { name, key, token }: JoiningHost,
): Promise<ClientRecord | undefined> {
  const { clients } = await registry.view({ view: 'clients' });
  const client = clients.find((one) => one.name === name);
  if (client === undefined) return undefined;
  checkKey(client, { name, key });
  if (token.volumes === undefined || token.volumes.join() === client.volumes?.join()) return client;
  const option = client.volumes === undefined ? '' : ` --volumes '${client.volumes.join()}'`;
  throw new HoldfastError(
    'FORBIDDEN',
    `the token has other rights than client '${name}'; make one with: holdfast token create --role client${option}`,
  );
}

/** A host that has been off since before feature level 3 has no key on record. Then the token is enough, as for a new host. */
function checkKey(record: { readonly key?: string }, host: { name: string; key: string }): void {
  if (record.key !== undefined && record.key !== host.key)
    throw new HoldfastError(
      'FORBIDDEN',
      `the cluster has another key on record for '${host.name}'; empty this data directory, and join as a new host`,
    );
}
