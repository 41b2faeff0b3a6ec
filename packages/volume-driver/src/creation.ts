/** Answers Create: makes an empty volume, a clone, or one that is filled from a backup or a local volume. */
import { type BackupSource, HoldfastError, parseBackupSource } from '@holdfast/protocol';
import { withDeadline } from '@holdfast/runtime';
import type { VolumeBackend } from './backend.ts';
import type { DriverParts } from './driver-parts.ts';
import { CALL_MS, CLUSTER_DEADLINE_MS, EngineCall } from './engine-call.ts';
import { COMPARE_MS } from './front/create-check.ts';
import {
  backupOf,
  checkedVolumeName,
  importOf,
  parseVolumeOptions,
  volumeSource,
} from './options.ts';

type CreationParts = Pick<
  DriverParts,
  'attachments' | 'backend' | 'catalogue' | 'quorum' | 'localVolumes' | 'host' | 'log'
>;

/** Makes volumes from the options of a Create. */
export class VolumeCreation {
  readonly #parts: CreationParts;

  constructor(parts: CreationParts) {
    this.#parts = parts;
  }

  /**
   * Makes the volume; success when it exists. BAD_REQUEST for a name or option that cannot be,
   * CONFLICT when it exists and the options given here ask for another kind of volume.
   */
  async create(name: string, options: Readonly<Record<string, string>>): Promise<void> {
    checkedVolumeName(name);
    const policy = parseVolumeOptions(options);
    const from = volumeSource(options);
    const backup = backupOf(options);
    const local = importOf(options);
    const call = new EngineCall(this.#parts.quorum);
    await this.#parts.attachments.queue.run(name, async () => {
      try {
        const source = backup === undefined ? undefined : parseBackupSource(backup);
        const filledWith = local === undefined ? source : await this.#localSource(name, local);
        await call.ask(`creating '${name}'`, (signal) =>
          make(this.#parts.backend, { name, policy, from, filledWith }, signal),
        );
        void this.#tellOfTrash(name); // Docker does not wait for it
        // Asked so that it is known when the cluster goes away; the volume is made, whatever the answer.
        const asked = await this.#parts.catalogue.get(name).catch(() => undefined);
        const made = asked?.value;
        const isWaiting =
          made === undefined ? filledWith !== undefined : made.incomplete?.isClaimed === false;
        if (isWaiting) this.#parts.backend.fill(name);
      } catch (error) {
        const mayExist =
          error instanceof HoldfastError && ['CONFLICT', 'EEXIST'].includes(error.code);
        if (!mayExist || Object.keys(options).length > 0) throw error;
        // Other conflicts are no success: it is being removed, or there are too many.
        const { value, isFresh } = await this.#parts.catalogue.get(name);
        if (value === undefined || !isFresh) throw error;
      }
    });
  }

  /**
   * Why {@link create} would refuse these options for a volume that exists; undefined when it would not, or there is none.
   * Throws outages, and DEADLINE after COMPARE_MS. It does not wait for other calls, so it never comes after a later Remove.
   */
  difference(name: string, options: Readonly<Record<string, string>>): Promise<string | undefined> {
    const { backend, host } = this.#parts;
    return withDeadline(`comparing '${name}'`, COMPARE_MS, async (signal) => {
      const known = await backend.get(name, signal);
      // Creating a volume again changes nothing, unless it could not be filled.
      if (known === undefined || known.incomplete?.hasFailed === true) return undefined;
      if (known.isRebuilt === true) return undefined;
      try {
        const policy = parseVolumeOptions(options);
        const [from, backup, local] = [volumeSource, backupOf, importOf].map((of) => of(options));
        const source = backup === undefined ? undefined : parseBackupSource(backup);
        const filledWith = local === undefined ? source : localSource(local, host);
        await make(backend, { name, policy, from, filledWith }, signal);
        return undefined;
      } catch (error) {
        if (error instanceof HoldfastError && ['CONFLICT', 'BAD_REQUEST'].includes(error.code))
          return error.message;
        throw error;
      }
    });
  }

  /** A local volume of this host, which can be taken over now, or has been. */
  async #localSource(name: string, volume: string): Promise<BackupSource> {
    const { localVolumes, catalogue, host } = this.#parts;
    if (localVolumes === undefined)
      throw new HoldfastError('BAD_REQUEST', "'import' needs the engine's socket (--engine)");
    const known = await catalogue.get(name).catch(() => undefined);
    if (known?.value === undefined || known.value.incomplete?.hasFailed === true)
      // Its directory may lie on a dead server, and all later calls of this name wait for this one.
      await withDeadline(`local volume '${volume}'`, CALL_MS, () =>
        localVolumes.directoryOf(volume),
      );
    return localSource(volume, host);
  }

  /** The new volume is empty: whoever looks for the data of an older one finds it in the log. */
  async #tellOfTrash(name: string): Promise<void> {
    const { backend, log } = this.#parts;
    const asked = withDeadline('the trash', CLUSTER_DEADLINE_MS, (signal) =>
      backend.removedAt(name, signal),
    );
    const removedAt = await asked.catch(() => undefined);
    if (removedAt === undefined) return;
    const restore = `holdfast trash restore ${name} --as OTHER-NAME`;
    log.info({ event: 'volume.older-in-trash', volume: name, removedAt, restore });
  }
}

/** A volume as the options of a Create describe it. */
interface WantedVolume {
  readonly name: string;
  readonly policy: ReturnType<typeof parseVolumeOptions>;
  /** The snapshot that it is a clone of. */
  readonly from: string | undefined;
  readonly filledWith: BackupSource | undefined;
}

function make(
  backend: VolumeBackend,
  { name, policy, from, filledWith }: WantedVolume,
  signal: AbortSignal,
): Promise<unknown> {
  if (filledWith !== undefined) return backend.restore(name, filledWith, policy, signal);
  return from === undefined
    ? backend.create(name, policy, signal)
    : backend.clone(name, from, policy, signal);
}

function localSource(volume: string, host: string): BackupSource {
  return { repository: '', volume, backup: '', host };
}
