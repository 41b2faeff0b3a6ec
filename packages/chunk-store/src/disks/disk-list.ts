/** The file in a data directory that lists the peer's disks. A peer with only its data directory has none. */

import { join } from 'node:path';
import { DATA_NAMES } from '@holdfast/data-directory/names';
import { parseSealedJson, readIfPresent, sealedJson, writeDurably } from '@holdfast/durable';
import { DISK_CLASSES, HoldfastError } from '@holdfast/protocol';
import { z } from 'zod';

/** Sixteen hexadecimal digits, drawn when the disk is first added. */
export const DISK_ID = z.string().regex(/^[0-9a-f]{16}$/);

const SETTINGS = z.object({ class: z.enum(DISK_CLASSES), isDraining: z.boolean() });
const RECORD = SETTINGS.extend({
  id: DISK_ID,
  path: z.string().min(1),
  /** Bytes that chunks may take; 0: all of the disk but the reserve. */
  capacityBytes: z.int().min(0),
});
const LIST = z.object({ home: SETTINGS, added: z.array(RECORD) });

/** What an operator has said about a disk. */
export type DiskSettings = z.infer<typeof SETTINGS>;
/** A disk that was added. */
export type DiskRecord = z.infer<typeof RECORD>;
/** `home` is the disk of the data directory. */
export type DiskList = z.infer<typeof LIST>;

/** Throws CORRUPT, and as read(2). */
export async function readDiskList(dataDirectory: string): Promise<DiskList> {
  const path = join(dataDirectory, DATA_NAMES.disks);
  const text = await readIfPresent(path);
  if (text === undefined) return { home: { class: 'ssd', isDraining: false }, added: [] };
  try {
    return LIST.parse(parseSealedJson(text));
  } catch (cause) {
    throw new HoldfastError(
      'CORRUPT',
      `${path} is damaged; remove it, start Holdfast, and run 'holdfast disk add' for each disk again, which keeps its data`,
      { cause },
    );
  }
}

/** Durable when it resolves. */
export function writeDiskList(dataDirectory: string, list: DiskList): Promise<void> {
  return writeDurably(join(dataDirectory, DATA_NAMES.disks), sealedJson(list), 0o600);
}
