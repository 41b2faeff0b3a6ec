/** Answers the calls by which hosts join and report: admission, renewal, heartbeats. */

import { X509Certificate } from 'node:crypto';
import { checkToken, parseToken } from '@holdfast/control/access/tokens';
import type { Liveness } from '@holdfast/control/health/liveness';
import type { ShardStatus } from '@holdfast/control/health/peer-answer';
import {
  HoldfastError,
  isAtStep,
  levelOf,
  type PeerNumber,
  restrictedSerial,
  type TokenRecord,
  type TokenRole,
  VolumeRights,
} from '@holdfast/protocol';
import { checkHostName } from '@holdfast/registry';
import { type FindAbsentData, refuseJoiningOver, refuseLosingLogs } from '@holdfast/repair';
import {
  EXECUTE,
  HEARTBEAT,
  type HeartbeatAnswer,
  type HeartbeatRequest,
  JOIN_REQUEST,
  type JoinAnswer,
  type JoinRequest,
  MAP,
  type MapAnswer,
  type MapRequest,
  REGISTRY_VIEW,
  RENEW,
  type RenewAnswer,
  RPC,
  type RpcServer,
  splitAddress,
} from '@holdfast/rpc';
import {
  authorityNumber,
  certificateDigest,
  issue,
  type KeyPair,
  newSerial,
  requestedKey,
} from '@holdfast/rpc/certificates';
import type { Log } from '@holdfast/runtime';
import type { MapCache } from '@holdfast/shard/system/map-cache';
import type { Registry } from '@holdfast/shard/system/registry';
import { issuerOf, keyText, type PeerIdentity, type WireServer } from '@holdfast/wire';
import { shapeOf } from '@holdfast/wire/shape';
import { withKey } from '../membership/authority-files.ts';
import type { PeerIdentityFiles } from '../membership/identity.ts';
import { type JoiningHost, returningClient, returningPeer } from './returning-hosts.ts';

/** What the calls work on. */
export interface MembershipServiceOptions {
  readonly self: PeerNumber;
  /** Its authority changes while the peer runs. */
  readonly identity: Pick<
    PeerIdentityFiles,
    'clusterId' | 'clusterName' | 'authority' | 'authorityKeys'
  >;
  readonly registry: Registry;
  readonly map: MapCache;
  readonly wire: Pick<WireServer, 'callers'>;
  readonly liveness: Liveness;
  readonly log: Log;
  readonly findAbsent: FindAbsentData;
  readonly shards: () => Promise<readonly ShardStatus[]>;
  /** Whether this peer is just telling the cluster what `init` decided, the first tokens among that. */
  readonly isFounding: () => boolean;
}

/** What the certificate of a joining host is to say. */
interface Admitted {
  readonly serial: string;
  readonly number?: PeerNumber | undefined;
  readonly volumes?: readonly string[] | undefined;
}

/** What holders of a token's role may become. */
const ADMITS: Readonly<Record<TokenRole, readonly TokenRole[]>> = {
  node: ['node', 'client'],
  client: ['client'],
  admin: ['admin', 'client'],
};

/** Hosts that join at the same time by way of this peer. */
const JOINS_MAX = 16;

/** Milliseconds that a join waits for a cluster that is just beginning, and between two looks. */
const FOUNDING_MS_MAX = 15_000;
const FOUNDING_LOOK_MS = 100;

/** Adds the calls to the server. */
export function serveMembership(server: RpcServer, options: MembershipServiceOptions): void {
  const service = new MembershipService(options);
  const all = ['node', 'client', 'admin'] as const;
  server.handle(RPC.join, 'anyone', joinRequest, ({ request }) => service.join(request));
  server.handle(RPC.renew, all, shapeOf(RENEW), ({ request, peer, certificate }) =>
    service.renew(request.request, known(peer), new X509Certificate(known(certificate))),
  );
  server.handle(RPC.heartbeat, ['node'], shapeOf(HEARTBEAT), ({ request, peer }) =>
    service.heartbeat(request, known(peer)),
  );
  server.handle(RPC.map, all, shapeOf(MAP), ({ request }) => service.map(request));
  server.handle(RPC.view, ['node'], shapeOf(REGISTRY_VIEW), ({ request }) =>
    options.registry.viewHere(request),
  );
  server.handle(RPC.execute, ['node'], shapeOf(EXECUTE), ({ request }) =>
    options.registry.executeHere(request.command),
  );
}

function joinRequest(value: unknown): JoinRequest {
  const parsed = JOIN_REQUEST.safeParse(value);
  if (parsed.success) return parsed.data;
  throw new HoldfastError(
    'BAD_REQUEST',
    'the request to join is malformed; upgrade the older of the two hosts',
  );
}

function known<T>(ofCaller: T | undefined): T {
  if (ofCaller === undefined) throw new HoldfastError('FORBIDDEN');
  return ofCaller;
}

class MembershipService {
  readonly #options: MembershipServiceOptions;
  #joining = 0;

  constructor(options: MembershipServiceOptions) {
    this.#options = options;
  }

  async join(request: JoinRequest): Promise<JoinAnswer> {
    // The one call that anyone may make: whoever floods it must not hold up the registry.
    if (this.#joining >= JOINS_MAX)
      throw new HoldfastError('OVERLOADED', 'too many hosts join at once; try again in a moment');
    this.#joining += 1;
    try {
      return await this.#join(request);
    } finally {
      this.#joining -= 1;
    }
  }

  async #join(message: JoinRequest): Promise<JoinAnswer> {
    // Before the token is checked: one that is good then must not get the key of a replacement that begins later.
    const { clusterId, clusterName, authority, authorityKeys } = this.#options.identity;
    const token = await this.#admit(message);
    const { role, name, facts } = message;
    // It goes into the certificate, and the registry sees only the names of peers.
    const wrongName = checkHostName(name);
    if (wrongName !== undefined) throw new HoldfastError('BAD_REQUEST', wrongName);
    const host = { name, token, key: await requestedKey(message.request) };
    const { serial, number, volumes } =
      (message.isReturn && (await this.#readmit(message, host))) ??
      (await this.#register(message, host));
    const hosts = facts === undefined ? [] : [name, splitAddress(facts.grpcAddress).host];
    const rights = volumes && new VolumeRights(volumes);
    const subject = { clusterId, role, name, hosts, rights, ...(number && { number }) };
    const cert = await issue(authority, message.request, subject, { serial, now: Date.now() });
    // A revocation needs the serial, and the registry does not keep those of all certificates.
    this.#options.log.info({ event: 'certificate.issued', name, role, serial });
    return {
      clusterId,
      clusterName,
      ca: authority.cert,
      cert,
      ...(role === 'node' ? { caKey: authorityKeys } : {}),
      ...(number === undefined ? {} : { number }),
      map: this.#presentMap(),
    };
  }

  /** Undefined for a host without a peer of which the registry has no record. */
  async #readmit({ role, facts }: JoinRequest, host: JoiningHost): Promise<Admitted | undefined> {
    const { registry } = this.#options;
    if (role !== 'node') return role === 'client' ? returningClient(registry, host) : undefined;
    const { number } = await returningPeer(this.#options, host, facts?.incarnation);
    const serial = newSerial();
    await registry.execute({ op: 'note-certificate', peer: number, serial });
    return { serial, number };
  }

  async #register({ role, name, facts }: JoinRequest, host: JoiningHost): Promise<Admitted> {
    const { replaces, volumes } = host.token;
    const old = this.#presentMap().peers.find((peer) => peer.name === name);
    // The two would count as one host, also for volumes that only one may use.
    if (old !== undefined && role !== 'node')
      throw new HoldfastError('CONFLICT', `a peer is named '${name}'; choose another with --name`);
    const serial = role === 'client' ? await this.#registerClient(host) : newSerial();
    if (role !== 'node') return { serial, volumes };
    if (facts === undefined || facts.name !== name)
      throw new HoldfastError('BAD_REQUEST', 'a joining peer must describe itself');
    // A replacement was checked when its token was made.
    if (old !== undefined && old.incarnation !== facts.incarnation && replaces === undefined)
      await Promise.all([
        refuseJoiningOver(old, this.#options.findAbsent),
        this.#options.shards().then((shards) => refuseLosingLogs(old, shards)),
      ]);
    const answer = await this.#options.registry.execute({
      op: 'register-peer',
      peer: facts,
      serial,
      ...(replaces && { replaces }),
      ...this.#onRecord(host.key),
    });
    return { serial, number: answer.peer?.number };
  }

  #onRecord(key: string): { readonly key?: string } {
    return levelOf(this.#presentMap()) < 3 ? {} : { key };
  }

  /** Takes the name for a client, and returns the serial number of its certificate. Throws CONFLICT. */
  async #registerClient({
    name,
    key,
    token: { id: token, volumes },
  }: JoiningHost): Promise<string> {
    const { registry, wire } = this.#options;
    // The registry lets a host take the place of its like, which is meant for one that was installed anew.
    if (wire.callers.some(({ peer }) => peer.role === 'client' && peer.name === name))
      throw new HoldfastError(
        'CONFLICT',
        `a client named '${name}' is running; choose another with --name`,
      );
    if (volumes === undefined && levelOf(this.#presentMap()) < 2) return newSerial();
    const serial = volumes === undefined ? newSerial() : restrictedSerial(newSerial(), token);
    const { client } = await registry.execute({
      op: 'register-client',
      name,
      token,
      serial,
      ...this.#onRecord(key),
    });
    return client?.serial ?? serial;
  }

  async #admit(message: JoinRequest): Promise<TokenRecord> {
    const presented = parseToken(message.token);
    const record = await this.#tokenRecord(presented.id);
    const digest = certificateDigest(this.#options.identity.authority.cert);
    const role = checkToken(presented, record, digest, Date.now());
    // It admits one host, which only a peer's joining can use up.
    if (record?.replaces !== undefined && message.role !== 'node')
      throw new HoldfastError(
        'FORBIDDEN',
        'the token is for a peer that takes the place of another',
      );
    if (ADMITS[role].includes(message.role)) return record as TokenRecord;
    throw new HoldfastError(
      'FORBIDDEN',
      `the token admits ${ADMITS[role].join(' or ')}, not ${message.role}; choose with --role, or ask for another token`,
    );
  }

  /** People let other hosts join as soon as `init` has printed how. */
  async #tokenRecord(id: string): Promise<TokenRecord | undefined> {
    const { registry, isFounding } = this.#options;
    const deadline = performance.now() + FOUNDING_MS_MAX;
    for (;;) {
      const isEarly = isFounding();
      const { token } = await registry.view({ view: 'token', id });
      if (token !== undefined || !isEarly || performance.now() > deadline) return token;
      await new Promise((resolve) => setTimeout(resolve, FOUNDING_LOOK_MS));
    }
  }

  async renew(request: string, peer: PeerIdentity, shown: X509Certificate): Promise<RenewAnswer> {
    const { identity, registry, map } = this.#options;
    const { clusterId } = identity;
    const authority = this.#signer();
    if (issuerOf(authority.cert, shown) === undefined)
      return this.#carryOver(authority, request, peer, shown);
    // Clients and administrators keep their serials, so that a revocation holds for each renewal too.
    const serial = peer.role === 'node' ? newSerial() : peer.serial;
    const record = peer.number === undefined ? undefined : map.peer(peer.number);
    if (peer.role === 'node') {
      if (peer.number === undefined || record === undefined)
        throw new HoldfastError('FORBIDDEN', `peer '${peer.name}' is not a member any more`);
      await registry.execute({ op: 'note-certificate', peer: peer.number, serial });
    }
    const hosts = record === undefined ? [] : [record.name, splitAddress(record.grpcAddress).host];
    const number = peer.number === undefined ? {} : { number: peer.number };
    const { role, name, rights } = peer;
    const subject = { clusterId, role, name, rights, hosts, ...number };
    return { cert: await issue(authority, request, subject, { serial, now: Date.now() }) };
  }

  /** The new authority as soon as all peers trust it. Throws UNREACHABLE while this one lacks its key. */
  #signer(): KeyPair {
    const { identity, map } = this.#options;
    const next = map.current?.authority;
    if (next === undefined || !isAtStep(next.step, 'clients')) return identity.authority;
    // The map of a peer that has just come back is older than its key.
    if (next.number <= authorityNumber(identity.authority.cert)) return identity.authority;
    const signer = withKey(next.cert, identity.authorityKeys);
    if (signer !== undefined) return signer;
    throw new HoldfastError('UNREACHABLE', "this peer does not have the authority's new key");
  }

  /** A certificate of the new authority for a client. All that it says comes from the registry: the old one may be forged. */
  async #carryOver(
    authority: KeyPair,
    request: string,
    { name }: PeerIdentity,
    shown: X509Certificate,
  ): Promise<RenewAnswer> {
    const { identity, registry, map } = this.#options;
    const { clients } = await registry.view({ view: 'clients' });
    const client = clients.find((one) => one.name === name);
    const isProved =
      client?.key === keyText(shown.publicKey) && client.key === (await requestedKey(request));
    if (!isProved || map.current?.authority?.clients.includes(name) !== true)
      throw new HoldfastError(
        'FORBIDDEN',
        `'${name}' has no part in the replacement of the certificate authority; when that is over, run 'holdfast join' here with a new token`,
      );
    const rights = client.volumes && new VolumeRights(client.volumes);
    const subject = { clusterId: identity.clusterId, role: 'client', name, rights } as const;
    const terms = { serial: client.serial, now: Date.now() };
    return { cert: await issue(authority, request, subject, terms) };
  }

  async heartbeat(request: HeartbeatRequest, peer: PeerIdentity): Promise<HeartbeatAnswer> {
    const { registry, liveness } = this.#options;
    registry.assertLeader();
    if (peer.number === undefined) throw new HoldfastError('FORBIDDEN');
    await liveness.heard(peer.number, request);
    return { epoch: this.#presentMap().epoch };
  }

  async map(request: MapRequest): Promise<MapAnswer> {
    return { peer: this.#options.self, ...this.#options.map.answer(request) };
  }

  #presentMap(): NonNullable<MapCache['current']> {
    const map = this.#options.map.current;
    if (map === undefined)
      throw new HoldfastError(
        'NO_QUORUM',
        'this peer has no map of the cluster yet; try again in a moment',
      );
    return map;
  }
}
