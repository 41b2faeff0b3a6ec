/** Keeps a copy of the identity beside a mount's journal: the next mount daemon must start even if the data disk has failed. */
import { readFile, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parseSealedJson, sealedJson } from '@holdfast/durable/sealed-json';
import { codeOf, HoldfastError } from '@holdfast/protocol';
import { type ClientIdentity, loadIdentity } from './identity.ts';

/** The path of the copy. The keeper (keeper.sh) removes it under this name. */
export function spareIdentityPath(journalDirectory: string): string {
  return join(journalDirectory, 'identity.json');
}

/**
 * As loadIdentity. With a journal directory it leaves a copy there, which only its owner may read.
 * Throws WRONG_CLUSTER when the copy is of another cluster: the journal's numbers would mean other files in this one.
 */
export async function loadIdentityKeepingSpare(
  dataDirectory: string,
  journalDirectory: string | undefined,
): Promise<ClientIdentity> {
  const identity = await loadIdentity(dataDirectory);
  if (journalDirectory === undefined) return identity;
  const spare = await readSpareIdentity(journalDirectory).catch(() => undefined);
  if (spare !== undefined && spare.clusterId !== identity.clusterId) {
    const message = `${dataDirectory} is of another cluster now: unmount, and mount again`;
    throw new HoldfastError('WRONG_CLUSTER', message);
  }
  const path = spareIdentityPath(journalDirectory);
  try {
    await writeFile(`${path}.new`, sealedJson(identity), { mode: 0o600 });
    await rename(`${path}.new`, path);
  } catch {
    // A full tmpfs must not keep a daemon from starting. The previous daemon's copy stays.
  }
  return identity;
}

/**
 * Like {@link loadIdentityKeepingSpare}, but returns the copy if the data directory is unreadable,
 * damaged, gone or of another cluster.
 */
export async function loadIdentityOrSpare(
  dataDirectory: string,
  journalDirectory: string | undefined,
): Promise<ClientIdentity> {
  try {
    return await loadIdentityKeepingSpare(dataDirectory, journalDirectory);
  } catch (error) {
    if (journalDirectory === undefined || codeOf(error) === 'NEWER_FORMAT') throw error;
    return readSpareIdentity(journalDirectory).catch(() => Promise.reject(error));
  }
}

/** Throws when there is no copy, or it is damaged. */
export async function readSpareIdentity(journalDirectory: string): Promise<ClientIdentity> {
  const text = await readFile(spareIdentityPath(journalDirectory), 'utf8');
  return parseSealedJson(text) as ClientIdentity;
}
