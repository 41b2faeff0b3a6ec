/** Keeps a copy of the identity beside a mount's journal: the next mount daemon must start even if the data disk has failed. */
import { readFile, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parseSealedJson, sealedJson } from '@holdfast/durable/sealed-json';
import { codeOf } from '@holdfast/protocol';
import { type ClientIdentity, loadIdentity } from './identity.ts';

const SPARE_FILE = 'identity.json';

/** As loadIdentity. With a journal directory it leaves a copy there, which only its owner may read. */
export async function loadIdentityKeepingSpare(
  dataDirectory: string,
  journalDirectory: string | undefined,
): Promise<ClientIdentity> {
  const identity = await loadIdentity(dataDirectory);
  if (journalDirectory === undefined) return identity;
  const path = join(journalDirectory, SPARE_FILE);
  try {
    await writeFile(`${path}.new`, sealedJson(identity), { mode: 0o600 });
    await rename(`${path}.new`, path);
  } catch {
    // Full memory must not keep a daemon from starting. The copy of the one before stays.
  }
  return identity;
}

/** The same, but answers with that copy when the data directory is unreadable, damaged or gone. */
export async function loadIdentityOrSpare(
  dataDirectory: string,
  journalDirectory: string | undefined,
): Promise<ClientIdentity> {
  try {
    return await loadIdentityKeepingSpare(dataDirectory, journalDirectory);
  } catch (error) {
    if (journalDirectory === undefined || codeOf(error) === 'NEWER_FORMAT') throw error;
    return readFile(join(journalDirectory, SPARE_FILE), 'utf8')
      .then((text) => parseSealedJson(text) as ClientIdentity)
      .catch(() => Promise.reject(error));
  }
}
