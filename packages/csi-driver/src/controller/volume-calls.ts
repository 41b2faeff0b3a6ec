/** Answers the Controller's calls about volumes. */

import type { ShownStatus } from '@holdfast/api/shapes/status';
import type { KeyedQueue } from '@holdfast/attachment/keyed-queue';
import { type VolumeRecord, valueText } from '@holdfast/protocol';
import { isKept } from '@holdfast/volume-jobs/rebuild/claims';
import { whyUnsupported } from '../capabilities.ts';
import { requireVolume } from '../find-volume.ts';
import { parseVolumeId, volumeIdOf, volumeNameFor } from '../names.ts';
import { conditionOf, healthOf } from '../protocol/health.ts';
import type {
  CapacityRange,
  CreateVolumeRequest,
  CsiParameters,
  CsiVolume,
  ListRequest,
  VolumeCapability,
} from '../protocol/messages.ts';
import { CsiRefusal, requireFields } from '../protocol/status-codes.ts';
import { claimVolume } from './claim-volume.ts';
import type { ClusterVolumes } from './cluster-volumes.ts';
import { deleteVolume } from './delete-volume.ts';
import { troubleOf } from './health.ts';
import { pageOf } from './pages.ts';
import {
  bytesIn,
  differenceOf,
  fitsRange,
  policyOfParameters,
  refuseTooLarge,
} from './wanted-volume.ts';

type OfVolume = { readonly volumeId: string };

/** The methods have the names of the calls, and the codes of the specification. */
export class VolumeCalls {
  readonly #cluster: ClusterVolumes;
  readonly #queue: KeyedQueue;

  /** In `queue`, all calls for a volume run under its name. */
  constructor(cluster: ClusterVolumes, queue: KeyedQueue) {
    this.#cluster = cluster;
    this.#queue = queue;
  }

  async createVolume(request: CreateVolumeRequest): Promise<{ volume: CsiVolume }> {
    requireFields({ name: request.name, volume_capabilities: request.volumeCapabilities });
    const name = volumeNameFor(request.name, request.parameters);
    const volume = await this.#queue.run(name, () => claimVolume(this.#cluster, name, request));
    return { volume: { ...described(volume), contentSource: request.volumeContentSource } };
  }

  async deleteVolume({ volumeId }: OfVolume): Promise<object> {
    requireFields({ volume_id: volumeId });
    const id = parseVolumeId(volumeId);
    if (id !== undefined) await this.#queue.run(id.name, () => deleteVolume(this.#cluster, id));
    return {};
  }

  /** A volume never shrinks. Its mounts show the new size by themselves. */
  async expandVolume({
    volumeId,
    capacityRange: range,
  }: OfVolume & { readonly capacityRange: CapacityRange }): Promise<object> {
    requireFields({ volume_id: volumeId, capacity_range: range });
    const wanted = bytesIn(range);
    return this.#queue.run(parseVolumeId(volumeId)?.name ?? '', async () => {
      const volume = await this.#volume(volumeId);
      const { quotaBytes } = volume.policy;
      if (fitsRange(quotaBytes, range)) return { capacityBytes: quotaBytes || wanted };
      if (quotaBytes === 0 || wanted < quotaBytes)
        throw new CsiRefusal(
          'OUT_OF_RANGE',
          `the size of volume '${volume.name}' is ${valueText('quotaBytes', quotaBytes)}, and it cannot shrink`,
        );
      refuseTooLarge(volume.policy, wanted);
      await this.#cluster.update(volume, { quotaBytes: wanted });
      return { capacityBytes: wanted };
    });
  }

  async validateVolumeCapabilities({
    volumeId,
    ...asked
  }: OfVolume & {
    readonly volumeCapabilities: readonly VolumeCapability[];
    readonly volumeContext: CsiParameters;
    readonly parameters: CsiParameters;
  }): Promise<object> {
    requireFields({ volume_id: volumeId, volume_capabilities: asked.volumeCapabilities });
    const { policy } = await this.#volume(volumeId);
    const message =
      asked.volumeCapabilities.map((one) => whyUnsupported(one, policy)).find(Boolean) ??
      differenceOf(policyOfParameters(asked.parameters), policy);
    return message === undefined ? { confirmed: asked } : { message };
  }

  async getVolume({ volumeId }: OfVolume): Promise<object> {
    requireFields({ volume_id: volumeId });
    return withStatus(await this.#volume(volumeId), await this.#cluster.status());
  }

  async listVolumes(request: ListRequest): Promise<object> {
    const { page, nextToken } = pageOf(await this.#listed(), volumeIdOf, request);
    const status = await this.#cluster.status();
    return { entries: page.map((volume) => withStatus(volume, status)), nextToken };
  }

  async getVolumeHealth({ volumeId }: OfVolume): Promise<object> {
    requireFields({ volume_id: volumeId });
    const trouble = troubleOf(await this.#volume(volumeId), await this.#cluster.status());
    return { volumeHealth: healthOf(volumeId, trouble) };
  }

  /** Only of volumes with a trouble. */
  async listVolumeHealth(request: ListRequest): Promise<object> {
    const status = await this.#cluster.status();
    const troubled = (await this.#listed()).filter((volume) => troubleOf(volume, status));
    const { page, nextToken } = pageOf(troubled, volumeIdOf, request);
    const entries = page.map((volume) => healthOf(volumeIdOf(volume), troubleOf(volume, status)));
    return { entries, nextToken };
  }

  async #listed(): Promise<VolumeRecord[]> {
    const volumes = await this.#cluster.client.volumes.list();
    return volumes.filter((volume) => !isKept(volume));
  }

  #volume(id: string): Promise<VolumeRecord> {
    return requireVolume(this.#cluster.client.volumes, id);
  }
}

function described(volume: VolumeRecord): CsiVolume {
  return { volumeId: volumeIdOf(volume), capacityBytes: volume.policy.quotaBytes };
}

function withStatus(volume: VolumeRecord, status: ShownStatus): object {
  const volumeCondition = conditionOf(troubleOf(volume, status));
  return { volume: described(volume), status: { volumeCondition } };
}
