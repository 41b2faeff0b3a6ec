/**
 * Makes a node of Kubernetes a member of the cluster. Once all storage nodes have said in a Secret that they are new, the first that
 * writes its name there begins the cluster, and puts the join tokens there. So no race, lost disk or lost Secret makes two.
 * The same goes for a Secret that has outlived all nodes of its cluster.
 */

import { createHash } from 'node:crypto';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { loadIdentity } from '@holdfast/client/identity';
import { DATA_NAMES, isMember } from '@holdfast/data-directory/names';
import {
  initCluster,
  type JoinOptions,
  joinCluster,
  type PeerOptions,
  refuseLostMember,
} from '@holdfast/node';
import { codeOf, HoldfastError } from '@holdfast/protocol';
import type { Log } from '@holdfast/runtime';
import type { KubernetesApi, KubernetesNode } from './api.ts';
import { STORAGE_NODES } from './storage-label.ts';
import { whyTransient } from './transient-nodes.ts';

const ZONE_LABEL = 'topology.kubernetes.io/zone';
/** The chart makes them, empty. They are two because whoever has the token of a peer gets the cluster's key. */
const SECRETS = { node: 'holdfast-peer-token', client: 'holdfast-client-token' } as const;
/** The way out when a cluster exists and the Secrets lack its tokens. */
const TOKEN_ADVICE = `put what 'holdfast token create --expires never' prints on a peer into the Secret ${SECRETS.node}, as 'token', and one with '--role client' into ${SECRETS.client}`;
/** The way out when the cluster of the Secrets' tokens is gone for good. */
const LOST_ADVICE = `if all its nodes are gone for good, delete the Secrets ${SECRETS.node} and ${SECRETS.client} and apply the chart again; see docs/how-to/rebuild.md`;
/** Milliseconds between two looks whether the cluster has begun. */
const LOOK_MS = 2_000;

/** What {@link becomeMember} works with. */
export interface NodeMembership {
  readonly api: Pick<KubernetesApi, 'nodes' | 'nodeClaims' | 'secret' | 'setInSecret'>;
  /** Its name is the node's. All peers have the same port. */
  readonly host: PeerOptions & Pick<JoinOptions, 'waitMs'> & { readonly name: string };
  readonly role: keyof typeof SECRETS;
  readonly log: Log;
}

/**
 * Resolves when the host is a member, however long it takes for a cluster to begin, or for a transient node to be allowed. A client that is to be a peer becomes
 * one. A peer stays one. Throws CONFLICT for a peer that has lost its data, and the refusals of Kubernetes and of a join.
 */
export async function becomeMember(membership: NodeMembership): Promise<void> {
  const { host, role, log } = membership;
  const present = isMember(host.dataDirectory) && (await loadIdentity(host.dataDirectory));
  // Kubernetes is not asked, so that storage starts while its control plane is down.
  if (present && (present.role === 'node' || role === 'client')) return;
  if (role === 'node') await repeat(() => whyNoPeer(membership), log);
  if (present) await rm(join(host.dataDirectory, DATA_NAMES.identity), { recursive: true });
  await refuseLostMember(host.dataDirectory);
  await repeat(() => tryOnce(membership), log);
}

async function whyNoPeer({ api, host }: NodeMembership): Promise<string | undefined> {
  const node = (await api.nodes(STORAGE_NODES)).find(({ name }) => name === host.name);
  return node && whyTransient(api, node);
}

/** Repeats a step through outages, and while it resolves to something that has to be waited for. */
async function repeat(step: () => Promise<string | undefined>, log: Log): Promise<void> {
  let told: string | undefined;
  for (;;) {
    const reason = await step().catch((error: unknown) => {
      if (error instanceof HoldfastError && error.kind === 'outage') return error.message;
      throw error;
    });
    if (reason === undefined) return;
    if (reason !== told) log.warn({ event: 'membership.awaited', reason });
    told = reason;
    await sleep(LOOK_MS);
  }
}

/** Resolves to what has to be waited for, or to undefined when the host is a member. */
async function tryOnce(membership: NodeMembership): Promise<string | undefined> {
  const { api, role } = membership;
  const [secret, nodes] = await Promise.all([api.secret(SECRETS[role]), api.nodes(STORAGE_NODES)]);
  const { token, founder } = secret.values;
  const host = withZone(membership.host, nodes);
  if (token) {
    const failure = await tryToJoin({ ...membership, host }, token, nodes);
    if (role === 'client') return failure;
    if (failure !== undefined) return `${failure}; ${await giveUpIfLost(membership, token, nodes)}`;
    const key = strandedKeyOf(host.name);
    const retract = async (): Promise<undefined> => {
      await api.setInSecret(SECRETS.node, { [key]: '' });
    };
    if (secret.values[key]) await repeat(retract, membership.log);
    return undefined;
  }
  if (role === 'client')
    return `no cluster has begun; give nodes the label ${STORAGE_NODES}. If one has, ${TOKEN_ADVICE}`;
  if (founder !== undefined && founder !== host.name)
    return `node ${founder} begins the cluster; if it has, ${TOKEN_ADVICE}`;
  const unknown = nodes
    .map(({ name }) => name)
    .filter((name) => name !== host.name && !(newKeyOf(name) in secret.values));
  if (founder === undefined && unknown.length > 0) {
    await api.setInSecret(SECRETS.node, { [newKeyOf(host.name)]: 'true' });
    return `a cluster begins when all nodes with the label ${STORAGE_NODES} have started without data, and ${unknown.join(', ')} have not; if they have a cluster, ${TOKEN_ADVICE}`;
  }
  try {
    await api.setInSecret(SECRETS.node, { founder: host.name }, secret.version);
  } catch (error) {
    if (codeOf(error) === 'CONFLICT') return 'another node begins the cluster';
    throw error;
  }
  await begin({ ...membership, host });
  return undefined;
}

/** Resolves to why no peer of the token's cluster can be reached, or to undefined when the host is a member. */
async function tryToJoin(
  { api, host, role, log }: NodeMembership,
  token: string,
  nodes: readonly KubernetesNode[],
): Promise<string | undefined> {
  const peer = nodes.flatMap(({ name, address }) =>
    address === undefined || name === host.name ? [] : withPort(address, host.port),
  );
  if (peer.length === 0) return `no other node has the label ${STORAGE_NODES}`;
  try {
    const { clusterId, name } = await joinCluster({ ...host, token, peer, role });
    log.info({ event: 'host.joined', clusterId, name });
    return undefined;
  } catch (error) {
    if (error instanceof HoldfastError && error.kind === 'outage') return error.message;
    // Another node may have begun a new cluster while this one looked for the old one.
    const isOutdated =
      codeOf(error) === 'BAD_TOKEN' && (await api.secret(SECRETS[role])).values['token'] !== token;
    if (isOutdated) return 'the token has been replaced';
    throw error;
  }
}

/**
 * Says in the Secret that this node has not reached the token's cluster. Once all storage nodes say so, none is a member, and this one
 * sets the token aside to begin a new cluster. Resolves to how things stand, for people.
 */
async function giveUpIfLost(
  { api, host }: NodeMembership,
  token: string,
  nodes: readonly KubernetesNode[],
): Promise<string> {
  const digest = createHash('sha256').update(token).digest('hex');
  const { values, version } = await api.secret(SECRETS.node);
  if (values['token'] !== token) return 'the Secret has changed';
  if (values[strandedKeyOf(host.name)] !== digest)
    await api.setInSecret(SECRETS.node, { [strandedKeyOf(host.name)]: digest });
  const names = nodes.map(({ name }) => name);
  const unknown = names.filter((name) => values[strandedKeyOf(name)] !== digest);
  if (unknown.length > 0 || !names.includes(host.name))
    return `a new cluster begins when all nodes with the label ${STORAGE_NODES} have started without data; delete the nodes that are gone for good`;
  // These are the same machines, whose disks may only be unmounted.
  const { founder = '' } = values;
  if (names.includes(founder))
    return `node ${founder} has begun the cluster, and has no data now: mount the disks of the storage nodes, or, ${LOST_ADVICE}`;
  try {
    await api.setInSecret(
      SECRETS.node,
      { founder: host.name, token: '', 'lost-token': token },
      version,
    );
  } catch (error) {
    if (codeOf(error) !== 'CONFLICT') throw error;
  }
  return 'no storage node is a member of the cluster that the Secret is for, so a new one begins; see docs/how-to/rebuild.md';
}

/** Under this key a node has the digest of the token with which it reaches no peer. It takes that back when it has joined. */
function strandedKeyOf(node: string): string {
  return `stranded.${node}`;
}

/** Under this key a node says that it is in no cluster. A member never does, also when the chart was installed again. */
function newKeyOf(node: string): string {
  return `new.${node}`;
}

async function begin({ api, host, log }: NodeMembership): Promise<void> {
  // Nodes come at any time, so the tokens last.
  const { clusterId, tokens } = await initCluster({ ...host, tokensLast: true });
  // They are shown only this once.
  const publish = async (): Promise<undefined> => {
    await api.setInSecret(SECRETS.client, { token: tokens.client });
    await api.setInSecret(SECRETS.node, { token: tokens.node });
  };
  await repeat(publish, log);
  log.info({ event: 'cluster.begun', clusterId, name: host.name });
}

function withZone(host: NodeMembership['host'], nodes: readonly KubernetesNode[]) {
  const zone = host.zone ?? nodes.find(({ name }) => name === host.name)?.labels[ZONE_LABEL];
  return zone === undefined ? host : { ...host, zone };
}

function withPort(address: string, port: number | undefined): string {
  const host = address.includes(':') ? `[${address}]` : address;
  return port === undefined ? host : `${host}:${port}`;
}
