/** Copies files and directories out of snapshots, into directories of this host or into volumes. */

import { basename, dirname, resolve } from 'node:path';
import type { ClusterClient } from '@holdfast/client';
import {
  type AttributeProblem,
  type CopyCounts,
  type CopyPlace,
  copyEntry,
  DirectoryCopyPlace,
  isSafeName,
  ownMounts,
} from '@holdfast/file-tree';
import {
  codeOf,
  type FileKind,
  HoldfastError,
  nameBytes,
  parseWholeSnapshotName,
} from '@holdfast/protocol';
import { attributeWarning } from './attribute-warning.ts';
import type { WorkReport } from './backup/backup-volume.ts';
import type { OnThisHost } from './block/image-files.ts';
import { openSnapshotFiles } from './block/snapshot-source.ts';
import { type Destination, goesInto, isDirectoryFor } from './destination.ts';
import { type LiveVolume, withLiveVolume } from './live-volume.ts';
import { CLUSTER_ADDRESS, isHarmedByRemoving, locationOf } from './locations.ts';
import { withQuotaAdvice } from './quota-advice.ts';
import { withSnapshot } from './snapshot-hold.ts';
import { narrowedTo, storedNames } from './snapshot-paths.ts';
import { whyStopped } from './why-stopped.ts';

/** What is copied: a whole snapshot, or what a path in one leads to. */
export interface SnapshotPath {
  readonly volume: string;
  readonly snapshot: string;
  /** From the snapshot's root, without empty names and dots; none for all. */
  readonly names: readonly string[];
}

/** Where a copy goes to. */
export type CopyDestination =
  | { readonly where: 'host'; readonly path: string; readonly mustBeDirectory: boolean }
  | {
      readonly where: 'volume';
      readonly volume: string;
      readonly names: readonly string[];
      readonly mustBeDirectory: boolean;
    };

function namesOf(path: string): string[] {
  const names = path.split('/').filter((name) => name !== '' && name !== '.');
  if (!names.every(isSafeName))
    throw new HoldfastError('BAD_REQUEST', `a path in a volume has no '..': '${path}'`);
  return names;
}

/** VOLUME@SNAPSHOT[/PATH]. BAD_REQUEST. */
export function parseCopySource(text: string): SnapshotPath {
  const slash = text.indexOf('/');
  const whole = slash < 0 ? text : text.slice(0, slash);
  const { volume, name: snapshot } = parseWholeSnapshotName(whole);
  return { volume, snapshot, names: namesOf(text.slice(whole.length)) };
}

/** VOLUME:/PATH, or a path of this host: whatever has no colon before its first slash. BAD_REQUEST. */
export function parseCopyDestination(text: string): CopyDestination {
  if (text === '') throw new HoldfastError('BAD_REQUEST', 'name a place to copy to');
  const mustBeDirectory = text.endsWith('/');
  const [, volume, path] = /^([^/:]*):(.*)$/s.exec(text) ?? [];
  if (volume === undefined || path === undefined)
    return { where: 'host', path: resolve(text), mustBeDirectory };
  if (volume === '' || !path.startsWith('/'))
    throw new HoldfastError(
      'BAD_REQUEST',
      `write VOLUME:/PATH for a place in a volume, or ./${text} for a file of this host, not '${text}'`,
    );
  return { where: 'volume', volume, names: namesOf(path), mustBeDirectory };
}

/** What a path leads to is not there: in words of who asked. */
export function missingIn(error: unknown, { volume, snapshot, names }: SnapshotPath): unknown {
  if (!(error instanceof HoldfastError) || error.code !== 'NOT_FOUND') return error;
  return new HoldfastError('NOT_FOUND', `${volume}@${snapshot} has no '${names.join('/')}'`, {
    cause: error,
  });
}

/** What is copied, and what may happen. */
export interface SnapshotCopyRequest extends OnThisHost {
  readonly from: SnapshotPath;
  readonly to: CopyDestination;
  /** Whether what has the name is replaced. */
  readonly overwrite: boolean;
  /** Of this host: it is never replaced. */
  readonly dataDirectory?: string;
}

/** The counts that `snapshot cp` shows. `bytes` leaves out holes. */
export interface SnapshotCopyCounts extends Pick<CopyCounts, 'files' | 'directories' | 'others'> {
  readonly bytes: number;
}

function shownCounts({ files, directories, others, bytesWritten }: CopyCounts): SnapshotCopyCounts {
  return { files, directories, others, bytes: bytesWritten };
}

/** What was copied. */
export interface CopyResult {
  /** Where it is now: a path of this host, or VOLUME:/PATH. */
  readonly to: string;
  readonly counts: SnapshotCopyCounts;
}

/** A place that was made, and what the copy will be called by users. */
interface Prepared {
  readonly place: CopyPlace;
  /** Absent for a directory of the host. */
  readonly live?: LiveVolume;
  readonly to: string;
}

interface PlaceOptions {
  /** Of what is copied. */
  readonly name: string;
  readonly kind: FileKind;
  readonly isDirectory: boolean;
  /** The destination is the path that it had in its volume. */
  readonly isOwnPlace: boolean;
  readonly overwrite: boolean;
  /** The stored form of a name. */
  readonly bytesOf: (name: string) => string;
  readonly onAttributeProblem: AttributeProblem;
  readonly signal: AbortSignal;
}

function noDirectory(shown: string): HoldfastError {
  return new HoldfastError('NOT_FOUND', `there is no directory ${shown}`, {
    detail: { noDirectory: true },
  });
}

/** As {@link goesInto}. BAD_REQUEST where a whole directory would be replaced that may only be meant to take the copy. */
function isInto(
  { name, isDirectory, isOwnPlace }: PlaceOptions,
  destination: Destination,
): boolean {
  if (goesInto(name, destination)) return true;
  if (!destination.isDirectory || (isDirectory && isOwnPlace)) return false;
  throw new HoldfastError(
    'BAD_REQUEST',
    `the destination is a directory '${name}' itself; end it with a slash to copy into it${isDirectory ? ', or name the directory above it, with --overwrite, to replace it' : ''}`,
  );
}

async function prepareOnHost(
  { path, mustBeDirectory }: CopyDestination & { where: 'host' },
  options: PlaceOptions,
  dataDirectory: string | undefined,
): Promise<Prepared> {
  const { name, kind, isDirectory, overwrite, onAttributeProblem } = options;
  const isThere = await isDirectoryFor(kind, mustBeDirectory ? `${path}/` : path);
  if (!isThere && mustBeDirectory) throw noDirectory(path);
  const [directory, called] = isInto(options, {
    name: basename(path),
    mustBeDirectory,
    isDirectory: isThere,
  })
    ? [path, name]
    : [dirname(path), basename(path)];
  const to = resolve(directory, called);
  if ((await locationOf(directory, await ownMounts()))?.address === CLUSTER_ADDRESS)
    throw new HoldfastError(
      'BAD_REQUEST',
      `${directory} holds only volumes; copy into one of them, or make one of a snapshot with 'holdfast volume create NAME --from VOLUME@SNAPSHOT'`,
    );
  if (overwrite && dataDirectory !== undefined && (await isHarmedByRemoving(dataDirectory, to)))
    throw new HoldfastError(
      'CONFLICT',
      `--overwrite would remove files of Holdfast's data directory ${dataDirectory}; copy to another place`,
    );
  const target = { name: options.bytesOf(called), overwrite, isDirectory };
  const place = await DirectoryCopyPlace.begin(directory, { target, onAttributeProblem });
  return { place, to };
}

async function prepareInVolume(
  live: LiveVolume,
  { volume, names, mustBeDirectory }: CopyDestination & { where: 'volume' },
  options: PlaceOptions,
): Promise<Prepared> {
  const { isDirectory, overwrite, bytesOf } = options;
  const shown = (to: readonly string[]): string => `${volume}:/${to.join('/')}`;
  const isThere = (to: readonly string[]): Promise<boolean> => live.isDirectory(to.map(bytesOf));
  const destination = { mustBeDirectory, isDirectory: await isThere(names) };
  const { into, called } = placeIn(names, options, destination);
  if (!(await isThere(into))) throw noDirectory(shown(into));
  const target = { name: bytesOf(called), overwrite, isDirectory };
  const place = await live.stage(into.map(bytesOf), target);
  return { place, live, to: shown([...into, called]) };
}

/** The directory of a volume that takes the copy, and its name there. */
function placeIn(
  names: readonly string[],
  options: PlaceOptions,
  destination: Omit<Destination, 'name'>,
): { readonly into: readonly string[]; readonly called: string } {
  const name = names.at(-1);
  return name === undefined || isInto(options, { ...destination, name })
    ? { into: names, called: options.name }
    : { into: names.slice(0, -1), called: name };
}

function isOwnPlace({ from, to }: SnapshotCopyRequest): boolean {
  return (
    to.where === 'volume' &&
    to.volume === from.volume &&
    to.names.join('/') === from.names.join('/')
  );
}

/** Runs a copy with its place. */
async function withPlace<T>(
  client: ClusterClient,
  request: SnapshotCopyRequest,
  options: PlaceOptions,
  copy: (prepared: Prepared) => Promise<T>,
): Promise<T> {
  const { to, dataDirectory } = request;
  if (to.where === 'host') return copy(await prepareOnHost(to, options, dataDirectory));
  const volume = await client.volumes.get(to.volume);
  if (volume === undefined) throw new HoldfastError('ENOENT', `no volume '${to.volume}'`);
  return withLiveVolume(client, volume, { ...options, mounts: request.mounts }, (live) =>
    prepareInVolume(live, to, options)
      .then(copy)
      .catch((cause: unknown) => {
        if (volume.policy.type !== 'block') throw withQuotaAdvice(cause, to.volume);
        if (codeOf(cause) !== 'ENOSPC') throw cause;
        const message = `volume '${to.volume}' is full; remove files from it, or enlarge it ('holdfast volume set ${to.volume} size=…'), and try again`;
        throw new HoldfastError('ENOSPC', message, { cause });
      }),
  );
}

/** For a copy back into its own directory: the same request for that directory. */
function oneLevelUp(request: SnapshotCopyRequest): SnapshotCopyRequest | undefined {
  const { from, to } = request;
  const names = from.names.slice(0, -1);
  if (to.where !== 'volume' || to.volume !== from.volume || names.length === 0) return undefined;
  if (to.names.join('/') !== names.join('/') || !to.mustBeDirectory) return undefined;
  const above = { ...to, names: names.slice(0, -1) };
  return { ...request, from: { ...from, names }, to: above, overwrite: false };
}

/**
 * Copies out of a snapshot, all or nothing: the copy has its name when it is complete. Into a
 * directory that exists it goes under its own name, unless that is its former self. If it goes back into its own directory
 * and that is gone, the directory comes back too, with nothing else in it. NOT_FOUND, EEXIST, EISDIR, ENOTDIR, CONFLICT.
 */
export async function copyFromSnapshot(
  client: ClusterClient,
  wanted: SnapshotCopyRequest,
  report: WorkReport<SnapshotCopyCounts>,
): Promise<CopyResult> {
  const { names } = wanted.from;
  for (let request = wanted; ;) {
    try {
      const { to, counts } = await copyPath(client, request, names, report);
      return { to: [to, ...names.slice(request.from.names.length)].join('/'), counts };
    } catch (error) {
      const isGone = error instanceof HoldfastError && error.detail['noDirectory'] === true;
      const above = isGone ? oneLevelUp(request) : undefined;
      if (above === undefined) throw error;
      request = above;
    }
  }
}

/** Copies `wanted.from`, which is the path `only` or a directory above it, and of that nothing but the way to `only`. */
async function copyPath(
  client: ClusterClient,
  wanted: SnapshotCopyRequest,
  only: readonly string[],
  { onExpected, onProgress, onWarning, signal }: WorkReport<SnapshotCopyCounts>,
): Promise<CopyResult> {
  const { from, overwrite } = wanted;
  const volume = await client.volumes.get(from.volume);
  if (volume === undefined)
    throw new HoldfastError('NOT_FOUND', `there is no volume '${from.volume}'`);
  let leftBeside: string | undefined;
  try {
    return await withSnapshot(client, { volume, name: from.snapshot }, async (held) => {
      await using files = await openSnapshotFiles(client, { volume, root: held.root, signal });
      const missing = (error: unknown): never => {
        throw missingIn(error, from);
      };
      const stored = await storedNames(files.source, only).catch(missing);
      const source = narrowedTo(files.source, stored.join('/'));
      const path = stored.slice(0, from.names.length).join('/');
      const entry = await files.source.find(path).catch(missing);
      const { usedBytes: bytes, usedInodes } = held.snapshot;
      if (path === '') onExpected({ bytes, files: (await files.usedInodes?.()) ?? usedInodes });
      const options = {
        name: from.names.at(-1) ?? `${from.volume}@${from.snapshot}`,
        kind: entry.kind,
        isDirectory: entry.kind === 'directory',
        isOwnPlace: isOwnPlace(wanted),
        overwrite,
        signal,
        bytesOf: (name: string) => stored[only.lastIndexOf(name)] ?? nameBytes(name),
        onAttributeProblem: attributeWarning(onWarning),
      };
      return await withPlace(client, wanted, options, async (prepared) => {
        const { place, live, to: shown } = prepared;
        try {
          const request = { source, path, entry, name: place.name, signal };
          const copy = async (): Promise<CopyCounts> => {
            const copied = await copyEntry(place.sink, {
              ...request,
              onProgress: (counts) => onProgress(shownCounts(counts)),
            });
            signal.throwIfAborted();
            await place.publish();
            return copied;
          };
          return { to: shown, counts: shownCounts(await (live?.inBulk(copy) ?? copy())) };
        } catch (error) {
          await place.discard().catch(() => {
            leftBeside = shown;
          });
          throw whyStopped(error, live?.signal ?? signal);
        }
      });
    });
  } catch (error) {
    if (leftBeside !== undefined && signal.aborted)
      throw new HoldfastError(
        'EINTR',
        `stopped; what was copied could not be removed, and is hidden beside ${leftBeside}: the next copy into that directory removes it`,
      );
    throw whyStopped(error, signal);
  }
}
