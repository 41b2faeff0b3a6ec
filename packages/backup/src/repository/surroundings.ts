/** What a repository takes from the machine it runs on; handed in, so that tests decide it. */
import { randomBytes } from 'node:crypto';
import { readFileSync, readlinkSync } from 'node:fs';
import { hostname, userInfo } from 'node:os';
import { setTimeout as delay } from 'node:timers/promises';

/** Clock, random bytes, identity, and where warnings go. */
export interface Surroundings {
  readonly nowMs: () => number;
  readonly random: (bytes: number) => Uint8Array;
  /** Resolves after so many milliseconds; rejects when the signal aborts. */
  readonly sleep: (ms: number, signal?: AbortSignal) => Promise<void>;
  readonly hostname: string;
  readonly username: string;
  readonly uid: number;
  readonly gid: number;
  readonly pid: number;
  /** Where `pid` has its meaning: the boot and the pid namespace. Host names are not unique. */
  readonly pidScope: string;
  /** Whether a process of that scope lives: decides whether its lock is stale. */
  readonly isAlive: (pid: number) => boolean;
  /** Whether a lock that another process of Holdfast holds is waited for, however long the wait was to be. */
  readonly waitsForHoldfast?: boolean;
  /** Told of a lock that is waited for in that way, and of one that stays although its task has ended. */
  readonly warn?: ((text: string) => void) | undefined;
}

function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM';
  }
}

/** A container may run as a user that /etc/passwd does not have. Its name is then empty, as in restic. */
function ownUser(): { username: string; uid: number; gid: number } {
  try {
    return userInfo();
  } catch {
    return { username: '', uid: process.geteuid?.() ?? 0, gid: process.getegid?.() ?? 0 };
  }
}

/** The real ones of this process. */
export function ownSurroundings(): Surroundings {
  const { username, uid, gid } = ownUser();
  return {
    nowMs: () => Date.now(),
    random: (bytes) => randomBytes(bytes),
    sleep: (ms, signal) => delay(ms, undefined, signal === undefined ? {} : { signal }),
    hostname: hostname(),
    username,
    uid: Math.max(0, uid),
    gid: Math.max(0, gid),
    pid: process.pid,
    pidScope: `${readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim()} ${readlinkSync('/proc/self/ns/pid')}`,
    isAlive,
  };
}
