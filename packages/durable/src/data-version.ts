/** The file VERSION of a data directory: the highest feature level that this host has seen in force. */

import { join } from 'node:path';
import { DATA_NAMES } from '@holdfast/data-directory/names';
import { readIfPresent, writeDurably } from './files.ts';

/** Notes the cluster's feature level, durably. From then on, builds that do not support it refuse to start on this host. */
export async function noteLevel(dataDirectory: string, level: number): Promise<void> {
  if (level === 1) return;
  const path = join(dataDirectory, DATA_NAMES.version);
  if (Number(await readIfPresent(path)) < level) await writeDurably(path, `${level}\n`);
}
