/** Structured lines on standard error: an event's name (noun.verb) and fields with units, no sentences. */
import { logFormat, logOutput } from '@holdfast/waiting';
import { type Logger, pino } from 'pino';

/** Fields of one event; `event` is its name. */
export type EventFields = { readonly event: string } & Readonly<Record<string, unknown>>;

/** What parts log with. error: a promise is endangered; warn: repaired by itself; info: an operator would ask; debug: the rest. */
export interface Log {
  debug(fields: EventFields): void;
  info(fields: EventFields): void;
  warn(fields: EventFields): void;
  error(fields: EventFields): void;
}

/** The log of a part of the host on standard error, from `level` up. */
export function createLog(level: string, part = 'peer'): Logger {
  return pino(logFormat(part, level), logOutput(process.stderr));
}
