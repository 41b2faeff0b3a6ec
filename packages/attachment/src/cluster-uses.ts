/** Tells the cluster which volumes a host uses. */
import type { ClusterClient } from '@holdfast/client';
import {
  HoldfastError,
  type ImageNews,
  type ImageReport,
  isRefusal,
  type VolumeRecord,
} from '@holdfast/protocol';

/** What attaching has to know of a volume. */
export type AttachedVolume = Pick<VolumeRecord, 'number' | 'policy'>;

/** The cluster's record of use. Every method gives up when `signal` fires; what it had begun may still happen. */
export interface UsesInCluster {
  /**
   * Notes that a host uses the volume, so that no other host removes it. CONFLICT, with `restoring` in its detail, when it is not
   * filled yet. EBUSY, with `usedBy` in its detail, while another host uses a volume that one host at a time may use; `isSilent`
   * when that host does not answer.
   */
  attach(name: string, host: string, signal?: AbortSignal): Promise<AttachedVolume>;
  detach(name: string, host: string, signal?: AbortSignal): Promise<void>;
  /** Whether a try to attach or detach the volume was given up, and its effect is not known. The next one ends that. */
  isInDoubt(name: string): boolean;
  /** As `Volumes.pollImages`. */
  pollImages(report: ImageReport, signal: AbortSignal): Promise<ImageNews>;
  /** All volumes, and the hosts that have them attached. */
  records(
    signal?: AbortSignal,
  ): Promise<readonly Pick<VolumeRecord, 'name' | 'number' | 'attachedTo'>[]>;
}

/** {@link UsesInCluster} over the client library. */
export class ClusterUses implements UsesInCluster {
  readonly #client: ClusterClient;
  /** Numbers of this host's last attaches, by volume. */
  readonly #uses = new Map<string, number>();
  /** Volumes whose last attach or detach was not answered. */
  readonly #doubted = new Set<string>();

  constructor(client: ClusterClient) {
    this.#client = client;
  }

  async attach(name: string, host: string, signal?: AbortSignal): Promise<AttachedVolume> {
    // Unknown until it is answered: what is given up here may still happen.
    this.#uses.delete(name);
    this.#uses.set(name, await this.#attach(name, host, signal));
    // Afterwards, since only a volume that is attached keeps its name.
    const volume = await this.#client.volumes.get(name, signal);
    if (volume === undefined) throw new HoldfastError('NOT_FOUND', `there is no volume '${name}'`);
    return volume;
  }

  records(signal?: AbortSignal): Promise<readonly VolumeRecord[]> {
    return this.#client.volumes.list(signal);
  }

  pollImages(report: ImageReport, signal: AbortSignal): Promise<ImageNews> {
    return this.#client.volumes.pollImages(report, signal);
  }

  async #attach(name: string, host: string, signal?: AbortSignal): Promise<number> {
    try {
      const use = await this.#client.volumes.attach(name, host, signal);
      this.#doubted.delete(name);
      return use;
    } catch (error) {
      if (isRefusal(error)) this.#doubted.delete(name);
      else this.#doubted.add(name);
      throw error;
    }
  }

  isInDoubt(name: string): boolean {
    return this.#doubted.has(name);
  }

  async detach(name: string, host: string, signal?: AbortSignal): Promise<void> {
    for (let isAttached = true; isAttached;) {
      // Without a number, as after a restart, it is attached again: that shuts out what is still on its way.
      const use = this.#uses.get(name) ?? (await this.#attachAgain(name, host, signal));
      if (use === undefined) return;
      isAttached = await this.#detach(name, { host, use }, signal);
    }
  }

  /** Resolves to whether the host has the volume attached all the same. */
  async #detach(
    name: string,
    { host, use }: { readonly host: string; readonly use: number },
    signal?: AbortSignal,
  ): Promise<boolean> {
    // The registry hears of it first. If the shard does not, it keeps the volume for this host, and no list shows that.
    // The number is kept for the next try: attaching again would keep other hosts out.
    this.#doubted.add(name);
    this.#uses.set(name, use);
    const answered = (): void => {
      if (this.#uses.get(name) !== use) return; // a later attach has begun
      this.#uses.delete(name);
      this.#doubted.delete(name);
    };
    try {
      const { attachedTo } = await this.#client.volumes.detach(name, { host, use }, signal);
      answered();
      return attachedTo.includes(host);
    } catch (error) {
      if (isRefusal(error)) answered();
      throw error;
    }
  }

  /** Undefined: another host has taken the volume over, which ended every use here. */
  async #attachAgain(
    name: string,
    host: string,
    signal?: AbortSignal,
  ): Promise<number | undefined> {
    try {
      return await this.#attach(name, host, signal);
    } catch (error) {
      if (error instanceof HoldfastError && error.detail['usedBy'] !== undefined) return undefined;
      throw error;
    }
  }
}
