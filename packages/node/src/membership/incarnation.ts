/** Knows which incarnation of the cluster this peer is in, and keeps the peers of earlier ones out. */

import { join } from 'node:path';
import { DATA_NAMES } from '@holdfast/data-directory/names';
import { parseSealedJson, readIfPresent, sealedJson, writeDurably } from '@holdfast/durable';
import {
  type ClusterIncarnation,
  HoldfastError,
  isLeftBehind,
  newerFormat,
  type PeerNumber,
  type ShardRecord,
} from '@holdfast/protocol';
import type { MapCache } from '@holdfast/shard/system/map-cache';
import type { PeerIdentity } from '@holdfast/wire';
import { readIdentity } from './identity.ts';
import { RECOVERY_NOTE, type RecoveryNote } from './recovery-note.ts';

/** The version of recovery.json. */
const NOTE_VERSION = 1;
/** Milliseconds after its last call for which an excluded peer counts as running. It calls every 2 s. */
const CALLING_MS = 6_000;

/**
 * The incarnation is in the cluster map. But a survivor has to refuse the lost hosts before a quorum
 * can commit a new map, so it first notes the incarnation in recovery.json.
 */
export class Incarnation {
  readonly #dataDirectory: string;
  readonly #map: Pick<MapCache, 'current' | 'isRevoked'>;
  #note: RecoveryNote | undefined;
  /** When each excluded peer has last called, by its name. */
  readonly #refusedAtMs = new Map<string, number>();

  private constructor(dataDirectory: string, map: MapCache, note: RecoveryNote | undefined) {
    this.#dataDirectory = dataDirectory;
    this.#map = map;
    this.#note = note;
  }

  /** Throws as {@link readRecoveryNote}. */
  static async open(dataDirectory: string, map: MapCache): Promise<Incarnation> {
    return new Incarnation(dataDirectory, map, await readRecoveryNote(dataDirectory));
  }

  get note(): RecoveryNote | undefined {
    return this.#note;
  }

  /** Undefined if the cluster was never recovered. */
  get current(): ClusterIncarnation | undefined {
    return this.isInMap ? this.#map.current?.recovery : this.#note?.cluster;
  }

  /** Whether this peer has the map of its incarnation. */
  get isInMap(): boolean {
    const noted = this.#note?.cluster.incarnation ?? 0;
    return (this.#map.current?.recovery?.incarnation ?? 0) >= noted;
  }

  /** The voters of the shards by the plan of a recovery, until the map has them. */
  get plannedShards(): readonly ShardRecord[] | undefined {
    return this.isInMap ? undefined : this.#note?.plan?.shards;
  }

  /** Whether a peer belongs to an earlier incarnation. */
  excludes(peer: PeerNumber): boolean {
    return isLeftBehind(this.current, peer);
  }

  /** Whether a certificate is revoked, or is that of an excluded peer. */
  readonly isRevoked = (serial: string, peer?: PeerNumber): boolean =>
    this.#map.isRevoked(serial) || (peer !== undefined && this.excludes(peer));

  /** Throws FORBIDDEN for an excluded peer. The error's detail has the incarnation as `cluster`, and its time as `at` once that is planned. */
  admit({ name, number }: PeerIdentity): void {
    const { current } = this;
    if (current === undefined || number === undefined || !this.excludes(number)) return;
    this.#refusedAtMs.set(name, performance.now());
    const { incarnation, survivors, firstPeer } = current;
    const at = (this.isInMap ? this.#map.current?.recovery : this.#note?.plan)?.at;
    throw new HoldfastError('FORBIDDEN', `the cluster was recovered without '${name}'`, {
      detail: { cluster: { incarnation, survivors, firstPeer }, ...(at && { at }) },
    });
  }

  /** The names of excluded peers that still run. */
  get stillCalling(): string[] {
    const sinceMs = performance.now() - CALLING_MS;
    return [...this.#refusedAtMs].flatMap(([name, atMs]) => (atMs > sinceMs ? name : [])).sort();
  }

  /** Throws CONFLICT from the start of a recovery until its volumes have been checked. */
  refuseWhileUnfinished(): void {
    if (!this.isInMap || this.#map.current?.recovery?.isFinished === false)
      throw new HoldfastError('CONFLICT', 'no chunk is deleted until the recovery is finished');
  }

  /** Replaces the note, durably. Calls must not overlap. */
  async store(note: RecoveryNote): Promise<void> {
    await writeRecoveryNote(this.#dataDirectory, note);
    this.#note = note;
  }
}

/** Undefined if this peer had no part in a recovery. Throws NEWER_FORMAT, CORRUPT. */
export async function readRecoveryNote(dataDirectory: string): Promise<RecoveryNote | undefined> {
  const path = join(dataDirectory, DATA_NAMES.recovery);
  const text = await readIfPresent(path);
  if (text === undefined) return undefined;
  try {
    const { version, ...note } = parseSealedJson(text) as { version?: unknown };
    if (typeof version !== 'number' || version <= NOTE_VERSION)
      return RECOVERY_NOTE.parse(version === NOTE_VERSION ? note : undefined);
  } catch (cause) {
    const message = `${path} is damaged; delete it and start Holdfast, then run 'holdfast cluster recover' if the cluster has no quorum`;
    throw new HoldfastError('CORRUPT', message, { cause });
  }
  throw newerFormat(path);
}

/** See {@link Incarnation.store}; this is for a peer that does not run yet. */
export async function writeRecoveryNote(dataDirectory: string, note: RecoveryNote): Promise<void> {
  const text = sealedJson({ version: NOTE_VERSION, ...note });
  await writeDurably(join(dataDirectory, DATA_NAMES.recovery), text);
}

/**
 * The refusal of a peer which has learned that the cluster was recovered without it; undefined for
 * any other. Throws as {@link readRecoveryNote}.
 */
export async function whyLeftBehind(dataDirectory: string): Promise<HoldfastError | undefined> {
  const note = await readRecoveryNote(dataDirectory);
  const self = note && (await readIdentity(dataDirectory))?.number;
  const isOut = self !== undefined && isLeftBehind(note?.cluster, self);
  return isOut ? leftBehindRefusal(dataDirectory) : undefined;
}

/** The FORBIDDEN that tells such a peer's operator how to join anew. */
export function leftBehindRefusal(dataDirectory: string): HoldfastError {
  return new HoldfastError(
    'FORBIDDEN',
    [
      "the cluster was recovered without this host ('holdfast cluster recover'), and refuses its peer",
      `it may have files that the cluster lacks: stop Holdfast here, and get them out with 'holdfast volume export NAME --offline ${dataDirectory}'`,
      `only then, to join again, empty ${dataDirectory}, delete /etc/holdfast/members, start Holdfast, and run 'holdfast join' with a token from 'holdfast token create' on another host`,
    ].join('; '),
  );
}
