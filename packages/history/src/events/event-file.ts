/** The file of events: a line with the format, then one line for each event. See docs/internals/formats.md. */
import { appendFile, open, rename, writeFile } from 'node:fs/promises';
import { crc32 } from 'node:zlib';
import { z } from 'zod';
import { CLUSTER_EVENT } from './event.ts';

const FIRST_LINE = 'holdfast events 1';
/** Events that are turned into text in one go, so that the peer is not held up. */
const BATCH = 500;

const STORED = z.object({ cursor: z.int().min(0), event: CLUSTER_EVENT });

/** An event, and when this peer got it: milliseconds since 1970, raised to be above that of the one before. */
export type StoredEvent = z.infer<typeof STORED>;

/**
 * Reads the events in their order. Resolves to the number of lines that are damaged, or to 'other-format' without reading
 * any. Throws what the file system does.
 */
export async function readEventFile(
  path: string,
  take: (stored: StoredEvent) => void,
): Promise<number | 'other-format'> {
  await using file = await open(path);
  let isFirst = true;
  let damaged = 0;
  for await (const line of file.readLines({ autoClose: false })) {
    if (isFirst) {
      if (line !== FIRST_LINE) return 'other-format';
      isFirst = false;
    } else if (line !== '') {
      const stored = parseLine(line);
      if (stored === undefined) damaged += 1;
      else take(stored);
    }
  }
  return isFirst ? 'other-format' : damaged;
}

function parseLine(line: string): StoredEvent | undefined {
  const json = line.slice(9);
  if (line.slice(0, 9) !== checksumOf(json)) return undefined;
  try {
    return STORED.safeParse(JSON.parse(json)).data;
  } catch {
    return undefined;
  }
}

function checksumOf(json: string): string {
  return `${crc32(json).toString(16).padStart(8, '0')} `;
}

/** Each line begins with its line break, so a torn one does not spoil the next. */
function linesOf(events: readonly StoredEvent[]): string {
  return events
    .map((stored) => JSON.stringify(stored))
    .map((json) => `\n${checksumOf(json)}${json}`)
    .join('');
}

/** Adds events to a file that exists. They are not flushed. */
export async function appendEvents(path: string, events: readonly StoredEvent[]): Promise<void> {
  await appendFile(path, linesOf(events));
}

/** Replaces the file atomically. */
export async function writeEventFile(path: string, events: readonly StoredEvent[]): Promise<void> {
  function* parts(): Generator<string> {
    yield FIRST_LINE;
    for (let at = 0; at < events.length; at += BATCH) yield linesOf(events.slice(at, at + BATCH));
  }
  await writeFile(`${path}.new`, parts(), { mode: 0o600, flush: true });
  await rename(`${path}.new`, path);
}
