/**
 * Stops a command in Holdfast's container when the host's command that started it has ended: `docker exec` passes no
 * signals on. The container sees the processes of the host, so it can look, which also notices a SIGKILL.
 */
import { readFileSync, readlinkSync } from 'node:fs';

/** Milliseconds between two looks. Nothing tells of the end of a process that is no child. */
const LOOK_MS = 200;

/**
 * Calls `onGone` once, when the process has ended that docker/host-command names in HOLDFAST_CALLER, as
 * `PID@NAMESPACE@BOOT_ID`. Never without one, or if its number is of another PID namespace or machine. Keeps no process alive.
 */
export function watchCaller(onGone: () => void, env = process.env): void {
  const [, pid, namespace] = /^(\d+)@(.+)$/.exec(env['HOLDFAST_CALLER'] ?? '') ?? [];
  // What this command starts may be meant to outlive it, as a mount is.
  delete env['HOLDFAST_CALLER'];
  if (pid === undefined || namespace !== ownNamespace()) return;
  const timer = setInterval(() => {
    if (!hasEnded(pid)) return;
    clearInterval(timer);
    onGone();
  }, LOOK_MS).unref();
}

/** With the id of this boot: the first namespace has the same name on every machine, and DOCKER_HOST may lead to another. */
function ownNamespace(): string | undefined {
  try {
    const boot = readFileSync('/proc/sys/kernel/random/boot_id', 'latin1').trim();
    return `${readlinkSync('/proc/self/ns/pid')}@${boot}`;
  } catch {
    return undefined;
  }
}

/** Also when its parent has not asked for its status yet (state Z of proc_pid_stat(5)). False when that cannot be seen. */
function hasEnded(pid: string): boolean {
  try {
    const line = readFileSync(`/proc/${pid}/stat`, 'latin1');
    return line.charAt(line.lastIndexOf(') ') + 2) === 'Z';
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ENOENT';
  }
}
