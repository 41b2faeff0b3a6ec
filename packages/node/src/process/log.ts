/** Structured lines on standard error: an event's name (noun.verb) and fields with units, no sentences. */
import { logFormat, logOutput } from '@holdfast/runtime';
import { type Logger, pino } from 'pino';

export type { EventFields, Log } from '@holdfast/runtime';

/** The log of a part of the host on standard error, from `level` up. */
export function createLog(level: string, part = 'peer'): Logger {
  return pino(logFormat(part, level), logOutput(process.stderr));
}
