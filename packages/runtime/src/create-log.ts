/** Structured lines on standard error: an event's name (noun.verb) and fields with units, no sentences. */
import { type Logger, pino } from 'pino';
import { logFormat } from './log-format.ts';
import { logOutput } from './log-output.ts';

/** The log of a part of the host on standard error, from `level` up. */
export function createLog(level: string, part = 'peer'): Logger {
  return pino(logFormat(part, level), logOutput(process.stderr));
}
