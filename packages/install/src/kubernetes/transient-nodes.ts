/** Tells the nodes that will be deleted whatever the guards say. Nodes of one pool often go together, so they store no data. */
import type { KubernetesApi, KubernetesNode, NodeClaim } from './api.ts';

/** With this label, the operator takes the risk. */
const ALLOWED = 'holdfast/allow-transient';

/** The labels of machines that their provider takes back within minutes. */
const SPOT_LABELS = {
  'karpenter.sh/capacity-type': 'spot',
  'eks.amazonaws.com/capacityType': 'SPOT',
  'cloud.google.com/gke-spot': 'true',
  'cloud.google.com/gke-preemptible': 'true',
  'kubernetes.azure.com/scalesetpriority': 'spot',
};

/** These two are Karpenter's: pkg/apis/v1/labels.go. */
const POOL = 'karpenter.sh/nodepool';
const DO_NOT_DISRUPT = 'karpenter.sh/do-not-disrupt';

/** Why a node must not get a peer, and what to do; undefined when it may. Throws as the API does. */
export async function whyTransient(
  api: Pick<KubernetesApi, 'nodeClaims'>,
  node: KubernetesNode,
): Promise<string | undefined> {
  const { name, labels, providerId } = node;
  if (labels[ALLOWED] === 'true') return undefined;
  const pool = labels[POOL];
  const claims = pool === undefined ? [] : await api.nodeClaims(`${POOL}=${pool}`);
  const claim = claims.find((one) => providerId !== undefined && one.providerId === providerId);
  const why = whySpot(node) ?? (pool === undefined ? undefined : whyReplaced(node, claim));
  return (
    why &&
    `node ${name} stores no data, because ${why}. To take the risk of losing all data, give it the label ${ALLOWED}=true`
  );
}

function whySpot({ labels }: KubernetesNode): string | undefined {
  const spot = Object.entries(SPOT_LABELS).find(([label, value]) => labels[label] === value);
  return spot && `it can be taken back at any time (${spot.join('=')}): use on-demand nodes`;
}

/** The annotation of a guard keeps Karpenter from consolidating its node, but from neither of these. */
function whyReplaced({ annotations }: KubernetesNode, claim?: NodeClaim): string | undefined {
  if (claim === undefined) return 'Karpenter has no NodeClaim for it that tells when it expires';
  if (claim.expireAfter !== 'Never')
    return `Karpenter deletes it after ${claim.expireAfter}: use new nodes of a NodePool with 'expireAfter: Never'`;
  if (claim.terminationGracePeriod !== undefined && annotations[DO_NOT_DISRUPT] !== 'true')
    return `Karpenter deletes it ${claim.terminationGracePeriod} after its NodePool or image has changed: give it the annotation ${DO_NOT_DISRUPT}=true`;
  return undefined;
}
