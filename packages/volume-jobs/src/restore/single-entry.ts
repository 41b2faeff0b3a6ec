/** Finds where a restore of one file, link or device goes, and under which name. */
import { basename, dirname, resolve } from 'node:path';
import { type Repository, SnapshotContent } from '@holdfast/backup';
import { nameBytes } from '@holdfast/protocol';
import { lookInto, type RestoreRequest } from '../backup/backup-volume.ts';
import { goesInto, isDirectoryFor } from '../destination.ts';
import { type LiveVolumeOptions, withLiveVolume } from '../live-volume.ts';
import { hasContent, presentOf } from '../snapshot-hold.ts';
import { connectToCluster } from '../this-host.ts';
import type { RestoreTarget } from './restore-over.ts';

/** What is restored, and where to. */
export interface PlacedRestore {
  readonly request: RestoreRequest;
  readonly target: RestoreTarget;
}

/** For a path that leads to no directory: the request with the entry's name, and the directory that takes it. Others stay as they are. */
export async function placeSingleEntry(
  repository: Repository,
  { request, target, dataDirectory }: PlacedRestore & { readonly dataDirectory: string },
  signal: AbortSignal,
): Promise<PlacedRestore> {
  if (request.path === undefined) return { request, target };
  const { path } = await lookInto(repository, request, signal);
  const entry = await (await SnapshotContent.open(repository, request.snapshot, signal)).find(path);
  if (entry === undefined || entry.kind === 'directory') return { request, target };
  const { mustBeDirectory = false } = target;
  const into = { request: { ...request, entryName: entry.name }, target };
  if (target.where === 'host') {
    const to = resolve(target.directory);
    const name = nameBytes(basename(to));
    const isDirectory = await isDirectoryFor(entry.kind, to);
    if (goesInto(entry.name, { name, mustBeDirectory, isDirectory })) return into;
    return {
      request: { ...request, entryName: name },
      target: { ...target, directory: dirname(to) },
    };
  }
  const name = target.names.at(-1);
  if (name === undefined || mustBeDirectory) return into;
  const isDirectory = await hasDirectory(dataDirectory, target, { mounts: request.mounts, signal });
  if (goesInto(entry.name, { name, mustBeDirectory, isDirectory })) return into;
  const names = target.names.slice(0, -1);
  return { request: { ...request, entryName: name }, target: { ...target, names } };
}

async function hasDirectory(
  dataDirectory: string,
  { volume, names }: RestoreTarget & { where: 'volume' },
  options: LiveVolumeOptions,
): Promise<boolean> {
  const client = await connectToCluster(dataDirectory);
  try {
    const record = await client.volumes.get(volume);
    if (record === undefined) return false;
    // Attaching would give it a file system.
    if (
      record.policy.type === 'block' &&
      !(await hasContent(client.fileSystem(), presentOf(record)))
    )
      return false;
    return await withLiveVolume(client, record, options, (live) => live.isDirectory(names));
  } finally {
    await client.close();
  }
}
