/**
 * A second copy of the identity directory: without its identity a peer cannot go on as itself, and the only peer
 * of a cluster has nobody to join again.
 */

import { existsSync } from 'node:fs';
import { mkdir, readdir, readFile, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { DATA_NAMES } from '@holdfast/data-directory/names';
import { setAside, syncDirectory, writeBytesDurably } from '@holdfast/durable';

const copyIn = (dataDirectory: string): string =>
  join(dataDirectory, `${DATA_NAMES.identity}.copy`);

/** Whether there is a copy. */
export function hasIdentityCopy(dataDirectory: string): boolean {
  return existsSync(copyIn(dataDirectory));
}

/** Copies the identity of a peer that has started, and knows so that it is sound. */
export async function copyIdentity(dataDirectory: string): Promise<void> {
  await replaceBy(join(dataDirectory, DATA_NAMES.identity), copyIn(dataDirectory));
}

/** Removes the copy. */
export async function forgetIdentityCopy(dataDirectory: string): Promise<void> {
  await rm(copyIn(dataDirectory), { recursive: true, force: true });
}

/** Puts the copy in the place of a damaged identity. False: there is none. */
export async function restoreIdentity(dataDirectory: string): Promise<boolean> {
  if (!hasIdentityCopy(dataDirectory)) return false;
  const identity = join(dataDirectory, DATA_NAMES.identity);
  if (existsSync(identity)) await setAside(identity);
  await replaceBy(copyIn(dataDirectory), identity);
  return true;
}

/** Makes `target` have the files of `source`: all of them or, after a crash, those it had, or none. */
async function replaceBy(source: string, target: string): Promise<void> {
  const staged = `${target}.new`;
  await rm(staged, { recursive: true, force: true });
  await mkdir(staged, { mode: 0o700 });
  for (const name of await readdir(source))
    await writeBytesDurably(join(staged, name), await readFile(join(source, name)), 0o600);
  await rm(target, { recursive: true, force: true });
  await rename(staged, target);
  await syncDirectory(join(target, '..'));
}
