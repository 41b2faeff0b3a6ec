/** Writes into the files of a volume that exists and may be in use, in the same way for both types. */
import { readdir } from 'node:fs/promises';
import type { ClusterClient } from '@holdfast/client';
import {
  type AttributeProblem,
  type CopyPlace,
  type CopyTarget,
  DirectoryCopyPlace,
  DirectorySink,
  type SinkDirectory,
  type SinkEntry,
  type TreeSink,
  VolumeCopyPlace,
  VolumeSink,
  withDirectory,
} from '@holdfast/file-tree';
import {
  codeOf,
  HoldfastError,
  type NodeReference,
  nameText,
  type VolumeRecord,
} from '@holdfast/protocol';
import { isDirectory, makePlace, type OnThisHost, withBlockFolder } from './block/image-files.ts';
import { presentOf } from './snapshot-hold.ts';
import { whyStopped } from './why-stopped.ts';

/** The names of a directory from the volume's root, in latin1. No link on the way is followed. */
type Names = readonly string[];

/** The files of a volume, for the time of {@link withLiveVolume}. */
export interface LiveVolume {
  /** The caller's signal. For a file volume it also aborts when the session ends, and with it the locks. */
  readonly signal: AbortSignal;
  /** Changes nothing: for a DrySink. */
  readonly whole: TreeSink;
  isDirectory(names: Names): Promise<boolean>;
  /** The names in a directory, or those of `among` that are there. Undefined without such a directory. May throw ENOTDIR. */
  namesIn(names: Names, among?: Names): Promise<readonly string[] | undefined>;
  /** Runs `write` on a directory, which is made if it is missing. Programs see each step. */
  inPlace<T>(names: Names, write: (sink: TreeSink, isNew: boolean) => Promise<T>): Promise<T>;
  /** A hidden place in a directory, for a copy that appears whole or not at all. Fill and publish it {@link inBulk}. */
  stage(names: Names, target: CopyTarget): Promise<CopyPlace>;
  /** See ClusterClient.inBulk. It ends at a rollback, which may bring back a copy that was half done. */
  inBulk<T>(work: () => Promise<T>): Promise<T>;
}

/** What {@link withLiveVolume} works with. */
export interface LiveVolumeOptions extends OnThisHost {
  readonly signal: AbortSignal;
  readonly onAttributeProblem?: AttributeProblem;
}

/**
 * Runs work with the files of a volume. A file volume is reached through the client. A block volume is attached to this host
 * meanwhile, and throws as `withBlockFolder`.
 */
export function withLiveVolume<T>(
  client: ClusterClient,
  volume: VolumeRecord,
  options: LiveVolumeOptions,
  work: (live: LiveVolume) => Promise<T>,
): Promise<T> {
  if (volume.policy.type !== 'block') return work(ofFileVolume(client, volume, options));
  return withBlockFolder(client, volume, options, (folder) =>
    work(ofFolder(folder, volume.name, options)),
  );
}

function ofFileVolume(
  client: ClusterClient,
  volume: VolumeRecord,
  options: LiveVolumeOptions,
): LiveVolume {
  const [fileSystem, root] = [client.fileSystem(), presentOf(volume)];
  const signal = client.untilSessionEnds(volume.number, options.signal);
  const how = { signal, onAttributeProblem: options.onAttributeProblem ?? (() => {}) };
  const whole = new VolumeSink(fileSystem, root, how);
  const inBulk: LiveVolume['inBulk'] = (work) => client.inBulk(volume.number, work);
  const nodeAt = async (names: Names): Promise<NodeReference | undefined> => {
    let node = root;
    for (const name of names) {
      const found = await fileSystem
        .lookup(node, name, { uid: 0, gid: 0, pid: 0, requestId: 0 })
        .catch((error: unknown) => {
          if (codeOf(error) !== 'ENOENT') throw error;
        });
      if (found?.attributes.kind !== 'directory') return undefined;
      node = found.node;
    }
    return node;
  };
  return {
    signal,
    whole,
    inBulk,
    isDirectory: async (names) => (await nodeAt(names)) !== undefined,
    async namesIn(names, among) {
      const at = await entered(whole, names);
      if (at === undefined || among === undefined) return at?.names();
      const found = await Promise.all(among.map((name) => at.look(name)));
      return among.filter((_, index) => found[index] !== undefined);
    },
    async inPlace(names, write) {
      const isNew = (await nodeAt(names)) === undefined;
      const sink = new VolumeSink(fileSystem, root, { ...how, linksFrom: names });
      return inBulk(() => write(new PlaceInVolume(sink, names), isNew));
    },
    async stage(names, target) {
      const directory = await nodeAt(names);
      if (directory === undefined)
        throw new HoldfastError('NOT_FOUND', `there is no directory ${pathIn(volume.name, names)}`);
      const staging = { ...how, target, sessions: client };
      return VolumeCopyPlace.begin(fileSystem, directory, staging).catch((error: unknown) => {
        throw whyStopped(error, signal);
      });
    },
  };
}

async function entered(sink: TreeSink, names: Names): Promise<SinkDirectory | undefined> {
  let at: SinkDirectory | undefined = await sink.root();
  for (const name of names) at = await at?.enter(name);
  return at;
}

function ofFolder(folder: string, volume: string, options: LiveVolumeOptions): LiveVolume {
  const { signal, onAttributeProblem = () => {} } = options;
  const within = <T>(names: Names, work: (path: string) => Promise<T>): Promise<T> =>
    withDirectory(folder, names.join('/'), work);
  return {
    signal,
    whole: new DirectorySink(folder),
    inBulk: (work) => work(),
    isDirectory: (names) => isDirectory(folder, names.join('/')),
    async namesIn(names, among) {
      if (!(await this.isDirectory(names))) return undefined;
      const all = await within(names, (path) => readdir(path, 'latin1'));
      return all.filter((name) => among?.includes(name) ?? true);
    },
    async inPlace(names, write) {
      const isNew = await makePlace(folder, names);
      return within(names, (path) =>
        write(new DirectorySink(path, onAttributeProblem, { syncsFiles: true }), isNew),
      );
    },
    stage: (names, target) =>
      within(names, (path) =>
        DirectoryCopyPlace.begin(path, {
          target,
          onAttributeProblem,
          shownAs: pathIn(volume, names),
        }),
      ),
  };
}

/** VOLUME:/PATH, for messages. */
export function pathIn(volume: string, names: Names): string {
  return `${volume}:/${nameText(names.join('/'))}`;
}

/** A directory that is made on the way: what it is in the backup comes at the end, if it is in there. */
function onTheWay(name: string, mode: number): SinkEntry {
  const now = BigInt(Date.now()) * 1_000_000n;
  const times = { mtimeNs: now, atimeNs: now };
  const owner = { mode, uid: 0, gid: 0 };
  const none = { size: 0, rdev: 0n, target: '', xattrs: [] };
  return { name, kind: 'directory', ...owner, ...times, ...none };
}

/** A {@link TreeSink} over a place in a volume; directories that lead there are made. */
export class PlaceInVolume implements TreeSink {
  readonly #volume: TreeSink;
  readonly #names: readonly string[];

  constructor(volume: TreeSink, names: readonly string[]) {
    this.#volume = volume;
    this.#names = names;
  }

  async root(): Promise<SinkDirectory> {
    let at = await this.#volume.root();
    for (const [index, name] of this.#names.entries()) {
      // The place itself is private until it gets the mode that the backup has.
      const entry = onTheWay(name, index === this.#names.length - 1 ? 0o700 : 0o755);
      const found = await at.enter(name);
      const next = found ?? (await at.directory(entry));
      if (found === undefined) await next.finish(entry);
      at = next;
    }
    return at;
  }
}
