import { expect, it } from 'vitest';
import type { KubernetesNode, NodeClaim } from './api.ts';
import { whyTransient } from './transient-nodes.ts';

const KARPENTER = { 'karpenter.sh/nodepool': 'storage' };
const KEPT = { 'karpenter.sh/do-not-disrupt': 'true' };
const WITH_GRACE = { terminationGracePeriod: '24h' };

/** The node's pool also has another node, which is for ever. */
function whyOf(labels: KubernetesNode['labels'], claim?: Partial<NodeClaim>, annotations = {}) {
  const lasting = { providerId: 'other', expireAfter: 'Never', terminationGracePeriod: undefined };
  const claims = claim ? [lasting, { ...lasting, providerId: 'own', ...claim }] : [lasting];
  const state = { address: undefined, isLeaving: false, isBeingDeleted: false };
  const node = { name: 'h1', providerId: 'own', labels, annotations, ...state };
  return whyTransient({ nodeClaims: async () => claims }, node);
}

it.each<[string, Parameters<typeof whyOf>]>([
  ['no autoscaler has made', [{}]],
  ['is on demand', [{ 'eks.amazonaws.com/capacityType': 'ON_DEMAND' }]],
  ['never expires', [KARPENTER, {}]],
  ['has a grace period, and is never disrupted', [KARPENTER, WITH_GRACE, KEPT]],
  [
    'the operator allows',
    [{ ...KARPENTER, 'holdfast/allow-transient': 'true' }, { expireAfter: '1h' }],
  ],
])('stores data on a node that %s', async (_, node) => {
  expect(await whyOf(...node)).toBeUndefined();
});

it.each<[RegExp, Parameters<typeof whyOf>]>([
  [/after 720h: .*expireAfter: Never/, [KARPENTER, { expireAfter: '720h' }, KEPT]],
  [/24h after its NodePool .*do-not-disrupt=true/, [KARPENTER, WITH_GRACE]],
  [/no NodeClaim/, [KARPENTER]],
  [/taken back/, [{ ...KARPENTER, 'karpenter.sh/capacity-type': 'spot' }, {}]],
  [/taken back/, [{ 'cloud.google.com/gke-spot': 'true' }]],
])('refuses a node with %s, and says how to insist', async (reason, node) => {
  const why = await whyOf(...node);
  expect(why).toMatch(reason);
  expect(why).toContain('holdfast/allow-transient=true');
});
