/** Keeps a copy of the logs and the metadata as they were before a recovery. */

import { constants, existsSync } from 'node:fs';
import { cp, mkdir, open, readdir, rename, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { DATA_NAMES } from '@holdfast/data-directory/names';
import { diskReserve, syncDirectory } from '@holdfast/durable';
import type { Log } from '@holdfast/runtime';
import { readRecoveryNote } from '../membership/incarnation.ts';

/** With VERSION, so that a later release knows the format of the rest. */
const COPIED = [DATA_NAMES.version, DATA_NAMES.map, DATA_NAMES.log, DATA_NAMES.state];
/** Bytes that must stay free beside the copy, for the log to go on. */
const SPARE_BYTES = 128 * 2 ** 20;

/**
 * Makes `before-recovery-N` in the data directory, if a plan waits to be applied. The directory must
 * be locked, and nothing in it open. The copy is complete or absent, and is never replaced.
 */
export async function keepCopy(dataDirectory: string, log: Log): Promise<void> {
  const note = await readRecoveryNote(dataDirectory);
  if (note?.plan === undefined || note.isApplied === true) return;
  const path = join(dataDirectory, `before-recovery-${note.cluster.incarnation}`);
  if (existsSync(path)) return;
  const unfinished = `${path}.new`;
  await rm(unfinished, { recursive: true, force: true });
  await mkdir(unfinished, { mode: 0o700 });
  const how = { recursive: true, mode: constants.COPYFILE_FICLONE };
  for (const name of COPIED.filter((one) => existsSync(join(dataDirectory, one))))
    await cp(join(dataDirectory, name), join(unfinished, name), how);
  for (const name of ['.', ...(await readdir(unfinished, { recursive: true }))]) {
    await using file = await open(join(unfinished, name), 'r');
    await file.sync();
  }
  await rename(unfinished, path);
  await syncDirectory(dataDirectory);
  log.info({ event: 'recovery.copied', path });
}

/** How many more bytes have to be free for such a copy; 0 if there is space. */
export async function lackingBytesForCopy(dataDirectory: string): Promise<number> {
  let needed = SPARE_BYTES;
  for (const directory of [DATA_NAMES.log, DATA_NAMES.state]) {
    const path = join(dataDirectory, directory);
    // The peer runs, so files come and go.
    for (const name of await readdir(path, { recursive: true }).catch(() => []))
      needed += (await stat(join(path, name)).catch(() => undefined))?.size ?? 0;
  }
  return Math.max(0, needed - (await diskReserve(dataDirectory)).freeBytes);
}
