/** The newest cluster map that this peer has heard of, from whichever side. */

import { dirname, join } from 'node:path';
import { DATA_NAMES } from '@holdfast/data-directory/names';
import { parseSealedJson, readIfPresent, sealedJson, writeDurably } from '@holdfast/durable';
import { noteLevel } from '@holdfast/durable/data-version';
import {
  type ClusterMap,
  isSerialRevoked,
  levelOf,
  type MapQuestion,
  type MapUpdate,
  MapUpdates,
  type PeerNumber,
  type PeerRecord,
} from '@holdfast/protocol';

/** Milliseconds until a write that failed is tried again: the next map may be months away. */
const RETRY_MS = 10_000;

/** Told of every newer map. */
export type MapListener = (map: ClusterMap) => void;

/**
 * Holds the map in memory and, behind, in map.json: that file is what a peer or a client on this
 * host starts from when it must find the others.
 */
export class MapCache {
  readonly #path: string;
  #map: ClusterMap | undefined;
  #revoked: ReadonlySet<string> = new Set();
  #writing: Promise<void> | undefined;
  #retry: NodeJS.Timeout | undefined;
  readonly #updates = new MapUpdates();
  readonly #listeners = new Set<MapListener>();
  readonly #onWriteError: (error: unknown) => void;

  private constructor(
    path: string,
    map: ClusterMap | undefined,
    onWriteError: (error: unknown) => void,
  ) {
    this.#path = path;
    this.#onWriteError = onWriteError;
    this.#take(map);
  }

  /** Starts from the file; see readMap. */
  static async open(
    dataDirectory: string,
    onWriteError: (error: unknown) => void,
  ): Promise<MapCache> {
    const path = join(dataDirectory, DATA_NAMES.map);
    return new MapCache(path, await readMap(dataDirectory), onWriteError);
  }

  get current(): ClusterMap | undefined {
    return this.#map;
  }

  peer(number: PeerNumber): PeerRecord | undefined {
    return this.#map?.peers.find((peer) => peer.number === number);
  }

  /** Whether a certificate was revoked, as far as this peer knows. */
  isRevoked(serial: string): boolean {
    return isSerialRevoked(this.#revoked, serial);
  }

  /** What to send to a host that asks for a newer map. */
  answer(question: MapQuestion): MapUpdate {
    return this.#updates.answer(question);
  }

  /** Takes the map if it is newer. */
  offer(map: ClusterMap): void {
    if (this.#map !== undefined && map.epoch <= this.#map.epoch) return;
    this.#take(map);
    this.#writing ??= this.#write();
    for (const listener of this.#listeners) listener(map);
  }

  #take(map: ClusterMap | undefined): void {
    this.#map = map;
    if (map !== undefined) this.#updates.note(map);
    this.#revoked = new Set(map?.revoked);
  }

  /** Listens for newer maps; the answer ends it. */
  onChange(listener: MapListener): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Writes until the file holds the newest map: while one write runs, newer ones gather. */
  async #write(): Promise<void> {
    clearTimeout(this.#retry);
    try {
      for (let written: ClusterMap | undefined; this.#map !== undefined && written !== this.#map;) {
        written = this.#map;
        await writeMap(this.#path, written);
      }
    } catch (error) {
      this.#retry = setTimeout(() => {
        this.#writing ??= this.#write();
      }, RETRY_MS).unref();
      this.#onWriteError(error);
    } finally {
      this.#writing = undefined;
    }
  }

  /** Resolves when the file is as new as the memory, or its write has failed. */
  async close(): Promise<void> {
    this.#listeners.clear();
    await this.#writing;
    clearTimeout(this.#retry);
  }
}

/** The map of a data directory; a damaged one counts as none, since peers have newer ones anyway. */
export async function readMap(dataDirectory: string): Promise<ClusterMap | undefined> {
  const text = await readIfPresent(join(dataDirectory, DATA_NAMES.map));
  if (text === undefined) return undefined;
  try {
    return parseSealedJson(text) as ClusterMap;
  } catch {
    return undefined;
  }
}

/** Writes a map as map.json of a data directory. */
export async function saveMap(dataDirectory: string, map: ClusterMap): Promise<void> {
  await writeMap(join(dataDirectory, DATA_NAMES.map), map);
}

async function writeMap(path: string, map: ClusterMap): Promise<void> {
  await noteLevel(dirname(path), levelOf(map));
  await writeDurably(path, sealedJson(map));
}
