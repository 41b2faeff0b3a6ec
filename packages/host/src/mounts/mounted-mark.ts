/** Tells the next start that a mount was not ended in order. All else that could tell lies on tmpfs, and is gone by then. */

import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DATA_NAMES } from '@holdfast/data-directory/names';

/** Leaves a mark in the data directory, and reports one that is still there. Returns what removes it after an orderly end. */
export function markMounted(
  dataDirectory: string,
  report: (event: string, fields: Record<string, unknown>) => void,
): () => void {
  const path = join(dataDirectory, DATA_NAMES.mounted);
  if (existsSync(path)) {
    const message =
      'the mount did not end in order last time: what was not synced may be lost; check what programs wrote last without fsync';
    report('mount.was-killed', { message });
  }
  try {
    writeFileSync(path, '');
  } catch (error) {
    // A full disk must not keep the host from starting.
    report('mount.not-marked', { reason: String(error) });
  }
  return () => {
    try {
      rmSync(path, { force: true });
    } catch {
      report('mount.still-marked', { message: `${path} cannot be removed; check its disk` });
    }
  };
}
