/** Who uses which volume on this host. All processes that attach volumes share these records. */
import {
  closeSync,
  fstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { tryExclusiveLock } from '@holdfast/linux/locks';
import { checkVolumeName, HoldfastError, newerFormat, type VolumeNumber } from '@holdfast/protocol';
import { type Activity, BoundedWait, directoryActivity } from '@holdfast/runtime';
import { z } from 'zod';

const VERSION = 1;

const shownSchema = z.object({ device: z.string(), root: z.string() });
const useSchema = z.object({
  /** Whose use it is: 'docker', 'csi', 'command'. */
  user: z.string(),
  /** Tells the uses of one user apart. */
  id: z.string(),
  /** A directory at which the volume is mounted for this use. */
  target: z.string().optional(),
  isReadOnly: z.boolean().optional(),
  /** Further flags of that mount. */
  flags: z.array(z.enum(['noexec', 'nosuid', 'nodev'])).optional(),
  /** A directory below which the orchestrator mounts parts of the target, and does so again for each start of a container. */
  subPaths: z.string().optional(),
  /** No other use is admitted beside it. */
  isExclusive: z.boolean().optional(),
  /** It ends with the process that has made it: see `UseRecords.hold`. */
  isHeld: z.boolean().optional(),
  /** For people, such as the name of a pod. */
  label: z.string().optional(),
  /** What is mounted at the target, by which its containers are found. */
  shown: shownSchema.optional(),
  /** The host has lost the volume, and the programs of this use have been ended. */
  isSuspended: z.boolean().optional(),
});
const recordSchema = z.object({
  /** Known once the cluster has agreed. */
  volume: z
    .object({
      number: z.number().transform((number) => number as VolumeNumber),
      isBlock: z.boolean(),
    })
    .optional(),
  /** While its image is mounted: the device of the cluster's mount that has the image. */
  imageOn: z.string().optional(),
  /** The last loop device of its image, and the cluster's mount then. It may outlast the unmount, in a container. */
  loop: z.object({ device: z.string(), mark: z.string(), on: z.string() }).optional(),
  /** None: the volume is still to be given back. */
  uses: z.array(useSchema),
});
const fileSchema = z.object({ version: z.number(), bootId: z.string(), record: z.unknown() });

/** One use of a volume on this host. */
export type LocalUse = z.infer<typeof useSchema>;
/** A directory of a file system, as a table of mounts names it. */
export type ShownFolder = z.infer<typeof shownSchema>;
/** What this host has of one volume. */
export type UseRecord = z.infer<typeof recordSchema>;

/**
 * A directory with a record and a lock for each volume. Records outlive processes, but not a boot. They are read and written
 * synchronously, because the threads of asynchronous calls may all be waiting for a mount.
 */
export class UseRecords {
  readonly #directory: string;
  readonly #bootId = readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim();

  constructor(directory: string) {
    this.#directory = directory;
  }

  /** Tells when a record is written or removed, by any process. */
  get activity(): Activity {
    return directoryActivity(join(this.#directory, 'uses'));
  }

  /** The volumes that have a record. */
  names(): string[] {
    return unlessAbsent(() => readdirSync(join(this.#directory, 'uses'))) ?? [];
  }

  /** Throws NEWER_FORMAT, and CORRUPT for a record that cannot be understood. */
  read(name: string): UseRecord | undefined {
    const path = this.#path('uses', name);
    const text = unlessAbsent(() => readFileSync(path, 'utf8'));
    if (text === undefined) return undefined;
    // The plugin keeps these files on a disk, where a power cut may leave them empty.
    const file = fileSchema.safeParse(parsed(text)).data;
    if (file?.bootId !== this.#bootId) return { uses: [] };
    if (file.version > VERSION) throw newerFormat(path);
    const record = recordSchema.safeParse(file.record).data;
    if (record === undefined) throw new HoldfastError('CORRUPT', `${path} is damaged`);
    return record;
  }

  /** Replaces a record, or removes it. Call it within {@link locked}. Throws DISK_FAILED. */
  write(name: string, record: UseRecord | undefined): void {
    const [path, next] = [this.#path('uses', name), this.#path('new', name)];
    try {
      if (record === undefined) {
        rmSync(path, { force: true });
        return;
      }
      for (const kind of ['uses', 'new']) this.#make(kind);
      writeFileSync(next, JSON.stringify({ version: VERSION, bootId: this.#bootId, record }));
      renameSync(next, path);
    } catch (cause) {
      throw cannotWrite(path, cause);
    }
  }

  /** Runs `work` while no other call, of any process, has the volume's lock. `signal` ends only the wait for it, with EINTR. */
  async locked<T>(name: string, work: () => Promise<T>, signal?: AbortSignal): Promise<T> {
    const path = this.#path('locks', name);
    const wait = new BoundedWait(0, signal);
    let lock = this.#tryLock(path);
    for (; lock === undefined; lock = this.#tryLock(path))
      await wait.pause(new HoldfastError('EBUSY', `another call is at work on volume '${name}'`));
    using _lock = lock;
    return await work();
  }

  /** Holds a use by its id, a UUID, until the result is disposed of or this process dies. Undefined while another process holds it. */
  hold(id: string): Disposable | undefined {
    return this.#tryLock(this.#path('holds', id));
  }

  #tryLock(path: string): Disposable | undefined {
    try {
      mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
      const lock = openSync(path, 'w', 0o600);
      const release = (): void => {
        rmSync(path, { force: true });
        closeSync(lock);
      };
      // Its last holder may have removed it since.
      if (tryExclusiveLock(lock) && fstatSync(lock).nlink > 0) return { [Symbol.dispose]: release };
      closeSync(lock);
      return undefined;
    } catch (cause) {
      throw cannotWrite(path, cause);
    }
  }

  /** Where a volume's image is mounted. The directory exists only then. */
  imageDirectory(name: string): string {
    return this.#path('images', name);
  }

  /** Where a volume's mounts are prepared. */
  stage(name: string): string {
    return this.#path('stages', name);
  }

  #make(kind: string): void {
    mkdirSync(join(this.#directory, kind), { recursive: true, mode: 0o700 });
  }

  #path(kind: string, name: string): string {
    const wrong = checkVolumeName(name);
    if (wrong !== undefined) throw new HoldfastError('BAD_REQUEST', wrong);
    return join(this.#directory, kind, name);
  }
}

function unlessAbsent<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

function cannotWrite(path: string, cause: unknown): HoldfastError {
  const code = (cause as NodeJS.ErrnoException).code ?? String(cause);
  return new HoldfastError('DISK_FAILED', `cannot write ${path}: ${code}`, { cause });
}
