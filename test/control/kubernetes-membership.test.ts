/** Storage nodes of Kubernetes begin or join one cluster. Peers are real, each on a loopback address of its own. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { HoldfastError } from '@holdfast/protocol';
import { afterEach, beforeEach, expect, it } from 'vitest';
import {
  becomeMember,
  type NodeMembership,
} from '../../packages/install/src/kubernetes/membership.ts';
import {
  initCluster,
  loadConfig,
  type RunningPeer,
  startPeer,
} from '../../packages/node/src/index.ts';
import { readIdentity } from '../../packages/node/src/membership/identity.ts';
import { freePorts } from '../../packages/rpc/src/testing/free-ports.ts';

const NAMES = ['member', 'h0', 'h1', 'h2', 'h3'];
const PEER_SECRET = 'holdfast-peer-token';

let root: string;
let port: number;
let peers: RunningPeer[];
beforeEach(async () => {
  root = mkdtempSync(join(tmpdir(), 'holdfast-membership-'));
  port = await freePorts();
  peers = [];
});
afterEach(async () => {
  await Promise.all(peers.map((peer) => peer.close()));
  rmSync(root, { recursive: true });
});

const addressOf = (name: string): string => `127.0.0.${NAMES.indexOf(name) + 1}`;
const hostOf = (name: string) => ({
  name,
  dataDirectory: join(root, name),
  address: addressOf(name),
  port,
});
const clusterOf = async (name: string) => (await readIdentity(join(root, name)))?.clusterId;

async function run(name: string): Promise<void> {
  const flags = {
    data: join(root, name),
    bind: addressOf(name),
    'probe-bind': addressOf(name),
    'log-level': 'silent',
    discovery: false,
  };
  peers.push(await startPeer(loadConfig({ flags })));
}

/** Kubernetes with these storage nodes, which all have `labels`, and empty Secrets. */
function kubernetesOf(names: readonly string[], labels = {}): NodeMembership['api'] {
  const secrets = new Map<string, { values: Record<string, string>; version: string }>();
  const secretOf = (name: string) => secrets.get(name) ?? { values: {}, version: '0' };
  const alike = {
    labels,
    annotations: {},
    providerId: undefined,
    isLeaving: false,
    isBeingDeleted: false,
  };
  return {
    nodes: async () => names.map((name) => ({ name, address: addressOf(name), ...alike })),
    nodeClaims: async () => [],
    secret: async (name) => secretOf(name),
    async setInSecret(name, values, version) {
      const now = secretOf(name);
      if (version !== undefined && version !== now.version) throw new HoldfastError('CONFLICT');
      secrets.set(name, { values: { ...now.values, ...values }, version: `${now.version}+` });
    },
  };
}

/** Starts a storage node that has no data, and then its peer. `waited` resolves to the first reason to wait that `reason` matches. */
function startNew(api: NodeMembership['api'], name: string, reason = /./) {
  const waited = Promise.withResolvers<string>();
  const quiet = (): void => {};
  const log: NodeMembership['log'] = {
    debug: quiet,
    info: quiet,
    error: quiet,
    warn(fields) {
      const text = String(Reflect.get(fields, 'reason'));
      if (reason.test(text)) waited.resolve(text);
    },
  };
  // Long enough to try each of the other nodes.
  const host = { ...hostOf(name), waitMs: 1_000 };
  const started = becomeMember({ api, host, role: 'node', log }).then(() => run(name));
  return { host, started, waited: Promise.race([started, waited.promise]) };
}

it.each([[['h1']], [['h1', 'h2', 'h3']]])('begins one cluster on the new nodes %j', async (all) => {
  const api = kubernetesOf(all);
  await Promise.all(all.map((name) => startNew(api, name).started));
  expect([...new Set(await Promise.all(all.map(clusterOf)))]).toEqual([expect.any(String)]);
});

it('begins no second cluster beside members whose Secrets were made again', async () => {
  const { clusterId, tokens } = await initCluster(hostOf('member'));
  await run('member');
  const api = kubernetesOf(['member', 'h1']);
  const { started, waited } = startNew(api, 'h1');
  expect(await waited).toMatch(/holdfast token create/);
  await api.setInSecret(PEER_SECRET, { token: tokens.node });
  await started;
  expect(await clusterOf('h1')).toBe(clusterId);
});

it('begins no cluster on a spot node until the operator allows it', async () => {
  const labels: Record<string, string> = { 'cloud.google.com/gke-spot': 'true' };
  const { started, waited } = startNew(kubernetesOf(['h1'], labels), 'h1');
  expect(await waited).toMatch(/h1 stores no data/);
  expect(await clusterOf('h1')).toBeUndefined();
  labels['holdfast/allow-transient'] = 'true';
  await started;
  expect(await clusterOf('h1')).toBeDefined();
});

/** Kubernetes with the Secret of a cluster whose founder is h0, and whose peer 'member' does not run. */
async function afterOutage(names: readonly string[]) {
  const { clusterId, tokens } = await initCluster(hostOf('member'));
  const api = kubernetesOf(names);
  await api.setInSecret(PEER_SECRET, { founder: 'h0', token: tokens.node });
  return { api, clusterId, token: tokens.node };
}

it('begins one new cluster when the Secret has outlived all nodes', async () => {
  const { api, clusterId, token } = await afterOutage(['h1', 'h2']);
  const second = startNew(api, 'h2');
  await second.waited;
  // So its next try with the old token lasts until the new cluster answers.
  second.host.waitMs = 60_000;
  await Promise.all([startNew(api, 'h1').started, second.started]);
  expect(await clusterOf('h2')).toBe(await clusterOf('h1'));
  expect(await clusterOf('h1')).not.toBe(clusterId);
  expect((await api.secret(PEER_SECRET)).values['lost-token']).toBe(token);
  expect((await api.secret('holdfast-client-token')).values['token']).toMatch(/^HFTKN-/);
});

it.each([
  ['a node has not started without data', ['member', 'h1'], 'h1', /delete the nodes that are gone/],
  ['the node that began it has no data', ['h0'], 'h0', /mount the disks/],
])('keeps the token of a silent cluster while %s', async (_, nodes, name, advice) => {
  const { api, clusterId, token } = await afterOutage(nodes);
  const { started, waited } = startNew(api, name, advice);
  expect(await waited).toMatch(advice);
  expect(await clusterOf(name)).toBeUndefined();
  await run('member');
  api.nodes = kubernetesOf(['member', name]).nodes;
  await started;
  expect(await clusterOf(name)).toBe(clusterId);
  expect((await api.secret(PEER_SECRET)).values).toEqual({
    founder: 'h0',
    token,
    [`stranded.${name}`]: '',
  });
});
