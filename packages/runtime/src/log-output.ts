/** Keeps a daemon at work when its log cannot be written. */
import type { Writable } from 'node:stream';

/** Characters that may wait for a reader of the log who has fallen behind. */
const WAITING_MAX = 2 ** 20;

/**
 * A destination for pino, made of standard error. Node.js writes that at once unless its pipe is full, so the last lines
 * before a crash are there. Never throws: lines are dropped while the disk is full, the terminal gone, or too many wait.
 */
export function logOutput(stream: Writable): { write(line: string): void } {
  stream.off('error', ignore).on('error', ignore);
  return {
    write(line) {
      if (stream.writableLength < WAITING_MAX) stream.write(line);
    },
  };
}

function ignore(): void {}
