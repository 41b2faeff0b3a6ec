/**
 * Keeps containers out of a volume that their host lost while it was cut off. Their open files are stale, but they could open
 * them again and write their outdated state over the work of another host. So the mount raises a fence, which is a file beside
 * the mount. Those who attach volumes end their containers, and the last of them removes the file.
 */
import { existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { HoldfastError, type VolumeNumber } from '@holdfast/protocol';
import { type Activity, directoryActivity } from '@holdfast/runtime';
import type { RequestName } from '../kernel/requests.ts';

/** Requests that open or change something and need no handle: those with a handle are stale already. */
const REFUSED: ReadonlySet<RequestName> = new Set<RequestName>([
  'create',
  'link',
  'mkdir',
  'mknod',
  'open',
  'opendir',
  'removexattr',
  'rename',
  'rmdir',
  'setattr',
  'setxattr',
  'symlink',
  'tmpfile',
  'unlink',
]);

/** The fences of one mount. Its daemon and the volume driver each have such an object. */
export class VolumeFences {
  readonly #directory: string;
  /** The fences that this process has raised, or found at its start. Requests check the directory only for these. */
  readonly #known: Set<VolumeNumber>;

  /** `volumesPath`: where the volumes are mounted for containers. */
  constructor(volumesPath: string) {
    this.#directory = `${resolve(volumesPath)}.fences`;
    this.#known = new Set(this.volumes());
  }

  /** Tells when a fence is raised or lifted, by any process. */
  get activity(): Activity {
    return directoryActivity(this.#directory);
  }

  /** The volumes that are fenced now. */
  volumes(): VolumeNumber[] {
    if (!existsSync(this.#directory)) return [];
    return readdirSync(this.#directory).map((name) => Number(name) as VolumeNumber);
  }

  /** Fences a volume. The fence survives a kill of the daemon. */
  raise(volume: VolumeNumber): void {
    mkdirSync(this.#directory, { recursive: true });
    writeFileSync(this.#path(volume), '');
    this.#known.add(volume);
  }

  /** Removes a fence. Call it when no container from before the fence is left. */
  lift(volume: VolumeNumber): void {
    rmSync(this.#path(volume), { force: true });
  }

  /** Throws ESTALE for a request that opens or changes something in a fenced volume. */
  refuse(op: RequestName, volume: VolumeNumber): void {
    if (!this.#known.has(volume) || !REFUSED.has(op)) return;
    if (existsSync(this.#path(volume)))
      throw new HoldfastError(
        'ESTALE',
        'this host was cut off, and its containers are being ended',
      );
    this.#known.delete(volume);
  }

  #path(volume: VolumeNumber): string {
    return join(this.#directory, String(volume));
  }
}
