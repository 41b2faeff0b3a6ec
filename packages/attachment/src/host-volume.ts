/** Attaches one volume on this host, and detaches it, step by step. */
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { VolumeFences } from '@holdfast/fuse-mount/fences';
import {
  codeOf,
  HoldfastError,
  hasImageFailed,
  IMAGE_FILES,
  isRefusal,
  type MountEntry,
} from '@holdfast/protocol';
import { interruptible, type Log } from '@holdfast/runtime';
import type { AttachedVolume, UsesInCluster } from './cluster-uses.ts';
import { thaw } from './image/freeze.ts';
import { imagePath, mountImage, unmountImage } from './image/image.ts';
import { liftLimits } from './image/lift-limits.ts';
import { hasEnded } from './image/loop-device.ts';
import { type MountRoot, refuseIncomplete } from './mount-root.ts';
import { bind, mountAt, mountTable, unmountAll } from './mount-table.ts';
import { closeTarget, killHolders, openTarget, reopenTarget, shownAt } from './targets.ts';
import type { LocalUse, UseRecord, UseRecords } from './use-records.ts';

/** The user of `holdfast volume attach`. It has no process that lasts, so anybody ends its uses when the volume is lost. */
export const COMMAND_USER = 'command';

/** Milliseconds that a flush may take. */
const FLUSH_MS = 40_000;

/** What the volumes of a host share. `AttachmentsOptions` explains the first four. */
export interface AttachingHost {
  readonly cluster: UsesInCluster;
  readonly host: string;
  readonly user: string;
  readonly log: Log;
  readonly records: UseRecords;
  readonly fences: VolumeFences;
  readonly mountRoot: MountRoot;
  guardServers(name: string): Promise<void>;
}

/** What a user asks for. */
export type WantedUse = Omit<LocalUse, 'user' | 'shown' | 'isSuspended'>;

/**
 * One volume of a host, for one user. Nothing else writes the volume's record. It keeps no state of its own, since other processes
 * change that record too. Call what changes something within {@link locked}.
 */
export class HostVolume {
  readonly name: string;
  readonly #host: AttachingHost;

  constructor(host: AttachingHost, name: string) {
    this.name = name;
    this.#host = host;
  }

  /** As it is now. Throws as `UseRecords.read`. */
  get record(): UseRecord | undefined {
    return this.#host.records.read(this.name);
  }

  /** Where its image is mounted, if it has one. */
  get imageDirectory(): string {
    return this.#host.records.imageDirectory(this.name);
  }

  /** As `Attachments.locked`. */
  locked<T>(work: () => Promise<T>, signal?: AbortSignal): Promise<T> {
    return this.#host.records.locked(this.name, work, signal);
  }

  /** As `Attachments.isAttached`. */
  isAttached(id: string): boolean {
    const { record } = this;
    const use = record?.uses.find((one) => this.#is(one, id));
    if (record?.volume === undefined || use === undefined || use.isSuspended) return false;
    if (record.volume.isBlock && record.imageOn === undefined) return false;
    return !this.isLost();
  }

  /** Has the watch give back a volume of which this host has no record. */
  markUnused(): void {
    if (this.record === undefined) this.#host.records.write(this.name, { uses: [] });
  }

  /** As `Attachments.attach`. */
  async attach(wanted: WantedUse, signal?: AbortSignal): Promise<string> {
    const { cluster, host, user } = this.#host;
    await this.#refuseLost();
    const uses = this.record?.uses ?? [];
    const known = uses.find((use) => this.#is(use, wanted.id));
    const others = uses.filter((use) => use !== known);
    if (others.length > 0 && [wanted, ...others].some((use) => use.isExclusive)) {
      const by = others.map((use) => use.label ?? use.user).join(', ');
      throw new HoldfastError('CONFLICT', `volume '${this.name}' is for one user at a time: ${by}`);
    }
    // First, so that whatever happens next is undone by somebody.
    this.#change(() => ({ uses: [...others, known ?? { ...wanted, user }] }));
    try {
      const volume = await interruptible(cluster.attach(this.name, host, signal), signal);
      const isBlock = volume.policy.type === 'block';
      if (this.#host.fences.volumes().includes(volume.number)) throw fenced(this.name);
      this.#change(() => ({ volume: { number: volume.number, isBlock } }));
      if (isBlock) await this.#mountImage(volume);
      if (others.length > 0) await this.#host.guardServers(this.name).catch(passing);
      await this.#bindTarget({ ...known, ...wanted, user });
      return this.#host.mountRoot.mountpointOf(this.name);
    } catch (error) {
      if (known === undefined) await this.#undo(wanted.id, error);
      throw error;
    }
  }

  /** The watch gives the volume back, unless the cluster has refused it anyway. */
  async #undo(id: string, error: unknown): Promise<void> {
    const { uses, volume } = this.#change((record) => ({
      uses: record.uses.filter((use) => !this.#is(use, id)),
    }));
    if (uses.length > 0) return;
    if (volume === undefined && isRefusal(error)) this.#host.records.write(this.name, undefined);
    // A command has no watch, and may fail for good.
    else if (volume !== undefined && this.#host.user === COMMAND_USER)
      await this.release().catch(() => {});
  }

  /** Throws while programs from before the loss of the volume may be left. */
  async #refuseLost(): Promise<void> {
    const { record } = this;
    if (record === undefined || !this.isLost()) return;
    // Without a watch, nobody else clears up.
    const isUnwatched = record.uses.every((use) => use.user === COMMAND_USER || use.isSuspended);
    if (!isUnwatched || !(await this.suspend())) throw fenced(this.name);
  }

  async #mountImage({ number, policy }: AttachedVolume): Promise<void> {
    await this.#host.mountRoot.requireLive().catch(passing);
    const table = mountTable();
    const { device } = mountAt(this.#host.mountRoot.path, table) ?? passing(undefined);
    const directory = this.imageDirectory;
    if (mountAt(directory, table) === undefined) this.#refuseStillMounted();
    const image = imagePath(this.#host.mountRoot.path, number);
    // Before, so that a killed process leaves no mount that nobody knows of.
    const { imageOn } = this.record ?? {};
    this.#change(() => ({ imageOn: device }));
    try {
      const isMounted = mountAt(directory) !== undefined;
      if (!isMounted) await refuseIncomplete(this.name, dirname(image));
      await using _lifted = isMounted
        ? undefined
        : await liftLimits(this.#host.mountRoot.path, number);
      await mountImage(image, directory, policy, {
        onDevice: (use) => this.#change(() => ({ loop: { ...use, on: device } })),
        onNotGrown: (error) =>
          this.#host.log.warn({
            event: 'image.not-grown',
            volume: this.name,
            reason: String(error),
          }),
      });
    } catch (error) {
      if (imageOn === undefined && mountAt(directory) === undefined)
        this.#change(() => ({ imageOn: undefined }));
      throw notMounted(this.name, error);
    }
    await this.showImage();
  }

  /** Shows the files under the volume's name in the host's own mount, where they give no rights: decision 5. */
  async showImage(): Promise<void> {
    const table = mountTable();
    const { device } = mountAt(this.#host.mountRoot.path, table) ?? {};
    const own = table.find(
      (one) => one.device === device && one.root === '/' && one.options.includes('nosuid'),
    );
    if (own === undefined || mountAt(join(own.mountPoint, this.name), table) !== undefined) return;
    const files = join(this.imageDirectory, IMAGE_FILES);
    const how = { flags: 'nosuid,nodev', stage: this.#host.records.stage(this.name) };
    await bind(files, join(own.mountPoint, this.name), how);
  }

  async #bindTarget(use: LocalUse): Promise<void> {
    const { target, shown, isSuspended } = use;
    if (target === undefined) return this.#put({ ...use, isSuspended: false });
    const folder = await this.#host.mountRoot.requireFolder(this.name).catch(passing);
    const isRight = shown !== undefined && !isSuspended && shown.device === shownAt(target)?.device;
    if (isRight && !this.isStranded(use)) return;
    if (!isSuspended && shown !== undefined) await this.#suspendUse(use);
    // A killed process may have left one.
    await unmountAll(target, { isLazy: true });
    const flags = [...(use.isReadOnly ? ['ro'] : []), ...(use.flags ?? [])].join(',') || undefined;
    await openTarget(folder, target, { flags, stage: this.#host.records.stage(this.name) });
    this.#put({ ...use, shown: shownAt(target), isSuspended: false });
  }

  /** As `Attachments.detach`. */
  async detach(id: string, signal?: AbortSignal): Promise<void> {
    const { record } = this;
    const use = record?.uses.find((one) => this.#is(one, id));
    const uses = record?.uses.filter((one) => one !== use) ?? [];
    if (use?.target !== undefined) {
      await unmountAll(use.target, { isLazy: true });
      reopenTarget(use.target);
    }
    // A command is refused while programs use the files, and changes nothing then.
    if (use?.user === COMMAND_USER && uses.length === 0) {
      if (this.isAttached(id)) await this.#host.mountRoot.flush(this.name, FLUSH_MS);
      await this.#unmountImage();
    }
    this.#change(() => ({ uses }));
    if (use?.target === undefined) return uses.length > 0 ? undefined : this.release(signal);
    try {
      if (!use.isSuspended) await this.#host.mountRoot.flush(this.name, FLUSH_MS);
      if (uses.length === 0) await this.release(signal);
    } catch (error) {
      // Its orchestrator could not go on without a quorum.
      this.#host.log.warn({ event: 'detach.postponed', volume: this.name, reason: String(error) });
    }
  }

  /** Gives back a volume that has no use. */
  async release(signal?: AbortSignal): Promise<void> {
    const { cluster, host } = this.#host;
    await this.#unmountImage();
    this.#refuseStillMounted();
    await interruptible(cluster.detach(this.name, host, signal), signal).catch((error: unknown) => {
      if (codeOf(error) !== 'NOT_FOUND') throw error;
    });
    this.#host.records.write(this.name, undefined);
  }

  async #unmountImage(): Promise<void> {
    const { record } = this;
    const directory = this.imageDirectory;
    if (record?.imageOn === undefined && !existsSync(directory)) return;
    const isLazy = record === undefined || this.isLost();
    const image = mountAt(directory);
    const hadFailed = image !== undefined && hasImageFailed(image);
    await unmountImage(directory, { isLazy }).catch(async (error: unknown) => {
      await this.showImage().catch(() => {});
      throw error;
    });
    this.#change(() => ({ imageOn: undefined, ...(hadFailed && { loop: undefined }) }));
  }

  /** Two file systems on one image would destroy it. The device of a mount that has died, or was fenced, writes nothing any more. */
  #refuseStillMounted(): void {
    const { record } = this;
    const { loop } = record ?? {};
    if (loop === undefined || hasEnded(loop) || this.#isFenced(record)) return;
    // At any path, since a host may have several mounts of the cluster.
    if (!mountTable().some(({ device, root }) => device === loop.on && root === '/')) return;
    const message = `volume '${this.name}' is unmounted here, but a program or container still has it; end that, and it is free`;
    throw new HoldfastError('EBUSY', message, { detail: { isPassing: true } });
  }

  #isFenced(record: UseRecord | undefined): boolean {
    return (
      record?.volume !== undefined && this.#host.fences.volumes().includes(record.volume.number)
    );
  }

  /** Whether programs here have a state of the volume that is no longer true, or a file system that no longer works. */
  isLost(table?: MountEntry[]): boolean {
    const { record } = this;
    if (this.#isFenced(record)) return true;
    const imageOn = record?.imageOn;
    if (imageOn === undefined) return false;
    const mounts = table ?? mountTable();
    const image = mountAt(this.imageDirectory, mounts);
    if (image === undefined || hasImageFailed(image)) return true;
    return mountAt(this.#host.mountRoot.path, mounts)?.device !== imageOn;
  }

  /** Whether the target of a file volume has a mount from before Holdfast was stopped. */
  isStranded({ shown, isSuspended }: LocalUse, table?: MountEntry[]): boolean {
    if (shown === undefined || isSuspended || this.record?.volume?.isBlock) return false;
    return mountAt(this.#host.mountRoot.path, table)?.device !== shown.device;
  }

  /**
   * Suspends this user's uses of a lost volume; the containers of those without a target must have been ended. Once no user has
   * any other, it unmounts the image and resolves to true.
   */
  async suspend(): Promise<boolean> {
    const { user, log } = this.#host;
    const { record } = this;
    if (record === undefined) return true;
    for (const use of record.uses.filter((one) => one.user === user && !one.isSuspended))
      await this.#suspendUse(use);
    const { uses } = this.#change((now) => ({
      uses: now.uses.filter((use) => use.user !== COMMAND_USER),
    }));
    if (uses.length < record.uses.length) {
      const message = `its files were lost to this host; 'holdfast volume attach ${this.name}' shows them again`;
      log.warn({ event: 'volume.detached', volume: this.name, message });
    }
    if (uses.some((use) => !use.isSuspended)) return false;
    await this.#unmountImage();
    if (this.#isFenced(record)) this.#change(() => ({ loop: undefined }));
    return true;
  }

  async #suspendUse(use: LocalUse): Promise<void> {
    const { target, shown = target === undefined ? undefined : shownAt(target) } = use;
    if (target === undefined || shown === undefined)
      return this.#put({ ...use, isSuspended: true });
    // First: the copies that other namespaces have of the host's mounts go with it, and no container starts on it any more.
    await closeTarget(target, use.subPaths);
    const killed = await killHolders(shown, [target]);
    const reason = 'this host has lost the volume, or its mount';
    const container = use.label ?? target;
    if (killed > 0)
      this.#host.log.warn({ event: 'container.killed', container, volume: this.name, reason });
    this.#put({ ...use, isSuspended: true });
  }

  /** A process that was killed may have left the image frozen, and its containers could not be ended then. Takes the lock. Never throws. */
  async thaw(): Promise<void> {
    const directory = this.imageDirectory;
    if (!existsSync(directory)) return;
    await this.locked(async () => {
      if (mountAt(directory) !== undefined) await thaw(directory);
    }).catch((error: unknown) =>
      this.#host.log.warn({ event: 'image.not-thawed', volume: this.name, reason: String(error) }),
    );
  }

  #is(use: LocalUse, id: string): boolean {
    return use.user === this.#host.user && use.id === id;
  }

  #put(use: LocalUse): void {
    this.#change(({ uses }) => ({
      uses: uses.map((one) => (this.#is(one, use.id) ? use : one)),
    }));
  }

  #change(change: (record: UseRecord) => Partial<UseRecord>): UseRecord {
    const before = this.record ?? { uses: [] };
    const record = { ...before, ...change(before) };
    this.#host.records.write(this.name, record);
    return record;
  }
}

function fenced(name: string): HoldfastError {
  const message = `volume '${name}' is closed until the containers have ended that used it before this host lost it`;
  return new HoldfastError('UNREACHABLE', message, { detail: { isPassing: true } });
}

/** Marks the errors of a mount that is down, which starts again by itself. */
function passing(cause: unknown): never {
  if (cause !== undefined && codeOf(cause) !== 'UNREACHABLE') throw cause;
  const message = cause instanceof Error ? cause.message : "this host's mount is down";
  throw new HoldfastError('UNREACHABLE', message, { cause, detail: { isPassing: true } });
}

/** The errors of system calls on the image are those of the cluster's mount. */
function notMounted(name: string, cause: unknown): HoldfastError {
  const message = `volume '${name}' cannot be mounted: ${cause instanceof Error ? cause.message : String(cause)}`;
  const { code, detail } =
    cause instanceof HoldfastError ? cause : new HoldfastError('UNREACHABLE');
  const isPassing = code === 'UNREACHABLE' || detail['isPassing'] === true;
  return new HoldfastError(code, message, { cause, detail: { isPassing } });
}
