/** The stored samples of each feature level: where they are, and what their writer and their reader share. */
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { shardForms } from '@holdfast/metadata';
import { loadConfig, type RunningPeer, startPeer } from '../../packages/node/src/index.ts';
import { registryForms } from '../../packages/registry/src/index.ts';
import { holdfast } from '../cluster/command-line.ts';

const TESTDATA = join(import.meta.dirname, 'testdata');

/** The files of one level. */
export function samplesOf(
  level: number,
): Record<'folder' | 'archive' | 'contents' | 'forms', string> {
  const folder = join(TESTDATA, `level-${level}`);
  return {
    folder,
    archive: join(folder, 'samples.tar.gz'),
    /** What `readSamples` found in the archive when it was new. */
    contents: join(folder, 'contents.json'),
    forms: join(folder, 'forms.json'),
  };
}

/** The levels that have samples, in order. */
export function storedLevels(): number[] {
  const names = existsSync(TESTDATA) ? readdirSync(TESTDATA) : [];
  return names.map((name) => Number(name.replace('level-', ''))).sort((a, b) => a - b);
}

/** What the logs may contain at a level, by today's code. */
export function formsAt(level: number): unknown {
  return { registry: registryForms(level), shard: shardForms(level) };
}

/** The caller of file operations. */
export const CALLER = { uid: 0, gid: 0, pid: 0, requestId: 0 };

/** Starts the peer of the samples in `root`. */
export function startSamplePeer(root: string, port: number): Promise<RunningPeer> {
  const place = { data: join(root, 'data'), bind: '127.0.0.1', port };
  return startPeer(loadConfig({ flags: { ...place, 'log-level': 'error', discovery: false } }));
}

/** Runs a holdfast command on that peer's host. Throws when it fails. */
export async function command(root: string, ...args: readonly string[]): Promise<string> {
  const backups = {
    HOLDFAST_BACKUP_REPO: join(root, 'backups'),
    HOLDFAST_BACKUP_PASSWORD: 'sample',
  };
  const { status, stdout, stderr } = await holdfast(
    ['--data', join(root, 'data'), ...args],
    backups,
  );
  if (status !== 0) throw new Error(`holdfast ${args.join(' ')}: ${stderr}`);
  return stdout;
}
