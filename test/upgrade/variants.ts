/** Makes other builds out of one, by a line of shell that runs in its tree. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Host } from '../lab/host.ts';
import { run } from '../lab/processes.ts';

/** What `holdfast --version` shows of a build that is {@link STAMPED}. */
export const OTHER_COMMIT = 'abcdef1';

/** The same code under another commit. */
export const STAMPED = `echo ${OTHER_COMMIT} >COMMIT`;

/** Its mount daemon says that it can never work, at which a keeper would usually unmount. */
export const BROKEN_MOUNT = "echo 'process.exit(78)' >lib/mount-daemon.js";

/** Builds the image `to` on a host that has the image `from`. */
export async function changedImage(
  host: Host,
  from: string,
  to: string,
  line: string,
): Promise<void> {
  const input = `FROM ${from}\nRUN cd /opt/holdfast && ${line}\n`;
  await host.docker(['build', '-q', '-t', to, '-'], { input, timeoutMs: 120_000 });
}

/** Writes the archive `to`. Both paths are absolute. */
export async function changedArchive(from: string, to: string, line: string): Promise<void> {
  const cwd = mkdtempSync(join(tmpdir(), 'holdfast-variant-'));
  try {
    const script = `tar -xf "$0" && (cd holdfast && ${line}) && tar -c holdfast | gzip -1 >"$1"`;
    await run(['sh', '-c', script, from, to], { cwd, timeoutMs: 280_000 });
  } finally {
    rmSync(cwd, { recursive: true, force: true });
  }
}
