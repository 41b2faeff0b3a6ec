/** Watches the mounts that `holdfast mount` has made by itself. No supervisor probes them, or starts their keeper again. */

import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { HostPart } from '@holdfast/api/shapes/peer';
import { daemonAnswers } from '@holdfast/fuse-mount/metrics-socket';
import { FILE_SYSTEM_TYPE } from '@holdfast/protocol';
import type { Workers } from '@holdfast/runtime';
import { SUPERVISOR_VARIABLE } from '../stop-signal.ts';
import { daemonPid, keeperPid, type MountPoint, mountPoint } from './mount-point.ts';
import { canonicalPath, mountedHere } from './mount-target.ts';

/** The file in a mount's state that names its data directory. Once its processes are dead, nothing else does. */
const OWNER_FILE = 'unsupervised';
/** Milliseconds between two looks while all mounts answer, while one does not, and for a daemon's answer. */
const CALM_MS = 10_000;
const LOOK_MS = 2_000;
const ANSWER_MS = 5_000;
/** Milliseconds without an answer after which a mount that has a process is down. A restart takes less. */
const DOWN_AFTER_MS = 10_000;

/** To be called before the keeper starts. */
export function noteMountOwner({ stateDirectory }: MountPoint, dataDirectory: string): void {
  const path = join(stateDirectory, OWNER_FILE);
  if (process.env[SUPERVISOR_VARIABLE] === String(process.ppid)) {
    rmSync(path, { force: true });
    return;
  }
  mkdirSync(stateDirectory, { recursive: true, mode: 0o700 });
  writeFileSync(path, canonicalPath(dataDirectory));
}

function ownerOf({ stateDirectory }: MountPoint): string | undefined {
  try {
    return readFileSync(join(stateDirectory, OWNER_FILE), 'utf8');
  } catch {
    return undefined; // it has a supervisor, is a container's view of a mount, or is not ours to see
  }
}

/** A keeper notes its number only a moment after it has mounted. */
function hasDied(mount: MountPoint): boolean {
  const wasKept = existsSync(join(mount.stateDirectory, 'keeper.pid'));
  return wasKept && keeperPid(mount) === undefined && daemonPid(mount) === undefined;
}

/** Those of one data directory. It never touches a mount itself, so it cannot hang in the kernel. */
export class UnsupervisedMounts {
  readonly #dataDirectory: string;
  /** When each mount that does not answer was first asked in vain, by its path. */
  #silentSinceMs = new Map<string, number>();
  #down: readonly HostPart[] = [];

  constructor(dataDirectory: string) {
    this.#dataDirectory = canonicalPath(dataDirectory);
  }

  /** What the last look has found. */
  get down(): readonly HostPart[] {
    return this.#down;
  }

  /** Looks again and again, until the answer is called. */
  watch(workers: Workers): () => void {
    // A look fails when a keeper removes its files just then. The next one tells.
    const round = (): Promise<number> =>
      this.look().then(() => (this.#silentSinceMs.size > 0 ? LOOK_MS : CALM_MS));
    const rounds = workers.add('unsupervised-mounts', LOOK_MS, round);
    rounds.start();
    return () => void rounds.stop(); // a daemon that hangs has seconds to answer
  }

  /** Updates {@link down}. A dead mount is found at the first look, one that hangs only by later ones. */
  async look(): Promise<void> {
    const askedMs = performance.now();
    const mounts = this.#mounts();
    const answers = await Promise.all(
      mounts.map(({ stateDirectory }) =>
        daemonAnswers(stateDirectory, AbortSignal.timeout(ANSWER_MS)),
      ),
    );
    // One may have been unmounted meanwhile.
    const left = new Set(answers.includes(false) ? this.#mounts().map(({ path }) => path) : []);
    const silent = mounts.filter(({ path }, at) => !answers[at] && left.has(path));
    const before = this.#silentSinceMs;
    this.#silentSinceMs = new Map(silent.map(({ path }) => [path, before.get(path) ?? askedMs]));
    this.#down = silent.flatMap((mount) => {
      const { path } = mount;
      const isDead = hasDied(mount);
      if (!isDead && performance.now() - (before.get(path) ?? askedMs) < DOWN_AFTER_MS) return [];
      const problem = isDead ? 'is dead: its keeper and daemon have ended' : 'does not answer';
      return { name: 'mount', state: 'down', path, error: `${path} ${problem}` };
    });
  }

  #mounts(): MountPoint[] {
    const ours = mountedHere().filter(({ type }) => type === FILE_SYSTEM_TYPE);
    return [...new Set(ours.map(({ path }) => path))]
      .map(mountPoint)
      .filter((mount) => ownerOf(mount) === this.#dataDirectory);
  }
}
