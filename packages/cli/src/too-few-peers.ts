/** Says so when a volume is to have more copies than the cluster has peers. */
import type { VolumePolicy } from '@holdfast/protocol';
import type { CommandContext } from './context.ts';

/** Call it after the change. That has succeeded, so it is no error when the peers cannot be counted. */
export async function tellOfTooFewPeers(
  { admin, output }: Pick<CommandContext, 'admin' | 'output'>,
  { replicas, minReplicas }: Partial<VolumePolicy>,
): Promise<void> {
  if (replicas === undefined) return;
  const status = await admin('GET /v1/status').catch(() => undefined);
  const peers = status?.nodes.filter(({ isDrained, isWitness }) => !isDrained && !isWitness).length;
  if (peers === undefined || peers >= replicas) return;
  output.progress(`each copy needs a peer of its own: it has ${peers} until more peers join`);
  // With two peers, a witness lets one go on alone.
  if (peers > 2 && (minReplicas ?? Math.floor(replicas / 2) + 1) >= peers)
    output.progress(
      `warning: until then, large writes fail while any one peer is down; with ${peers} copies they go on`,
    );
}
