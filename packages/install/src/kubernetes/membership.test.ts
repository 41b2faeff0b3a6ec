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

/** Kubernetes with these storage nodes, and empty Secrets. */
function kubernetesOf(names: readonly string[]): NodeMembership['api'] {
  const secrets = new Map<string, { values: Record<string, string>; version: string }>();
  const secretOf = (name: string) => secrets.get(name) ?? { values: {}, version: '0' };
  return {
    nodes: async () => names.map((name) => ({ name, labels: {}, address: name, isLeaving: false })),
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
