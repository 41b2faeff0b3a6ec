/** Reads the standard error of a part of `holdfast run`. */
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { z } from 'zod';

/** Milliseconds in which plain lines are gathered, so that a stack trace becomes one entry of the log. */
const GATHER_MS = 50;
/** Lines of plain text in one entry. */
const GATHERED_MAX = 200;

const ENTRY = z.object({
  level: z.string(),
  event: z.string(),
  message: z.string().optional().catch(undefined),
  error: z
    .union([z.string(), z.object({ message: z.string() }).transform(({ message }) => message)])
    .optional()
    .catch(undefined),
});

/** The fields of a log line that say what happened. */
export type PartLogEntry = z.infer<typeof ENTRY>;

/** Is told all that a part writes, in order. */
export interface PartLogReader {
  /** A line in the format of the log, without its line break. */
  onEntry(entry: PartLogEntry, line: string): void;
  /** Lines in any other format: the last words of a command, of Node.js or of the shell. */
  onText(text: string): void;
}

/** Reads until the stream ends, which may be after the part has ended: the processes that it started write there too. */
export function readPartLog(stream: Readable, reader: PartLogReader): void {
  const gathered: string[] = [];
  let timer: NodeJS.Timeout | undefined;
  const flush = (): void => {
    clearTimeout(timer);
    timer = undefined;
    const text = gathered.splice(0).join('\n').trim();
    if (text !== '') reader.onText(text);
  };
  createInterface({ input: stream })
    .on('line', (line) => {
      const entry = parseEntry(line);
      if (entry !== undefined) {
        flush();
        reader.onEntry(entry, line);
      } else if (gathered.push(line) >= GATHERED_MAX) flush();
      else timer ??= setTimeout(flush, GATHER_MS);
    })
    .on('error', flush)
    .on('close', flush);
}

function parseEntry(line: string): PartLogEntry | undefined {
  try {
    return ENTRY.safeParse(JSON.parse(line)).data;
  } catch {
    return undefined;
  }
}
