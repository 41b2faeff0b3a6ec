/**
 * Replaces the cluster's certificate authority, on the leader of the system shard. The registry has all that it needs, so the
 * next leader goes on where one has stopped. docs/decisions/0001-where-the-ca-key-lives.md gives the reasons.
 */
import type { AuthorityHost, AuthorityReport } from '@holdfast/api/calls/authority';
import {
  awaitedPeers,
  type ClientRecord,
  type ClusterAuthority,
  type ClusterMap,
  HoldfastError,
  isAtStep,
  isDead,
  isReplacing,
  levelOf,
  type PeerNumber,
  shardLackingMajority,
} from '@holdfast/protocol';
import type { RegistryState } from '@holdfast/registry';
import { AUTHORITY_REQUEST, type AuthorityRequest, RPC, type RpcServer } from '@holdfast/rpc';
import { authorityNumber, createAuthority } from '@holdfast/rpc/certificates';
import { sealKey } from '@holdfast/rpc/sealed-key';
import type { Rounds, Workers } from '@holdfast/runtime';
import type { MapCache } from '@holdfast/shard/system/map-cache';
import type { Registry } from '@holdfast/shard/system/registry';
import { issuerOf, keyText, pemBlocks, type TlsMaterial, type WireServer } from '@holdfast/wire';
import { shapeOf } from '@holdfast/wire/shape';

declare module '@holdfast/rpc' {
  interface RpcAnswers {
    authority: AuthorityReport;
  }
}

/** Milliseconds between two rounds: during a replacement, and otherwise. */
const REPLACING_MS = 200;
const IDLE_MS = 3_000;

/** What {@link AuthorityReplacement} works with. */
export interface AuthorityParts {
  readonly identity: { readonly clusterId: string; readonly tls: TlsMaterial };
  readonly registry: Registry;
  readonly map: Pick<MapCache, 'current'>;
  readonly rpc: Pick<RpcServer, 'handle'>;
  /** Mounts and drivers stay connected to the voters of the system shard, and so to its leader. */
  readonly wire: Pick<WireServer, 'certificates'>;
  readonly workers: Workers;
}

/** Begins a replacement, takes it from step to step, and tells how far it is. */
export class AuthorityReplacement {
  readonly #parts: AuthorityParts;
  readonly #worker: Rounds;
  /** Since when this leader has waited, and for which step of which authority. */
  #waiting: { readonly what: string; readonly sinceMs: number } | undefined;

  constructor(parts: AuthorityParts) {
    this.#parts = parts;
    this.#worker = parts.workers.add('authority', IDLE_MS, () => this.#round());
    parts.rpc.handle(RPC.authority, ['node'], shapeOf(AUTHORITY_REQUEST), ({ request }) =>
      this.#answer(request),
    );
  }

  start(): void {
    this.#worker.start();
  }

  async close(): Promise<void> {
    await this.#worker.stop();
  }

  /** From any peer. Throws CONFLICT below feature level 3 and when a replacement cannot begin, and the registry's outages. */
  async ask(request: AuthorityRequest): Promise<AuthorityReport> {
    const { registry, map } = this.#parts;
    if (levelOf(map.current) < 3) await registry.refreshMap();
    if (levelOf(map.current) < 3)
      throw new HoldfastError(
        'CONFLICT',
        `replacing the certificate authority needs feature level 3, and the cluster is at ${levelOf(map.current)}; upgrade all hosts, and run 'holdfast cluster upgrade --finish'`,
      );
    return registry.askLeader(() => this.#answer(request), RPC.authority, request);
  }

  async #answer({ begin }: AuthorityRequest): Promise<AuthorityReport> {
    const state = await this.#parts.registry.read();
    const { authority } = mapOf(state);
    if (!isReplacing(authority)) await this.#noteClients(state);
    // A repeated request finds its replacement begun.
    if (begin !== undefined && !isReplacing(authority) && begin.replaces === numberOf(authority))
      await this.#begin(state, begin.waitMs);
    return this.#report(state);
  }

  async #begin(state: RegistryState, waitMs: number): Promise<void> {
    const { identity, registry } = this.#parts;
    const map = mapOf(state);
    const { obstacle, hosts } = this.#report(state);
    if (obstacle !== undefined) throw new HoldfastError('CONFLICT', obstacle);
    // After a recovery, the registry may have forgotten an authority that the peers have.
    const number =
      Math.max(numberOf(map.authority), ...pemBlocks(identity.tls.ca).map(authorityNumber)) + 1;
    const present = presentPeers(state);
    const next = await createAuthority(identity.clusterId, Date.now(), number);
    const peers = map.peers.map((peer) => {
      const key = present.includes(peer.number) ? state.peerKey(peer.number) : undefined;
      return { number: peer.number, ...(key && { key, sealedKey: sealKey(next.key, key) }) };
    });
    const clients = hosts.flatMap(({ name, role, isPresent }) =>
      role === 'client' && isPresent ? [name] : [],
    );
    const { cert } = next;
    await registry.executeAsLeader({ op: 'begin-authority', number, cert, waitMs, peers, clients });
    this.#worker.wake();
  }

  async #round(): Promise<number> {
    const { registry, map: known } = this.#parts;
    if (!registry.isLeader || levelOf(known.current) < 3) {
      this.#waiting = undefined;
      return isReplacing(known.current?.authority) ? REPLACING_MS : IDLE_MS;
    }
    const state = registry.applied();
    await this.#noteClients(state);
    const authority = state.map?.authority;
    if (authority === undefined || !isReplacing(authority)) return IDLE_MS;
    const { number, step, waitMs, peers } = authority;
    const what = `${number} ${step}`;
    if (this.#waiting?.what !== what) this.#waiting = { what, sinceMs: performance.now() };
    const isOverdue = performance.now() - this.#waiting.sinceMs > waitMs;
    const isAwaiting = awaitedPeers(mapOf(state)).length + awaitedClients(state).length > 0;
    const through = peers.filter(({ reached }) => isAtStep(reached, step)).map((one) => one.number);
    if ((isOverdue || !isAwaiting) && shardLackingMajority(mapOf(state), through) === undefined)
      await registry.executeAsLeader({ op: 'advance-authority', number, from: step });
    return REPLACING_MS;
  }

  /** The clients that are connected now, once for each connection. `record` is absent for one that has joined at feature level 1. */
  *#connectedClients(state: RegistryState) {
    for (const [{ peer }, certificate] of this.#parts.wire.certificates) {
      if (peer.role !== 'client') continue;
      const named = state.client(peer.name);
      const record = named?.serial === peer.serial ? named : undefined;
      yield { name: peer.name, record, certificate };
    }
  }

  /** Notes the keys of clients that have joined without, and who has come with a certificate of the newest authority. */
  async #noteClients(state: RegistryState): Promise<void> {
    const { registry } = this.#parts;
    for (const { name, record, certificate } of this.#connectedClients(state)) {
      const { authority } = mapOf(state);
      if (record === undefined) continue;
      if (record.key === undefined && !isReplacing(authority)) {
        const key = keyText(certificate.publicKey);
        await registry.executeAsLeader({ op: 'note-client-key', name, key });
      }
      if (authority && !isCurrent(record, authority) && issuerOf(authority.cert, certificate))
        await registry.executeAsLeader({
          op: 'note-client-authority',
          name,
          number: authority.number,
        });
    }
  }

  #report(state: RegistryState): AuthorityReport {
    const map = mapOf(state);
    const { authority } = map;
    const obstacle = isReplacing(authority) ? undefined : obstacleIn(state);
    return {
      number: numberOf(authority),
      step: authority?.step ?? 'done',
      hosts: [...peerHosts(state), ...this.#clientHosts(state)],
      ...(obstacle && { obstacle }),
    };
  }

  #clientHosts(state: RegistryState): AuthorityHost[] {
    const { authority } = mapOf(state);
    const connected = [...this.#connectedClients(state)];
    const present = new Set(
      connected.flatMap(({ name, record, certificate }) =>
        record?.key === keyText(certificate.publicKey) ? [name] : [],
      ),
    );
    const awaited = new Set(awaitedClients(state));
    const names = new Set([...state.clients, ...connected].map(({ name }) => name));
    return Array.from(names, (name) => {
      const hasChanged = authority === undefined || isCurrent(state.client(name), authority);
      const pending = authority?.clients.includes(name) ? 'changing' : 'left-out';
      return {
        name,
        role: 'client',
        state: hasChanged ? 'current' : pending,
        isPresent: present.has(name),
        isAwaited: awaited.has(name),
      };
    });
  }
}

function mapOf({ map }: RegistryState): ClusterMap {
  if (map !== undefined) return map;
  throw new HoldfastError('NO_QUORUM', 'the cluster is still being made; try again in a moment');
}

function numberOf(authority: ClusterAuthority | undefined): number {
  return authority?.number ?? 1;
}

function isCurrent(client: ClientRecord | undefined, { number }: ClusterAuthority): boolean {
  return client?.authority === number;
}

/** A peer that is down may be the stolen one, so it gets nothing. */
function presentPeers(state: RegistryState): PeerNumber[] {
  const map = mapOf(state);
  return map.peers
    .map(({ number }) => number)
    .filter((peer) => !isDead(map, peer) && state.peerKey(peer) !== undefined);
}

function awaitedClients(state: RegistryState): readonly string[] {
  const { authority } = mapOf(state);
  if (authority?.step !== 'clients') return [];
  return authority.clients.filter((name) => {
    const client = state.client(name);
    return client !== undefined && !isCurrent(client, authority);
  });
}

/** Why no replacement can begin now. */
function obstacleIn(state: RegistryState): string | undefined {
  const map = mapOf(state);
  const keyless = map.peers.find(
    ({ number }) => !isDead(map, number) && state.peerKey(number) === undefined,
  );
  if (keyless !== undefined)
    return `peer '${keyless.name}' has not put its key on record yet; try again in a few seconds`;
  const shard = shardLackingMajority(map, presentPeers(state));
  if (shard === undefined) return undefined;
  return `most members of shard ${shard} are away, and would be left out; start them first, or see 'holdfast status'`;
}

function peerHosts(state: RegistryState): AuthorityHost[] {
  const map = mapOf(state);
  const [present, awaited] = [presentPeers(state), awaitedPeers(map)];
  return map.peers.map(({ name, number }) => ({
    name,
    role: 'node',
    state: stateOfPeer(map.authority, number),
    isPresent: present.includes(number),
    isAwaited: awaited.includes(number),
  }));
}

function stateOfPeer(
  authority: ClusterAuthority | undefined,
  number: PeerNumber,
): AuthorityHost['state'] {
  const peer = authority?.peers.find((one) => one.number === number);
  if (peer === undefined || isAtStep(peer.reached, 'closing')) return 'current';
  const mayFollow = peer.sealedKey !== undefined && isReplacing(authority);
  return peer.reached !== undefined || mayFollow ? 'changing' : 'left-out';
}
