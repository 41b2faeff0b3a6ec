/** Restores into a volume that is not empty, or into a place in one. */

import { randomInt } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ClusterClient } from '@holdfast/client';
import type { TreeSink } from '@holdfast/file-tree';
import {
  type FileSystem,
  HoldfastError,
  isIncompleteError,
  type NodeReference,
  nameBytes,
  RESTORES_AT,
  type VolumeRecord,
} from '@holdfast/protocol';
import { safetySnapshotName } from '@holdfast/schedule';
import { attributeWarning } from '../attribute-warning.ts';
import type { OnThisHost } from '../block/image-files.ts';
import { DEAD_WAIT_MS } from '../fill-volume.ts';
import { pathIn, withLiveVolume } from '../live-volume.ts';
import { presentName } from '../present-name.ts';
import { withQuotaAdvice } from '../quota-advice.ts';
import { presentOf, setLock } from '../snapshot-hold.ts';
import { whyStopped } from '../why-stopped.ts';

/** Milliseconds between two looks whether who fills the volume has ended. */
const PAUSE_MS = 1_000;

/** Where a restore goes. */
export type RestoreTarget = (
  | { readonly where: 'host'; readonly directory: string }
  /** `names`: of a directory of the volume; none: its root. */
  | { readonly where: 'volume'; readonly volume: string; readonly names: readonly string[] }
) & {
  /** It ends with a slash: a single file goes into it, and does not take its name. */
  readonly mustBeDirectory?: boolean;
};

/** VOLUME, VOLUME:/PATH, or a directory of this host, told by a / in it. BAD_REQUEST. */
export function parseRestoreTarget(text: string): RestoreTarget {
  if (text.startsWith(':/'))
    throw new HoldfastError('BAD_REQUEST', `'${text}' names no volume; give VOLUME:/PATH`);
  const mustBeDirectory = /(^|\/)\.{0,2}$/.test(text);
  const [, volume, path] = /^([^/:]+):(\/.*)$/s.exec(text) ?? [];
  if (volume !== undefined && path !== undefined) {
    const names = path.split('/').filter((name) => name !== '' && name !== '.');
    if (names.includes('..'))
      throw new HoldfastError('BAD_REQUEST', `a path in a volume has no '..': '${path}'`);
    const latin1 = names.map(nameBytes);
    return { where: 'volume', volume, names: latin1, mustBeDirectory };
  }
  const isDirectory = text.includes('/') || /^\.{1,2}$/.test(text);
  return isDirectory
    ? { where: 'host', directory: text, mustBeDirectory }
    : { where: 'volume', volume: text, names: [], mustBeDirectory };
}

/** What is asked for. */
export interface OverRequest extends OnThisHost {
  readonly volume: string;
  readonly names: readonly string[];
  /** Of the one file or link that is restored into the place. It is replaced in one step, so hosts may use the volume. */
  readonly entryName?: string | undefined;
  /** Whether it may have something in it. */
  readonly mayOverwrite: boolean;
  /** Also while hosts have it attached. */
  readonly force: boolean;
  /** Of a snapshot that keeps what the volume is now. Without it, one is taken. */
  readonly keptAs?: string | undefined;
  /** Awaited before anything is written to a place that exists. `kept`: the name of the snapshot to go back to. */
  readonly beforeChange?: ((volume: VolumeRecord, kept: string) => Promise<void>) | undefined;
}

/** A name for snapshots of what volumes are before a restore. */
export function keptNameNow(
  { cluster }: Pick<ClusterClient, 'cluster'>,
  isOfGroup = false,
): string {
  const timeNs = BigInt(Date.now()) * 1_000_000n + BigInt(randomInt(1_000_000));
  return safetySnapshotName('restore', { timeNs, level: cluster.level, isOfGroup });
}

/**
 * Runs a restore into a volume as it is. What it was before is kept as a snapshot, told as VOLUME@NAME
 * with the result. Until it ends nobody takes the volume for whole. NOT_FOUND; CONFLICT while hosts may use
 * the place and it is not forced, while somebody else fills it, or when something is there and may not be overwritten.
 */
export async function restoreOver<T>(
  client: ClusterClient,
  request: OverRequest,
  report: {
    readonly onWarning: (path: string, text: string) => void;
    readonly signal: AbortSignal;
  },
  write: (sink: TreeSink, isNewRoot: boolean) => Promise<T>,
): Promise<{ readonly result: T; readonly kept: string }> {
  const { volume, names, mounts } = request;
  const record = await client.volumes.get(volume);
  if (record === undefined) throw new HoldfastError('NOT_FOUND', `there is no volume '${volume}'`);
  const fileSystem = client.fileSystem();
  const root = presentOf(record);
  const signal = client.untilSessionEnds(record.number, report.signal);
  const onAttributeProblem = attributeWarning(report.onWarning);
  const keeping = async (restore: (into: typeof write) => Promise<T>) => {
    const { keptAs, beforeChange } = request;
    const taken = await begin(client, { volume: record, fileSystem, root, keptAs }, report.signal);
    const kept = record.mark?.kept ?? taken;
    const guarded = (sink: TreeSink): TreeSink => ({
      async root() {
        await beforeChange?.(record, kept);
        return sink.root();
      },
    });
    try {
      const result = await restore((sink, isNew) => write(isNew ? sink : guarded(sink), isNew));
      return { result, kept: `${await presentName(client, record)}@${kept}` };
    } catch (error) {
      const name = await presentName(client, record);
      throw withKept(withQuotaAdvice(whyStopped(error, signal), name), `${name}@${kept}`);
    } finally {
      await setLock(fileSystem, root, { start: RESTORES_AT, type: 'unlock' }).catch(() => {});
    }
  };
  return withLiveVolume(
    client,
    record,
    { mounts, signal: report.signal, onAttributeProblem },
    async (live) => {
      refuseLoss(request, record, await live.namesIn(names, namesAtRisk(request)));
      return keeping((into) => live.inPlace(names, into));
    },
  );
}

/**
 * Keeps what the volume is as a snapshot, whose name it answers, and shows that a restore is under way: two at
 * once would each keep what the other has half done. One who died is waited for. CONFLICT.
 */
async function begin(
  client: ClusterClient,
  {
    volume,
    fileSystem,
    root,
    keptAs,
  }: {
    readonly volume: VolumeRecord;
    readonly fileSystem: FileSystem;
    readonly root: NodeReference;
    readonly keptAs: string | undefined;
  },
  signal: AbortSignal,
): Promise<string> {
  const untilMs = performance.now() + DEAD_WAIT_MS;
  for (;;) {
    try {
      // A marked volume gets no other snapshots, but somebody may have written to it since.
      const how = volume.mark === undefined ? {} : { byFiller: true };
      const name = keptAs ?? (await client.snapshots.create(volume, keptNameNow(client), how)).name;
      if (await isTaken(fileSystem, root)) return name;
      if (keptAs === undefined) await client.snapshots.remove(volume, name);
      throw new HoldfastError(
        'CONFLICT',
        `something is being restored into volume '${volume.name}'; try again when that has ended`,
        { detail: { incomplete: true } },
      );
    } catch (error) {
      if (!isIncompleteError(error) || performance.now() > untilMs) throw error;
    }
    await sleep(PAUSE_MS, undefined, { signal });
  }
}

async function isTaken(fileSystem: FileSystem, root: NodeReference): Promise<boolean> {
  try {
    await setLock(fileSystem, root, { start: RESTORES_AT, type: 'write' });
    return true;
  } catch (error) {
    if (error instanceof HoldfastError && error.code === 'EAGAIN') return false;
    throw error;
  }
}

/** Some of it may be done: says how to undo it. */
function withKept(error: unknown, kept: string): unknown {
  if (!(error instanceof HoldfastError)) return error;
  const message = `${error.message}; what was there before is kept as ${kept}`;
  return new HoldfastError(error.code, message, {
    cause: error,
    detail: { ...error.detail, kept, isHalfDone: true },
  });
}

/** The names that would be in the way in the place. Undefined: any. */
function namesAtRisk({ entryName, mayOverwrite }: OverRequest): readonly string[] | undefined {
  if (mayOverwrite) return [];
  return entryName === undefined ? undefined : [entryName];
}

/** CONFLICT unless the restore may go to a place with these names. A place that is not there yet is in nobody's use. */
function refuseLoss(
  { volume, names, entryName, mayOverwrite, force }: OverRequest,
  { attachedTo }: VolumeRecord,
  there: readonly string[] | undefined,
): void {
  if (there === undefined) return;
  if (entryName !== undefined) {
    if (!mayOverwrite && there.includes(entryName))
      throw nameTaken(pathIn(volume, [...names, entryName]));
    return;
  }
  if (attachedTo.length > 0 && !force)
    throw new HoldfastError(
      'CONFLICT',
      `volume '${volume}' is in use on ${attachedTo.join(', ')}; stop what uses it first, restore one file (--path) or into a new directory, or force it (--force)`,
      { detail: { attachedTo } },
    );
  if (!mayOverwrite && there.length > 0)
    throw new HoldfastError(
      'CONFLICT',
      `${pathIn(volume, names)} is not empty; say with --overwrite what happens to its files (always, if-changed, if-newer, never)`,
    );
}

/** The refusal of a single entry whose name is taken. */
export function nameTaken(shown: string): HoldfastError {
  return new HoldfastError(
    'CONFLICT',
    `${shown} exists already; replace it with --overwrite, give another name, or end a directory with a slash to restore into it`,
  );
}
