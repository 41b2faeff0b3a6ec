/**
 * Keeps a gate shut while its driver starts again. The kernel lets all opens pass when the last descriptor of a group is closed,
 * so a shell has one too, as the keeper of a mount has /dev/fuse.
 */
import { spawn } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { duplicateFrom } from '@holdfast/linux/descriptors';
import { OpenGate } from './open-gate.ts';
import { startOf } from './server-processes.ts';

const DESCRIPTOR = 3;

/** It ends with the cluster's mount, whose device is $1, so that no open waits for a Holdfast that was stopped. */
const SCRIPT = 'while grep -q " $1 " /proc/self/mountinfo; do sleep 2 3<&-; done';

/** The shell of one driver. Its note has one line: its pid, and when it started. */
export class GateKeeper {
  readonly #note: string;

  constructor(note: string) {
    this.#note = note;
  }

  /** The gate that an earlier driver has left, if its keeper lives. */
  adopt(): OpenGate | undefined {
    const pid = this.#living();
    if (pid === undefined) return undefined;
    const descriptor = duplicateFrom(pid, DESCRIPTOR);
    if (descriptor >= 0) return OpenGate.adopt(descriptor);
    // As before Linux 5.6. Nobody could ever answer the opens that wait there.
    process.kill(pid, 'SIGKILL');
    return undefined;
  }

  /** Starts a keeper unless one lives. `device` is that of the cluster's mount, major:minor. */
  keep(gate: OpenGate, device: string): void {
    if (this.#living() !== undefined) return;
    mkdirSync(dirname(this.#note), { recursive: true, mode: 0o700 });
    const child = spawn('/bin/sh', ['-c', SCRIPT, 'holdfast-gate-keeper', device], {
      cwd: '/',
      detached: true,
      stdio: ['ignore', 'ignore', 'ignore', gate.descriptor],
    });
    child.on('error', () => {}); // the next call tries again
    child.unref();
    if (child.pid === undefined) return;
    try {
      writeFileSync(this.#note, `${child.pid} ${startOf(child.pid)}\n`);
    } catch (error) {
      child.kill('SIGKILL'); // the next driver would not find it
      throw error;
    }
  }

  #living(): number | undefined {
    try {
      const [pid = 0, start] = readFileSync(this.#note, 'utf8').split(' ').map(Number);
      const isSame = start !== undefined && startOf(pid) === start;
      // The note may lie on a disk, and be from before a boot.
      return isSame && readFileSync(`/proc/${pid}/cmdline`, 'utf8').includes(SCRIPT)
        ? pid
        : undefined;
    } catch (error) {
      if (['ENOENT', 'ESRCH'].includes((error as NodeJS.ErrnoException).code ?? ''))
        return undefined;
      throw error;
    }
  }
}
