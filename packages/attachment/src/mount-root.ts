/** Finds each volume's directory for containers, and checks that it is really mounted. */
import { type Dirent, existsSync } from 'node:fs';
import { lstat, open, opendir, readFile, stat, statfs } from 'node:fs/promises';
import { constants } from 'node:os';
import { dirname, join } from 'node:path';
import { syncfs } from '@holdfast/linux/syncfs';
import {
  HoldfastError,
  IMAGE_FILES,
  isMoveStage,
  type MountEntry,
  movingInText,
  parseMountinfo,
  RECEIVING_NAME,
  STAGE_AMONG,
  STAGE_PREFIX,
  stageAdvice,
} from '@holdfast/protocol';
import { Semaphore } from '@holdfast/runtime';
import { hasCopyMark, setCopyMark } from './copy-mark.ts';

/** linux/magic.h FUSE_SUPER_MAGIC, as statfs(2) tells it. */
const FUSE_SUPER_MAGIC = 0x65735546;

/** The inodes that ext4 uses for itself: ten reserved ones, and lost+found. */
const EXT4_INODES = 11;

/** Milliseconds that the mounted file system has for its answers; a busy host needs seconds, a Mount may take 50. */
const ANSWER_MS = 20_000;

/** Milliseconds for a look that nothing depends on. */
const LOOK_MS = 1_000;

/** Questions in flight: a mount that hangs must not take all threads of the process. */
const QUESTIONS_MAX = 2;

/** And flushes, a third of the threads: one that waits for its shard must not hold up those of other volumes. */
function flushesMax(): number {
  return Math.max(1, Math.floor((Number(process.env['UV_THREADPOOL_SIZE']) || 4) / 3));
}

/** The place where the cluster's volumes are folders for containers: a mount of its own, or /mnt/cluster. */
export class MountRoot {
  readonly path: string;
  readonly #questions = new Semaphore(QUESTIONS_MAX);
  readonly #flushes = new Semaphore(flushesMax());

  readonly #images: string | undefined;

  /** `images`: the directory in which the images of block volumes are mounted, each under its volume's name. */
  constructor(path: string, images?: string) {
    this.path = path;
    this.#images = images;
  }

  /** Where the volume is when the file system is mounted. */
  mountpointOf(volume: string): string {
    return this.#filesOfImage(volume) ?? join(this.path, volume);
  }

  #filesOfImage(volume: string): string | undefined {
    if (this.#images === undefined || !existsSync(join(this.#images, volume))) return undefined;
    return join(this.#images, volume, IMAGE_FILES);
  }

  /** The uppermost mount at the root, as this process sees it; undefined when there is none. */
  async entry(): Promise<MountEntry | undefined> {
    const entries = parseMountinfo(await readFile('/proc/self/mountinfo', 'utf8'));
    return entries.findLast(({ mountPoint }) => mountPoint === this.path);
  }

  /** Whether a FUSE file system is mounted at the root. It is not asked, so this also answers in an outage. */
  async isFuse(): Promise<boolean> {
    return (await this.entry())?.type.startsWith('fuse') === true;
  }

  /**
   * The volume's folder, only when it really is one of the live mount. A container that got the bare
   * folder below a missing mount would write to this host's own disk and lose it. UNREACHABLE when
   * there is no live mount, DEADLINE when it does not answer, ENOENT without the folder, CONFLICT while
   * the volume is incomplete.
   */
  async requireFolder(volume: string): Promise<string> {
    const folder = this.mountpointOf(volume);
    await this.#questions.runWithin(
      `the mount at ${this.path} (is its process alive?)`,
      ANSWER_MS,
      async () => {
        await this.requireLive();
        const found = await stat(folder).catch((cause: unknown) => refuse(folder, cause));
        if (!found.isDirectory())
          throw new HoldfastError('ENOTDIR', `${folder} is not a directory`);
        await refuseIncomplete(volume, folder);
      },
    );
    return folder;
  }

  /**
   * The first `count` entries of a directory of the volume; `path` is its names below the root. None when it is gone. Throws as
   * {@link requireFolder}, and EBUSY when another host has the volume to itself.
   */
  async entriesOf(volume: string, path: readonly string[], count: number): Promise<Dirent[]> {
    const folder = join(this.mountpointOf(volume), ...path);
    const entries: Dirent[] = [];
    await this.#questions.runWithin(`listing ${folder}`, ANSWER_MS, async () => {
      try {
        for await (const entry of await opendir(folder)) if (entries.push(entry) >= count) break;
      } catch (cause) {
        const { code = '' } = cause as NodeJS.ErrnoException;
        // Containers of other hosts may remove or replace a subdirectory at any time.
        const isGone = ['ENOENT', 'ENOTDIR', 'EACCES'].includes(code) || isFenced(cause);
        if (path.length === 0 || !isGone) refuse(folder, cause);
      }
    });
    return entries;
  }

  /** The inodes, the root among them, and the blocks that the volume uses. DEADLINE when the mount does not answer soon. */
  async usageOf(volume: string): Promise<{ inodes: number; blocks: number }> {
    let usage = { inodes: 0, blocks: 0 };
    await this.#questions.runWithin(`the size of volume '${volume}'`, LOOK_MS, async () => {
      const { files, ffree, blocks, bfree } = await statfs(this.mountpointOf(volume));
      const own = this.#filesOfImage(volume) === undefined ? 0 : EXT4_INODES;
      usage = { inodes: files - ffree - own, blocks: blocks - bfree };
    });
    return usage;
  }

  /** Whether an engine has begun to copy an image's files into the volume, and not finished. Throws UNREACHABLE and DEADLINE. */
  async isCopying(volume: string): Promise<boolean> {
    let isMarked = false;
    await this.#questions.runWithin(`looking at volume '${volume}'`, ANSWER_MS, async () => {
      isMarked = await hasCopyMark(this.mountpointOf(volume));
    });
    return isMarked;
  }

  /** Changes what {@link isCopying} says, and throws as it does. */
  async markCopying(volume: string, isCopying: boolean): Promise<void> {
    await this.#questions.runWithin(`marking volume '${volume}'`, ANSWER_MS, () =>
      setCopyMark(this.mountpointOf(volume), isCopying),
    );
  }

  /** Stores what was written to the volume through this mount, as far as it is not stored yet. DEADLINE after `limitMs`. */
  async flush(volume: string, limitMs: number): Promise<void> {
    await this.#flushes.runWithin(`flushing volume '${volume}'`, limitMs, async () => {
      const folder = await open(this.mountpointOf(volume), 'r').catch((cause: unknown) => {
        // This host has lost the volume, and with it all that there was to store.
        if (isFenced(cause) || (cause as NodeJS.ErrnoException).code === 'EBUSY') return undefined;
        return refuse(this.mountpointOf(volume), cause);
      });
      if (folder === undefined) return;
      try {
        if (this.#filesOfImage(volume) === undefined) await folder.sync();
        else if ((await syncfs(folder.fd)) < 0) throw Object.assign(new Error(), { code: 'EIO' });
      } catch (cause) {
        const { code } = cause as NodeJS.ErrnoException;
        const text = `the last writes to volume '${volume}' may not be stored (${code}): see the log of the mount`;
        throw new HoldfastError('UNKNOWN_OUTCOME', text, { cause });
      } finally {
        await folder.close();
      }
    });
  }

  /** Throws UNREACHABLE unless the cluster's mount is at the root, and answers. */
  async requireLive(): Promise<void> {
    const entry = await this.entry();
    if (entry === undefined || !entry.type.startsWith('fuse')) {
      const found = entry === undefined ? 'nothing is' : `a ${entry.type} file system is`;
      const advice = "this host's mount is down; 'holdfast status' and 'holdfast doctor' say why";
      throw new HoldfastError('UNREACHABLE', `${found} mounted at ${this.path}: ${advice}`);
    }
    const [system, own, parent] = await Promise.all([
      statfs(this.path).catch((cause: unknown) => refuse(this.path, cause)),
      stat(this.path).catch((cause: unknown) => refuse(this.path, cause)),
      stat(dirname(this.path)),
    ]);
    if (system.type !== FUSE_SUPER_MAGIC || own.dev === parent.dev) {
      throw new HoldfastError('UNREACHABLE', `${this.path} is not the cluster's mount`);
    }
  }
}

/** Throws CONFLICT while a volume is filled or receives: what it shows is then neither what was before nor what is to be. */
export async function refuseIncomplete(volume: string, folder: string): Promise<void> {
  const isIncomplete = await lstat(join(folder, RECEIVING_NAME)).then(
    () => true,
    () => false,
  );
  if (!isIncomplete) return refuseStage(volume, folder);
  throw new HoldfastError(
    'CONFLICT',
    `volume '${volume}' is receiving a change, or a receive into it was killed: run 'holdfast volume receive' again, or roll it back to its last snapshot`,
  );
}

/** A stage is older than all that lies beside it: the first entries tell. */
async function refuseStage(volume: string, folder: string): Promise<void> {
  const directory = await opendir(folder).catch((cause: unknown) => refuse(folder, cause));
  let stage: string | undefined;
  try {
    for (let entries = 0; entries < STAGE_AMONG && stage === undefined; entries++) {
      const entry = await directory.read().catch((cause: unknown) => refuse(folder, cause));
      if (entry === null) break;
      if (entry.name.startsWith(STAGE_PREFIX)) stage = entry.name;
    }
  } finally {
    await directory.close();
  }
  if (stage === undefined) return;
  if (isMoveStage(stage)) throw new HoldfastError('CONFLICT', movingInText(volume, stage));
  throw new HoldfastError(
    'CONFLICT',
    `volume '${volume}' is being filled by an import, a restore or a receive; try again when that has ended. If it was killed ${stageAdvice(stage)}`,
  );
}

/** Node.js has no name for ESTALE. */
function isFenced(cause: unknown): boolean {
  return (cause as NodeJS.ErrnoException).errno === -constants.errno.ESTALE;
}

function refuse(path: string, cause: unknown): never {
  const code = (cause as NodeJS.ErrnoException).code ?? 'unknown error';
  if (code === 'ENOENT') throw new HoldfastError('ENOENT', `no ${path}`, { cause });
  if (code === 'EBUSY')
    throw new HoldfastError('EBUSY', `${path} has just come into use on another host`, { cause });
  const why = isFenced(cause)
    ? 'is closed until the containers have ended that used it before this host was cut off'
    : `does not answer: ${code}`;
  throw new HoldfastError('UNREACHABLE', `${path} ${why}`, { cause });
}
