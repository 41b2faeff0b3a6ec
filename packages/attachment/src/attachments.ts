/** The volumes that a host has attached, for all who use them there. */

import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { VolumeFences } from '@holdfast/fuse-mount/fences';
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
import { hasEnded } from './image/loop-device.ts';
import { ImageUpkeep, type MountedImage } from './image/upkeep.ts';
import { MountRoot, refuseIncomplete } from './mount-root.ts';
import { bind, mountAt, mountTable, unmountAll } from './mount-table.ts';
import { ServerGuard } from './servers/server-guard.ts';
import { closeTarget, killHolders, openTarget, reopenTarget, shownAt } from './targets.ts';
import { type LocalUse, type UseRecord, UseRecords } from './use-records.ts';
import { AttachmentWatch, type OwnContainers } from './watch.ts';

/** The user of `holdfast volume attach`. It has no process that lasts, so anybody ends its uses when the volume is lost. */
export const COMMAND_USER = 'command';

/** Milliseconds that a flush may take. */
const FLUSH_MS = 40_000;

/** What {@link Attachments} works with. */
export interface AttachmentsOptions {
  readonly cluster: UsesInCluster;
  /** This host's name in the cluster. */
  readonly host: string;
  /** Whose uses this object makes and ends, such as 'docker'. One process at a time watches for each user. */
  readonly user: string;
  /** Where containers get the cluster's volumes from. */
  readonly mountRoot: string;
  /** For records and mounted images: the same for all users of the host, closed to all but root, and shared with the host's mounts. */
  readonly directory: string;
  readonly log: Log;
}

/** What a user asks for. */
type WantedUse = Omit<LocalUse, 'user' | 'shown' | 'isSuspended'>;

/**
 * Attaches a volume for its first use on this host, and detaches it after the last. Every call may be repeated, also after its
 * process was killed, and by other processes at the same time.
 */
export class Attachments {
  readonly mountRoot: MountRoot;
  readonly #options: AttachmentsOptions;
  readonly #records: UseRecords;
  readonly #fences: VolumeFences;
  /** While this object watches. */
  #guard: ServerGuard | undefined;

  constructor(options: AttachmentsOptions) {
    this.#options = options;
    this.mountRoot = new MountRoot(options.mountRoot, join(options.directory, 'images'));
    this.#records = new UseRecords(options.directory);
    this.#fences = new VolumeFences(options.mountRoot);
  }

  /** The uses of all users of this host, of one volume or of all. */
  uses(name?: string): (LocalUse & { readonly volume: string })[] {
    return (name === undefined ? this.#records.names() : [name]).flatMap((volume) =>
      (this.#records.read(volume)?.uses ?? []).map((use) => ({ ...use, volume })),
    );
  }

  /** Where the files of an attached volume are. */
  folderOf(name: string): string {
    return this.mountRoot.mountpointOf(name);
  }

  /** The block volumes that are mounted on this host and in order. `directory` is the root of ext4, `device` major:minor. */
  images(): MountedImage[] {
    const names = this.#records.names();
    const table = names.length > 0 ? mountTable() : [];
    return names.flatMap((volume) => {
      const record = this.#records.read(volume);
      const directory = this.#records.imageDirectory(volume);
      const device = mountAt(directory, table)?.device;
      if (record?.volume === undefined || device === undefined) return [];
      if (this.#isLost(volume, record, table)) return [];
      return [{ volume, number: record.volume.number, directory, device }];
    });
  }

  /** Runs `work` while nobody on this host attaches or detaches the volume. `signal` ends only the wait, with EINTR. */
  locked<T>(name: string, work: () => Promise<T>, signal?: AbortSignal): Promise<T> {
    return this.#records.locked(name, work, signal);
  }

  /** Whether this user has the use, and can use the volume without attaching it again. */
  isAttached(name: string, id: string): boolean {
    const record = this.#records.read(name);
    const use = record?.uses.find((one) => this.#is(one, id));
    if (record?.volume === undefined || use === undefined || use.isSuspended) return false;
    if (record.volume.isBlock && record.imageOn === undefined) return false;
    return !this.#isLost(name, record);
  }

  /**
   * Adds a use, mounts the volume at its target if it has one, and resolves to the folder with the files. Throws as
   * `UsesInCluster.attach` and `mountImage`; CONFLICT beside an exclusive use; UNREACHABLE, with `isPassing` in its detail, while
   * the mount is down or the volume is fenced.
   */
  attach(name: string, wanted: WantedUse, signal?: AbortSignal): Promise<string> {
    return this.locked(name, () => this.#attach(name, wanted, signal), signal);
  }

  async #attach(name: string, wanted: WantedUse, signal?: AbortSignal): Promise<string> {
    const { cluster, host, user } = this.#options;
    await this.#refuseLost(name);
    const uses = this.#records.read(name)?.uses ?? [];
    const known = uses.find((use) => this.#is(use, wanted.id));
    const others = uses.filter((use) => use !== known);
    if (others.length > 0 && [wanted, ...others].some((use) => use.isExclusive)) {
      const by = others.map((use) => use.label ?? use.user).join(', ');
      throw new HoldfastError('CONFLICT', `volume '${name}' is for one user at a time: ${by}`);
    }
    // First, so that whatever happens next is undone by somebody.
    this.#change(name, () => ({ uses: [...others, known ?? { ...wanted, user }] }));
    try {
      const volume = await interruptible(cluster.attach(name, host, signal), signal);
      const isBlock = volume.policy.type === 'block';
      if (this.#fences.volumes().includes(volume.number)) throw fenced(name);
      this.#change(name, () => ({ volume: { number: volume.number, isBlock } }));
      if (isBlock) await this.#mountImage(name, volume);
      if (others.length > 0) await this.guardServers(name).catch(passing);
      await this.#bindTarget(name, { ...known, ...wanted, user });
      return this.folderOf(name);
    } catch (error) {
      if (known === undefined) await this.#undo(name, wanted.id, error);
      throw error;
    }
  }

  /**
   * Makes sure that no second database server can start on the files of a first. `attach` does that beside another use; a user
   * that has one use for many containers calls it before each further one. Throws as `ServerGuard.prepare`.
   */
  async guardServers(name: string): Promise<void> {
    await this.#guard?.prepare(name);
  }

  /** The watch gives the volume back, unless the cluster has refused it anyway. */
  async #undo(name: string, id: string, error: unknown): Promise<void> {
    const { uses, volume } = this.#change(name, (record) => ({
      uses: record.uses.filter((use) => !this.#is(use, id)),
    }));
    if (uses.length > 0) return;
    if (volume === undefined && isRefusal(error)) this.#records.write(name, undefined);
    // A command has no watch, and may fail for good.
    else if (volume !== undefined && this.#options.user === COMMAND_USER)
      await this.#release(name).catch(() => {});
  }

  /** Throws while programs from before the loss of the volume may be left. */
  async #refuseLost(name: string): Promise<void> {
    const record = this.#records.read(name);
    if (record === undefined || !this.#isLost(name, record)) return;
    // Without a watch, nobody else clears up.
    const isUnwatched = record.uses.every((use) => use.user === COMMAND_USER || use.isSuspended);
    if (!isUnwatched || !(await this.#suspend(name))) throw fenced(name);
  }

  async #mountImage(name: string, { number, policy }: AttachedVolume): Promise<void> {
    await this.mountRoot.requireLive().catch(passing);
    const table = mountTable();
    const { device } = mountAt(this.mountRoot.path, table) ?? passing(undefined);
    const directory = this.#records.imageDirectory(name);
    if (mountAt(directory, table) === undefined) this.#refuseStillMounted(name);
    const image = imagePath(this.mountRoot.path, number);
    // Before, so that a killed process leaves no mount that nobody knows of.
    const { imageOn } = this.#records.read(name) ?? {};
    this.#change(name, () => ({ imageOn: device }));
    try {
      if (mountAt(directory) === undefined) await refuseIncomplete(name, dirname(image));
      await mountImage(image, directory, policy, {
        onDevice: (use) => this.#change(name, () => ({ loop: { ...use, on: device } })),
        onNotGrown: (error) =>
          this.#options.log.warn({ event: 'image.not-grown', volume: name, reason: String(error) }),
      });
    } catch (error) {
      if (imageOn === undefined && mountAt(directory) === undefined)
        this.#change(name, () => ({ imageOn: undefined }));
      throw notMounted(name, error);
    }
    await this.#showImage(name);
  }

  /** Shows the files under the volume's name in the host's own mount, where they give no rights: decision 5. */
  async #showImage(name: string): Promise<void> {
    const table = mountTable();
    const { device } = mountAt(this.mountRoot.path, table) ?? {};
    const own = table.find(
      (one) => one.device === device && one.root === '/' && one.options.includes('nosuid'),
    );
    if (own === undefined || mountAt(join(own.mountPoint, name), table) !== undefined) return;
    const files = join(this.#records.imageDirectory(name), IMAGE_FILES);
    const how = { flags: 'nosuid,nodev', stage: this.#records.stage(name) };
    await bind(files, join(own.mountPoint, name), how);
  }

  async #bindTarget(name: string, use: LocalUse): Promise<void> {
    const { target, shown, isSuspended } = use;
    if (target === undefined) return this.#put(name, { ...use, isSuspended: false });
    const folder = await this.mountRoot.requireFolder(name).catch(passing);
    const isRight = shown !== undefined && !isSuspended && shown.device === shownAt(target)?.device;
    if (isRight && !this.#isStranded(name, use)) return;
    if (!isSuspended && shown !== undefined) await this.#suspendUse(name, use);
    // A killed process may have left one.
    await unmountAll(target, { isLazy: true });
    const flags = [...(use.isReadOnly ? ['ro'] : []), ...(use.flags ?? [])].join(',') || undefined;
    await openTarget(folder, target, { flags, stage: this.#records.stage(name) });
    this.#put(name, { ...use, shown: shownAt(target), isSuspended: false });
  }

  /**
   * Ends a use; success when there is none. Its target is unmounted, and what was written there is stored. After the last use the
   * volume is given back. If that throws, as in an outage, the use has ended all the same, and the watch goes on trying.
   */
  detach(name: string, id: string, signal?: AbortSignal): Promise<void> {
    return this.locked(name, () => this.#detach(name, id, signal), signal);
  }

  async #detach(name: string, id: string, signal?: AbortSignal): Promise<void> {
    const record = this.#records.read(name);
    const use = record?.uses.find((one) => this.#is(one, id));
    const uses = record?.uses.filter((one) => one !== use) ?? [];
    if (use?.target !== undefined) {
      await unmountAll(use.target, { isLazy: true });
      reopenTarget(use.target);
    }
    // A command is refused while programs use the files, and changes nothing then.
    if (use?.user === COMMAND_USER && uses.length === 0) {
      if (this.isAttached(name, id)) await this.mountRoot.flush(name, FLUSH_MS);
      await this.#unmountImage(name);
    }
    this.#change(name, () => ({ uses }));
    if (use?.target === undefined) return uses.length > 0 ? undefined : this.#release(name, signal);
    try {
      if (!use.isSuspended) await this.mountRoot.flush(name, FLUSH_MS);
      if (uses.length === 0) await this.#release(name, signal);
    } catch (error) {
      // Its orchestrator could not go on without a quorum.
      this.#options.log.warn({ event: 'detach.postponed', volume: name, reason: String(error) });
    }
  }

  /** Gives back a volume that has no use. */
  async #release(name: string, signal?: AbortSignal): Promise<void> {
    const { cluster, host } = this.#options;
    await this.#unmountImage(name);
    this.#refuseStillMounted(name);
    await interruptible(cluster.detach(name, host, signal), signal).catch((error: unknown) => {
      if (codeOf(error) !== 'NOT_FOUND') throw error;
    });
    this.#records.write(name, undefined);
  }

  async #unmountImage(name: string): Promise<void> {
    const record = this.#records.read(name);
    const directory = this.#records.imageDirectory(name);
    if (record?.imageOn === undefined && !existsSync(directory)) return;
    const isLazy = record === undefined || this.#isLost(name, record);
    const image = mountAt(directory);
    const hadFailed = image !== undefined && hasImageFailed(image);
    await unmountImage(directory, { isLazy }).catch(async (error: unknown) => {
      await this.#showImage(name).catch(() => {});
      throw error;
    });
    this.#change(name, () => ({ imageOn: undefined, ...(hadFailed && { loop: undefined }) }));
  }

  /** Two file systems on one image would destroy it. The device of a mount that has died, or was fenced, writes nothing any more. */
  #refuseStillMounted(name: string): void {
    const record = this.#records.read(name);
    const { loop } = record ?? {};
    if (loop === undefined || hasEnded(loop) || this.#isFenced(record)) return;
    // At any path, since a host may have several mounts of the cluster.
    if (!mountTable().some(({ device, root }) => device === loop.on && root === '/')) return;
    const message = `volume '${name}' is unmounted here, but a program or container still has it; end that, and it is free`;
    throw new HoldfastError('EBUSY', message, { detail: { isPassing: true } });
  }

  #isFenced(record: UseRecord | undefined): boolean {
    return record?.volume !== undefined && this.#fences.volumes().includes(record.volume.number);
  }

  /** Whether programs here have a state of the volume that is no longer true, or a file system that no longer works. */
  #isLost(name: string, record: UseRecord, table?: MountEntry[]): boolean {
    const { imageOn } = record;
    if (this.#isFenced(record)) return true;
    if (imageOn === undefined) return false;
    const mounts = table ?? mountTable();
    const image = mountAt(this.#records.imageDirectory(name), mounts);
    if (image === undefined || hasImageFailed(image)) return true;
    return mountAt(this.mountRoot.path, mounts)?.device !== imageOn;
  }

  /** Whether the target of a file volume has a mount from before Holdfast was stopped. */
  #isStranded(name: string, { shown, isSuspended }: LocalUse, table?: MountEntry[]): boolean {
    if (shown === undefined || isSuspended || this.#records.read(name)?.volume?.isBlock)
      return false;
    return mountAt(this.mountRoot.path, table)?.device !== shown.device;
  }

  /**
   * Suspends this user's uses of a lost volume; the containers of those without a target must have been ended. Once no user has
   * any other, it unmounts the image and resolves to true.
   */
  async #suspend(name: string): Promise<boolean> {
    const { user, log } = this.#options;
    const record = this.#records.read(name);
    if (record === undefined) return true;
    for (const use of record.uses.filter((one) => one.user === user && !one.isSuspended))
      await this.#suspendUse(name, use);
    const { uses } = this.#change(name, (now) => ({
      uses: now.uses.filter((use) => use.user !== COMMAND_USER),
    }));
    if (uses.length < record.uses.length) {
      const message = `its files were lost to this host; 'holdfast volume attach ${name}' shows them again`;
      log.warn({ event: 'volume.detached', volume: name, message });
    }
    if (uses.some((use) => !use.isSuspended)) return false;
    await this.#unmountImage(name);
    if (this.#isFenced(record)) this.#change(name, () => ({ loop: undefined }));
    return true;
  }

  async #suspendUse(name: string, use: LocalUse): Promise<void> {
    const { target, shown = target === undefined ? undefined : shownAt(target) } = use;
    if (target === undefined || shown === undefined)
      return this.#put(name, { ...use, isSuspended: true });
    // First: the copies that other namespaces have of the host's mounts go with it, and no container starts on it any more.
    await closeTarget(target, use.subPaths);
    const killed = await killHolders(shown, [target]);
    const reason = 'this host has lost the volume, or its mount';
    const container = use.label ?? target;
    if (killed > 0)
      this.#options.log.warn({ event: 'container.killed', container, volume: name, reason });
    this.#put(name, { ...use, isSuspended: true });
  }

  /**
   * Until it is closed: ends this user's programs where the host has lost a volume, lifts fences, mounts targets anew, and gives
   * back volumes that nobody uses. It also freezes, grows and trims block volumes, and keeps database servers apart.
   * `containers` is for a user whose uses have no targets.
   */
  watch(containers?: OwnContainers): { close(): Promise<void> } {
    const records = this.#records;
    for (const name of records.names()) void this.#thaw(name);
    const watch = new AttachmentWatch({
      ...this.#options,
      containers,
      records,
      fences: this.#fences,
      root: this.mountRoot,
      isLost: (name, table) => this.#isLost(name, records.read(name) ?? { uses: [] }, table),
      isStranded: (name, use, table) => this.#isStranded(name, use, table),
      suspend: (name) => this.#suspend(name),
      attach: (name, use, signal) => this.#attach(name, use, signal),
      showImage: (name) => this.#showImage(name),
      release: (name, signal) => this.#release(name, signal),
    });
    const upkeep = new ImageUpkeep({
      ...this.#options,
      poll: (report, signal) => this.#options.cluster.pollImages(report, signal),
      images: () => this.images(),
      locked: (name, work) => this.locked(name, work),
    });
    const { directory, user, log } = this.#options;
    const note = join(directory, 'gates', user);
    this.#guard = new ServerGuard({ root: this.mountRoot, note, log, images: () => this.images() });
    const parts = [upkeep, watch, this.#guard];
    return {
      close: async () => {
        await Promise.all(parts.map((part) => part.close()));
      },
    };
  }

  /** A process that was killed may have left the image frozen. The containers of one that is lost could not be ended then. */
  async #thaw(volume: string): Promise<void> {
    const directory = this.#records.imageDirectory(volume);
    if (!existsSync(directory)) return;
    await this.locked(volume, async () => {
      if (mountAt(directory) !== undefined) await thaw(directory);
    }).catch((error: unknown) =>
      this.#options.log.warn({ event: 'image.not-thawed', volume, reason: String(error) }),
    );
  }

  #is(use: LocalUse, id: string): boolean {
    return use.user === this.#options.user && use.id === id;
  }

  #put(name: string, use: LocalUse): void {
    this.#change(name, ({ uses }) => ({
      uses: uses.map((one) => (this.#is(one, use.id) ? use : one)),
    }));
  }

  #change(name: string, change: (record: UseRecord) => Partial<UseRecord>): UseRecord {
    const before = this.#records.read(name) ?? { uses: [] };
    const record = { ...before, ...change(before) };
    this.#records.write(name, record);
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
