/** Which nodes of Kubernetes store data. */
import type { KubernetesNode } from './api.ts';

const LABEL = 'holdfast/storage';

/** Selects them. */
export const STORAGE_NODES = `${LABEL}=true`;

/** Whether {@link STORAGE_NODES} selects the node. */
export function isStorageNode({ labels }: KubernetesNode): boolean {
  return labels[LABEL] === 'true';
}
