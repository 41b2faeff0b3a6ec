/**
 * The note that spares a start from reading every record. An orderly stop leaves in it when each shard was last found sound,
 * and a hash of the database's manifest, its logs, and the times of its tables, whose blocks each start checks anyway. While the
 * hash fits, the database is the one that was closed. Opening it writes a new manifest, which ends the note.
 */
import { createHash } from 'node:crypto';
import { readdir, readFile, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parseSealedJson, readWholeFile, sealedJson } from '@holdfast/durable';
import type { ShardId } from '@holdfast/protocol';

const NAME = 'CHECKED';
/** Milliseconds for which a check counts: the period of the scrub, which begins anew at each start. */
const VALID_MS = 6 * 3_600_000;

/** When each shard was last found sound, in milliseconds since the epoch. */
export type CheckTimes = Map<ShardId, number>;

interface Note {
  readonly files: string;
  readonly checked: readonly (readonly [ShardId, number])[];
}

async function hashOfFiles(path: string): Promise<string> {
  const hash = createHash('sha256');
  for (const name of (await readdir(path)).sort()) {
    if (name.endsWith('.ldb')) hash.update(`${name} ${(await stat(join(path, name))).mtimeMs}\n`);
    if (!/^(CURRENT|MANIFEST-\d+|\d+\.log)$/.test(name)) continue;
    const bytes = await readWholeFile(join(path, name));
    hash.update(`${name} ${bytes.length}\n`).update(bytes);
  }
  return hash.digest('hex');
}

/** Call when the database at `path` was closed. Never rejects: without the note, the next start checks everything. */
export async function noteChecks(path: string, checked: CheckTimes): Promise<void> {
  try {
    const note: Note = { files: await hashOfFiles(path), checked: [...checked] };
    await writeFile(join(path, NAME), sealedJson(note), { mode: 0o600 });
  } catch {
    // The disk is full, or fails.
  }
}

/** The checks that still count. Call before the database is opened. None if the note is missing, damaged or outdated. */
export async function notedChecks(path: string): Promise<CheckTimes> {
  try {
    const { files, checked } = parseSealedJson(await readFile(join(path, NAME), 'utf8')) as Note;
    if (files !== (await hashOfFiles(path))) return new Map();
    const nowMs = Date.now();
    return new Map(checked.filter(([, atMs]) => atMs <= nowMs && nowMs - atMs < VALID_MS));
  } catch {
    return new Map();
  }
}
