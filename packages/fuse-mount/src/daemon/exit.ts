/** The exit statuses of the mount daemon, by which the keeper decides whether to start another. */
import { isUnclosedFile } from '@holdfast/memory/unclosed-files';
import { codeOf, HoldfastError } from '@holdfast/protocol';
import type { MountServer } from '../server/mount-server.ts';
import { log } from './log.ts';

/** Unmounted, but changes could not be sent. */
export const EXIT_UNSENT = 74;
/** The keeper is to start the next daemon. */
export const EXIT_RESTART = 75;
/** Starting again cannot help. */
const EXIT_USELESS = 78;

/** The status after an error has ended the daemon. Starting again does not help after wrong arguments, without an identity, or on an old kernel. */
export function exitStatusOf(error: unknown): number {
  return error instanceof HoldfastError && error.kind === 'refusal' ? EXIT_USELESS : EXIT_RESTART;
}

/**
 * Reads an earlier daemon's state, and exits for good if it is damaged: every later daemon would fail too, and programs would
 * hang.
 */
export function inherited<T>(read: () => T): T {
  try {
    return read();
  } catch (error) {
    if (codeOf(error) !== 'CORRUPT') throw error;
    log.fatal({ event: 'mount.failed', error });
    return process.exit(EXIT_USELESS);
  }
}

/**
 * Node.js waits for its threads at exit, and a notification may be waiting for the next daemon. The keeper starts that one
 * when this one is killed, whether all threads have ended or not.
 */
export function neverHangAtExit(server: MountServer): void {
  // Node.js would print it only after the 'exit' event.
  process.on('uncaughtExceptionMonitor', (error) => {
    if (!isUnclosedFile(error)) log.fatal({ event: 'mount.failed', error });
  });
  process.on('exit', (status) => {
    const isFollowed = ![0, EXIT_UNSENT, EXIT_USELESS].includes(status);
    if (isFollowed && server.isNotifying) process.kill(process.pid, 'SIGKILL');
  });
}
