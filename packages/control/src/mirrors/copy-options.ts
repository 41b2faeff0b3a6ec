/** Keeps the options of a standby's copies in step with those of the primary, by the rules of options.ts. */
import {
  HoldfastError,
  type MirrorRecord,
  policyField,
  type VolumePolicy,
} from '@holdfast/protocol';
import type { Registry } from '@holdfast/shard/system/registry';
import type { VolumeLifecycle } from '../volumes/volumes.ts';
import type { MirrorRecords } from './mirror-records.ts';
import {
  type ClusterMeans,
  changeToFollow,
  changeToTakeOver,
  laterOptions,
  optionOfPrimary,
  unmetOptions,
} from './options.ts';

/** What {@link CopyOptions} works with. */
export interface CopyOptionsParts {
  readonly registry: Pick<Registry, 'view' | 'execute'>;
  readonly volumes: Pick<VolumeLifecycle, 'update'>;
  readonly records: MirrorRecords;
}

/** What a standby has heard of one of the primary's volumes. */
interface PrimaryVolume {
  readonly volume: string;
  readonly policy: Partial<VolumePolicy>;
  readonly projects: readonly string[];
}

/** All its methods throw outages, and what a change of options throws. */
export class CopyOptions {
  readonly #parts: CopyOptionsParts;

  constructor(parts: CopyOptionsParts) {
    this.#parts = parts;
  }

  /** Has a copy follow its volume, and notes the options that wait. The copy need not exist yet. Returns the new record. */
  async follow(
    before: MirrorRecord,
    { volume, policy: primary, projects }: PrimaryVolume,
  ): Promise<MirrorRecord> {
    const { registry, records, volumes } = this.#parts;
    if (before.role !== 'standby' || !before.volumes.includes(volume)) return before;
    // The shard of a copy that is older than feature level 4 still enforces its quota.
    if (!before.options?.some((one) => one.volume === volume))
      await records.enforce({ volumes: [volume] });
    for (const copy of await records.volumesNamed([volume])) {
      const change = changeToFollow(primary, copy.policy);
      if (Object.keys(change).length > 0) await volumes.update(copy, change);
      if (projects.some((project) => !copy.projects?.includes(project)))
        await registry.execute({ op: 'note-projects', name: volume, projects });
    }
    const policy = laterOptions(primary);
    const noted = { volume, policy, unmet: unmetOptions(policy, await this.#means()) };
    return records.change(before.name, (mirror) => {
      if (mirror.role !== 'standby') return mirror;
      const all = [noted, ...(mirror.options ?? [])];
      const options = mirror.volumes.flatMap(
        (name) => all.find((one) => one.volume === name) ?? [],
      );
      return { ...mirror, options };
    });
  }

  /** Gives the copies the options that have waited. Call it before they become writable; it may be repeated. */
  async takeOver({ options = [] }: Pick<MirrorRecord, 'options'>): Promise<void> {
    const { records, volumes } = this.#parts;
    if (options.length === 0) return;
    const means = await this.#means();
    for (const { volume, policy } of options)
      for (const copy of await records.volumesNamed([volume])) {
        const change = changeToTakeOver(policy, copy, means);
        if (Object.keys(change).length > 0) await volumes.update(copy, change);
      }
  }

  async #means(): Promise<ClusterMeans> {
    const { registry } = this.#parts;
    const { bucket } = await registry.view({ view: 'bucket' });
    const { repositories } = await registry.view({ view: 'repositories' });
    return { hasBucket: bucket !== undefined, repositories: repositories.map(({ name }) => name) };
  }
}

/** Throws CONFLICT if the volume is a mirror's copy, and `asked` changes an option that follows the primary. Throws outages. */
export async function refuseOptionOfPrimary(
  registry: Pick<Registry, 'view'>,
  name: string,
  asked: Partial<VolumePolicy>,
): Promise<void> {
  const { volume } = await registry.view({ view: 'volume', name });
  const key = volume?.isStandby === true ? optionOfPrimary(asked, volume.policy) : undefined;
  if (key === undefined) return;
  throw new HoldfastError(
    'CONFLICT',
    `volume '${name}' is a mirror's read-only copy, and its option '${policyField(key).option}' follows the primary; change it there`,
  );
}
