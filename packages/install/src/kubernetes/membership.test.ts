import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { initCluster, joinCluster } from '@holdfast/node';
import { HoldfastError } from '@holdfast/protocol';
import { afterEach, expect, it, onTestFinished, vi } from 'vitest';
import { becomeMember, type NodeMembership } from './membership.ts';

vi.mock('@holdfast/node', () => ({
  initCluster: vi.fn<() => Promise<object>>(async () => ({
    tokens: { node: 'for peers', client: 'for clients' },
  })),
  joinCluster: vi.fn<() => Promise<object>>(async () => ({})),
  refuseLostMember: async () => {},
}));
afterEach(() => void vi.clearAllMocks());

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
    nodes: async () => names.map((name) => ({ name, address: name, ...alike })),
    nodeClaims: async () => [],
    secret: async (name) => secretOf(name),
    async setInSecret(name, values, version) {
      const now = secretOf(name);
      if (version !== undefined && version !== now.version) throw new HoldfastError('CONFLICT');
      secrets.set(name, { values: { ...now.values, ...values }, version: `${now.version}+` });
    },
  };
}

/** Runs the first step of a storage node that has no data. `onWait` gets each reason to wait. */
function startNew(api: NodeMembership['api'], name: string, onWait = (_reason: unknown) => {}) {
  const dataDirectory = mkdtempSync(join(tmpdir(), 'holdfast-membership-'));
  onTestFinished(() => rmSync(dataDirectory, { recursive: true }));
  const quiet = (): void => {};
  const log: NodeMembership['log'] = {
    debug: quiet,
    info: quiet,
    error: quiet,
    warn: (fields) => onWait(Reflect.get(fields, 'reason')),
  };
  return becomeMember({ api, host: { name, dataDirectory }, role: 'node', log });
}

it.each([[['h1']], [['h1', 'h2', 'h3']]])('begins one cluster on the new nodes %j', async (all) => {
  const api = kubernetesOf(all);
  await Promise.all(all.map((name) => startNew(api, name)));
  expect(initCluster).toHaveBeenCalledOnce();
  expect(joinCluster).toHaveBeenCalledTimes(all.length - 1);
});

it('begins no second cluster beside members whose Secrets were made anew', async () => {
  const api = kubernetesOf(['member', 'new']);
  const waiting = Promise.withResolvers<unknown>();
  const started = startNew(api, 'new', waiting.resolve);
  expect(await Promise.race([started, waiting.promise])).toMatch(/holdfast token create/);
  await api.setInSecret('holdfast-peer-token', { token: 'made by hand' });
  await started;
  expect(initCluster).not.toHaveBeenCalled();
  expect(joinCluster).toHaveBeenCalledOnce();
});

it('begins no cluster on a spot node until the operator allows it', async () => {
  const labels: Record<string, string> = { 'cloud.google.com/gke-spot': 'true' };
  const waiting = Promise.withResolvers<unknown>();
  const started = startNew(kubernetesOf(['h1'], labels), 'h1', waiting.resolve);
  expect(await Promise.race([started, waiting.promise])).toMatch(/h1 stores no data/);
  expect(initCluster).not.toHaveBeenCalled();
  labels['holdfast/allow-transient'] = 'true';
  await started;
  expect(initCluster).toHaveBeenCalledOnce();
});

/** Kubernetes with the Secret of a cluster that h0 has begun, and whose peers do not answer. */
async function afterOutage(names: readonly string[]): Promise<NodeMembership['api']> {
  const api = kubernetesOf(names);
  await api.setInSecret('holdfast-peer-token', { founder: 'h0', token: 'old' });
  vi.mocked(joinCluster).mockImplementation(async ({ token }) => {
    if (token === 'old') throw new HoldfastError('UNREACHABLE');
    return {} as never;
  });
  return api;
}

it('begins one new cluster when the Secret has outlived all nodes', async () => {
  const api = await afterOutage(['h1', 'h2']);
  await Promise.all(['h1', 'h2'].map((name) => startNew(api, name)));
  expect(initCluster).toHaveBeenCalledOnce();
  expect((await api.secret('holdfast-peer-token')).values['token']).toBe('for peers');
  expect((await api.secret('holdfast-client-token')).values['token']).toBe('for clients');
}, 20_000);

it.each([
  ['a node has not started without data', ['member', 'h1'], 'h1', /delete the nodes that are gone/],
  ['the node that began it has no data', ['h0'], 'h0', /mount the disks/],
])(
  'keeps the token of a silent cluster while %s',
  async (_, nodes, name, advice) => {
    const api = await afterOutage(nodes);
    const advised = Promise.withResolvers<void>();
    const started = startNew(
      api,
      name,
      (reason) => advice.test(String(reason)) && advised.resolve(),
    );
    await Promise.race([started, advised.promise]);
    expect(initCluster).not.toHaveBeenCalled();
    api.nodes = kubernetesOf(['member', name]).nodes;
    vi.mocked(joinCluster).mockResolvedValue({} as never);
    await started;
    expect(initCluster).not.toHaveBeenCalled();
    expect((await api.secret('holdfast-peer-token')).values).toEqual({
      founder: 'h0',
      token: 'old',
      [`stranded.${name}`]: '',
    });
  },
  20_000,
);
