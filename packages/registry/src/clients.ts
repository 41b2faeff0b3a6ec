/** Operations of the registry on hosts that only mount. They keep one client from taking the name of another. */
import { type ClientRecord, isSerialRevoked } from '@holdfast/protocol';
import { type ChangeOf, REGISTRY_LIMITS, type RegistryResult } from './commands.ts';
import type { RegistryRecords } from './records.ts';
import { changed, done, refuse, unchanged } from './results.ts';

/** See the change's own description; likewise all below. `time` is the command's, ISO 8601. */
export function registerClient(
  records: RegistryRecords,
  { name, token, serial, key }: ChangeOf<'register-client'>,
  time: string,
): RegistryResult {
  const admitting = records.tokens.get(token);
  if (admitting?.revoked !== false) return refuse('BAD_TOKEN', 'the token was revoked');
  const { volumes } = admitting;
  const authority = records.present.authority?.number;
  const keyed = { ...(key !== undefined && { key }), ...(authority && { authority }) };
  const known = records.clients.get(name);
  if (known !== undefined) {
    const hasSameRights = known.token === token || (known.volumes ?? volumes) === undefined;
    if (!hasSameRights) return refuseTakenName(name);
    if (key === undefined) return unchanged({ client: known });
    records.putClient({ ...known, ...keyed });
    return done({ client: { ...known, ...keyed } });
  }
  // All unrestricted tokens share one limit, and each restricted one has its own.
  const peers = [...records.clients.values()].filter((client) =>
    volumes === undefined ? client.volumes === undefined : client.token === token,
  );
  if (peers.length >= REGISTRY_LIMITS.clientsMax) {
    if (volumes !== undefined)
      return refuse(
        'CONFLICT',
        `a token admits at most ${REGISTRY_LIMITS.clientsMax} hosts; remove some with 'holdfast client rm'`,
      );
    // Containers that join under a new name each time must not keep others out.
    records.deleteClient(peers.reduce((a, b) => (isOlder(b, a) ? b : a)).name);
  }
  const client = { name, token, serial, ...(volumes && { volumes }), joinedAt: time, ...keyed };
  records.putClient(client);
  return done({ client });
}

/** The name decides ties, because replicas may have loaded the records in different orders. */
function isOlder(a: ClientRecord, b: ClientRecord): boolean {
  return a.joinedAt === b.joinedAt ? a.name < b.name : a.joinedAt < b.joinedAt;
}

/** The refusal of a host that wants the name of a client. */
export function refuseTakenName(name: string): RegistryResult {
  return refuse(
    'CONFLICT',
    `a client is named '${name}'; choose another with --name, or run 'holdfast client rm ${name}' on a peer`,
  );
}

export function removeClient(
  records: RegistryRecords,
  { name }: ChangeOf<'remove-client'>,
): RegistryResult {
  const client = records.clients.get(name);
  if (client === undefined)
    return refuse('NOT_FOUND', `there is no client '${name}'; see 'holdfast client ls'`);
  revokeClients(records, client.serial);
  return changed();
}

/** Revokes a serial number, or the id of a restricted token, and frees the names of the clients that it covers. */
export function revokeClients(records: RegistryRecords, serialOrToken: string): void {
  records.revoke([serialOrToken]);
  const revoked = new Set([serialOrToken]);
  for (const { name, serial } of records.clients.values())
    if (isSerialRevoked(revoked, serial)) records.deleteClient(name);
}
