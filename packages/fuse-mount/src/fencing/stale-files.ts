/** Lets other processes on this host find out which volumes have stale open files. */
import { readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { VolumeNumber } from '@holdfast/protocol';
import { STATE_FILE } from '../restart/restart.ts';

interface Content {
  /** Identifies the host that mounts, because several may share a machine. */
  readonly dataDirectory: string;
  readonly volumes: Readonly<Record<string, number>>;
}

/** Records how many stale files are open in each volume. The file exists only while there are any. */
export function noteStaleFiles(
  stateDirectory: string,
  dataDirectory: string,
  files: ReadonlyMap<VolumeNumber, number>,
): void {
  const path = join(stateDirectory, STATE_FILE.staleFiles);
  if (files.size === 0) {
    rmSync(path, { force: true });
    return;
  }
  const content: Content = { dataDirectory, volumes: Object.fromEntries(files) };
  writeFileSync(`${path}.new`, JSON.stringify(content), { mode: 0o600 });
  renameSync(`${path}.new`, path);
}

/**
 * Reads how many stale files are open through a host's mounts, whose state is in `mountsDirectory`. The answer tells it for each
 * volume; also 0 if the caller may not read that.
 */
export function readStaleFiles(
  mountsDirectory: string,
  dataDirectory: string,
): (volume: VolumeNumber) => number {
  const counts = unlessMissing(() => readdirSync(mountsDirectory), []).flatMap((mount) => {
    const path = join(mountsDirectory, mount, STATE_FILE.staleFiles);
    const text = unlessMissing(() => readFileSync(path, 'utf8'), undefined);
    const content = text === undefined ? undefined : (JSON.parse(text) as Content);
    return content?.dataDirectory === dataDirectory ? [content.volumes] : [];
  });
  return (volume) => counts.reduce((sum, volumes) => sum + (volumes[String(volume)] ?? 0), 0);
}

function unlessMissing<T, U>(read: () => T, otherwise: U): T | U {
  try {
    return read();
  } catch (error) {
    const { code = '' } = error as NodeJS.ErrnoException;
    if (['ENOENT', 'ENOTDIR', 'EACCES'].includes(code)) return otherwise;
    throw error;
  }
}

/** The message for operators: how many files are stale, why, and what to do. */
export function staleFilesText(files: number): string {
  const what = files === 1 ? '1 open file is' : `${files} open files are`;
  return `${what} stale on this host, which was cut off from the cluster, or the volume was rolled back or given to another host: restart the containers that use it here`;
}
