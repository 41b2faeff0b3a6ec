/** What a restricted client may call by the framed protocol. A method without a rule is refused. */
import { closed, visible } from '@holdfast/api/rights/right';
import { ALL_CALLS } from '@holdfast/api/table';
import { type HostReport, REPORT_METHOD } from '@holdfast/history/reports/report';
import { authoritySecret } from '@holdfast/rpc/certificates';
import { pemBlocks, type WireGate, withHeader } from '@holdfast/wire';
import { withKey } from '../../membership/authority-files.ts';
import type { PeerCredentials } from '../../membership/identity.ts';
import { chunkRules, TicketSigner } from './chunk-rules.ts';
import type { RestrictedCall, WireRule } from './rule.ts';
import { type ShardRuleParts, shardRules } from './shard-rules.ts';

/** What the rules look at. */
export interface WireRuleParts extends ShardRuleParts {
  readonly identity: PeerCredentials;
}

/** For what tells of no volume, and changes none. */
const open: WireRule = ({ pass }) => pass();
const never: WireRule = ({ method }) => Promise.reject(closed(method));

/** These have their rule in the table of calls, and the dispatcher applies it. */
const TABLE_METHODS = ALL_CALLS.flatMap(({ wire, roles }) =>
  wire !== undefined && roles.includes('client') ? [wire.method] : [],
);

/** All rules, by method. */
export function wireRules(parts: WireRuleParts): ReadonlyMap<string, WireRule> {
  const signer = new TicketSigner(ticketSecrets(parts.identity));
  return new Map(
    Object.entries({
      ...chunkRules(signer),
      ...shardRules(parts, signer),
      ...Object.fromEntries(TABLE_METHODS.map((method) => [method, open])),
      // It only decides on which disk a chunk lies, and its answer is the same for any id.
      'chunk.used': open,
      [REPORT_METHOD]: reportOfOwn,
    }),
  );
}

/** Gives one secret for each authority that is trusted now, that of the peer's own first. */
function ticketSecrets(identity: PeerCredentials): () => readonly Buffer[] {
  let known: { readonly tls: object; readonly secrets: readonly Buffer[] } | undefined;
  return () => {
    const { tls, authority, authorityKeys } = identity;
    if (known?.tls !== tls) {
      const others = pemBlocks(tls.ca).filter((cert) => cert !== authority.cert);
      const all = [authority, ...others.flatMap((cert) => withKey(cert, authorityKeys) ?? [])];
      known = { tls, secrets: all.map((one) => authoritySecret(one, 'chunk tickets')) };
    }
    return known.secrets;
  };
}

/** Passes each call of a restricted client through its rule. */
export function wireGate(parts: WireRuleParts): WireGate {
  const rules = wireRules(parts);
  return (request, rights, answer) => {
    const pass = (header = request.header): unknown => answer(withHeader(request, header));
    const rule = rules.get(request.method) ?? never;
    return rule({ ...request, signal: request.signal, rights, pass } as RestrictedCall<
      never,
      never
    >);
  };
}

/** Drops what a report says of other volumes. */
function reportOfOwn({ header, rights, pass }: RestrictedCall<HostReport>) {
  const { load, containers, hidden, images, events } = header;
  const isOwn = ({ volume }: { readonly volume?: string | undefined }): boolean =>
    volume === undefined || rights.allows('read', volume);
  return pass({
    source: header.source,
    ...(load && { load: { ...load, volumes: visible(rights, load.volumes) } }),
    ...(containers && { containers: containers.filter(isOwn) }),
    ...(hidden && { hidden: hidden.filter(isOwn) }),
    ...(images && { images: images.filter(isOwn) }),
    ...(events && { events: events.filter(isOwn) }),
  });
}
