/** Gives a claim of Kubernetes its volume: the one that a rebuild has brought back for it, or else a new one. */
import { levelOf, type VolumeRecord, valueText } from '@holdfast/protocol';
import { notedClaim } from '@holdfast/volume-jobs/rebuild/claims';
import { claimIn } from '../names.ts';
import type { CreateVolumeRequest } from '../protocol/messages.ts';
import { CsiRefusal } from '../protocol/status-codes.ts';
import type { ClusterVolumes } from './cluster-volumes.ts';
import { createVolume } from './create-volume.ts';
import { fitsRange, wantedPolicy } from './wanted-volume.ts';

/**
 * Only a rebuild leaves a volume unbound, and it is bound once. So a claim that is deleted and made anew never gets the data of the
 * earlier one. The volume may still be incomplete, and cannot be published then. Throws as {@link createVolume}.
 */
export async function claimVolume(
  cluster: ClusterVolumes,
  name: string,
  request: CreateVolumeRequest,
): Promise<VolumeRecord> {
  const { volumes, call } = cluster.client;
  const claim = claimIn(request.parameters);
  if (claim === undefined) return createVolume(cluster, name, request);
  const all = await volumes.list();
  if (levelOf(cluster.client.cluster.map) < 3) return createVolume(cluster, name, request);
  const isWaiting = (one: VolumeRecord): boolean =>
    notedClaim(one) === claim && (one.kubernetesClaim?.boundAs ?? request.name) === request.name;
  // An earlier try may have made a new one before the rebuild came.
  const rebuilt = all.some((one) => one.name === name) ? undefined : all.find(isWaiting);
  const volume =
    rebuilt === undefined
      ? await createVolume(cluster, name, request)
      : await fitted(cluster, rebuilt, request);
  const note = { volume: volume.number, name: claim, boundAs: request.name };
  await call('registry.kubernetes-claim', note);
  return volume;
}

/** It keeps its options, but grows to the claim's size and takes its access. A data source of the claim is older than the backup. */
async function fitted(
  cluster: ClusterVolumes,
  volume: VolumeRecord,
  request: CreateVolumeRequest,
): Promise<VolumeRecord> {
  const { name, policy } = volume;
  const { type = 'file', access = 'single', quotaBytes: wanted = 0 } = wantedPolicy(request);
  const refusal = (why: string): CsiRefusal =>
    new CsiRefusal('ALREADY_EXISTS', `volume '${name}' was restored for this claim, and ${why}`);
  if (type !== (policy.type ?? 'file'))
    throw refusal(`is no ${type} volume: choose the storage class that the claim had`);
  const quotaBytes = policy.quotaBytes === 0 ? 0 : Math.max(policy.quotaBytes, wanted);
  if (!fitsRange(quotaBytes, request.capacityRange))
    throw refusal(`its size is ${valueText('quotaBytes', quotaBytes)}: raise the claim's limit`);
  if (quotaBytes !== policy.quotaBytes || access !== policy.access)
    await cluster.update(volume, { quotaBytes, access });
  return { ...volume, policy: { ...policy, quotaBytes, access } };
}
