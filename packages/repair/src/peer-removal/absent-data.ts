/**
 * Finds data that volumes refer to but no running peer has. The map cannot show this, because a
 * replica may have missed writes.
 */
import type { KeptAnswer } from '@holdfast/chunk-store';
import {
  bytesText,
  type ChunkId,
  type ClusterMap,
  type CopyOrPart,
  codeOf,
  countText,
  HoldfastError,
  isReadable,
  LIMITS,
  type PeerNumber,
  type PeerRecord,
  partitionOf,
  ROOT_VOLUME,
  type ShardId,
  type View,
  type ViewAnswers,
  type VolumeNumber,
  type VolumeRecord,
  volumesWithTrash,
} from '@holdfast/protocol';
import type { QueryVersion } from '../fsck/paths.ts';
import { isNamed } from '../holdings.ts';
import { REPAIR_LIMITS } from '../limits.ts';
import type { PeerCall } from '../peers.ts';
import { type AbsentReach, reachOf } from './absent-reach.ts';

/** How much of a volume and its snapshots is absent. Chunks count whole. */
export interface AbsentData extends Pick<VolumeRecord, 'name' | 'state'>, AbsentReach {
  readonly bytes: number;
}

/** What {@link absentDataFinder} works with. */
export interface AbsentDataParts {
  readonly map: () => ClusterMap | undefined;
  readonly registry: {
    view(view: { view: 'volumes' | 'trash' }): Promise<{ volumes: readonly VolumeRecord[] }>;
  };
  /** Queries a volume at its shard's leader. */
  readonly queryShard: <V extends View>(
    shard: ShardId,
    volume: VolumeNumber,
    view: V,
  ) => Promise<ViewAnswers[V['view']]>;
  readonly call: PeerCall;
}

/**
 * Returns the volumes with data that no running peer has, most data first. With `leaving`, it
 * counts the data that no other peer has, unless the leaving peer says that all its disks lack it too. It
 * pages through all chunk records, and reads no data. Throws an outage if a shard or a needed peer
 * does not reply, and the signal's reason.
 */
export type FindAbsentData = (
  signal: AbortSignal,
  leaving?: PeerNumber,
) => Promise<readonly AbsentData[]>;

interface Search extends AbsentDataParts {
  readonly signal: AbortSignal;
  readonly leaving: PeerNumber | undefined;
  /** Peers that did not reply. They are not asked again, or each page would wait for them. */
  readonly silent: Set<PeerNumber>;
}

/** Volumes that a message names. */
const VOLUMES_SHOWN = 8;

/** For people: "3 MiB of volume 'a', 1 MiB of volume 'b' in the trash". */
export function absentText(absent: readonly AbsentData[]): string {
  const shown = absent.slice(0, VOLUMES_SHOWN).map((one) => {
    const volume = `${one.isOnlyInSnapshots ? 'snapshots of ' : ''}volume '${one.name}'`;
    const clones = (one.clones ?? []).map((name) => ` and of its clone '${name}'`).join('');
    return `${bytesText(one.bytes)} of ${volume}${one.state === 'trashed' ? ' in the trash' : ''}${clones}`;
  });
  const more = absent.length - shown.length;
  return shown.join(', ') + (more > 0 ? `, and parts of ${countText(more, 'more volume')}` : '');
}

/** See {@link FindAbsentData}. */
export function absentDataFinder(parts: AbsentDataParts): FindAbsentData {
  return async (signal, leaving) => {
    const search: Search = { ...parts, signal, leaving, silent: new Set() };
    const volumes = await volumesWithTrash((view) => parts.registry.view({ view }));
    const absent: AbsentData[] = [];
    const queryOf =
      ({ shard, number }: VolumeRecord): QueryVersion =>
      (view) => {
        signal.throwIfAborted();
        return parts.queryShard(shard, number, view);
      };
    for (const volume of volumes) {
      const { bytes, chunks } = await absentIn(search, volume);
      if (bytes === 0) continue;
      const reach =
        leaving === undefined && (await reachOf(volume, chunks, { all: volumes, queryOf }));
      absent.push({ name: volume.name, state: volume.state, bytes, ...reach });
    }
    signal.throwIfAborted();
    return absent.sort((a, b) => b.bytes - a.bytes);
  };
}

async function absentIn(
  search: Search,
  volume: VolumeRecord,
): Promise<{ bytes: number; chunks: ReadonlySet<ChunkId> }> {
  const count = LIMITS.knownChunksMax;
  const found = { bytes: 0, chunks: new Set<ChunkId>() };
  for (let after: ChunkId | '' | undefined = ''; after !== undefined;) {
    search.signal.throwIfAborted();
    let page: ViewAnswers['chunks'];
    try {
      page = await search.queryShard(volume.shard, volume.number, {
        view: 'chunks',
        after,
        count,
      });
    } catch (error) {
      // Deleted meanwhile, or not made yet.
      if (codeOf(error) === 'ENOENT') return { bytes: 0, chunks: new Set() };
      throw error;
    }
    // A volume that was rolled back has longer pages.
    for (let at = 0; at < page.chunks.length; at += count) {
      const some = page.chunks.slice(at, at + count);
      const absent = await absentAmong(
        search,
        volume,
        some.map(({ chunk }) => chunk),
      );
      for (const { chunk, length } of some.filter((one) => absent.has(one.chunk))) {
        found.bytes += length;
        found.chunks.add(chunk);
      }
    }
    after = page.next;
  }
  return found;
}

async function absentAmong(
  search: Search,
  { shard }: VolumeRecord,
  listed: readonly ChunkId[],
): Promise<ReadonlySet<ChunkId>> {
  const map = search.map();
  if (map === undefined)
    throw new HoldfastError('NO_QUORUM', 'this peer has no map of the cluster yet');
  const running = map.peers.filter(
    ({ state, isWitness }) => (state === 'up' || state === 'draining') && isWitness !== true,
  );
  const others = running.filter(({ number }) => number !== search.leaving);
  const leaving = running.find(({ number }) => number === search.leaving);
  /** The chunks that cannot be read from what was found so far, with that. */
  const left = new Map(listed.map((chunk) => [chunk, new Map<PeerNumber, CopyOrPart>()]));
  const askOthers = (isAsked: (peer: PeerNumber, chunk: ChunkId) => boolean): Promise<unknown> =>
    Promise.all(
      others.map(async (peer) => {
        const asked = [...left.keys()].filter((chunk) => isAsked(peer.number, chunk));
        for (const [chunk, held] of heldBy(await keptBy(search, peer, asked))) {
          const found = left.get(chunk)?.set(peer.number, held);
          if (found !== undefined && isReadable([...found.values()])) left.delete(chunk);
        }
      }),
    );
  await askOthers((peer, chunk) => isNamed(map, partitionOf(chunk), peer));
  // The rest may wait elsewhere to be handed over, or have moved between two answers.
  await askOthers(() => true);
  const kept = leaving && (await keptBy(search, leaving, [...left.keys()]));
  const chunks = [...(kept === undefined || kept.hasDiskOut ? left : heldBy(kept)).keys()];
  if (chunks.length === 0) return new Set();
  // Ask the shard last: it frees a chunk before any peer deletes it.
  const { inUse } = await search.queryShard(shard, ROOT_VOLUME, { view: 'known-chunks', chunks });
  const silent = others.find(({ number }) => search.silent.has(number));
  if (inUse.length > 0 && silent !== undefined)
    throw new HoldfastError('UNREACHABLE', `peer '${silent.name}' does not say what it has`);
  return new Set(inUse);
}

function heldBy(kept: KeptAnswer | undefined): Map<ChunkId, CopyOrPart> {
  return new Map([
    ...(kept?.chunks ?? []).map((chunk): [ChunkId, CopyOrPart] => [chunk, {}]),
    ...(kept?.parts ?? []).map(([chunk, part]): [ChunkId, CopyOrPart] => [chunk, { part }]),
  ]);
}

/** Those of the chunks that a peer has; undefined when it does not say. */
async function keptBy(
  { call, signal, silent }: Search,
  { number }: PeerRecord,
  chunks: readonly ChunkId[],
): Promise<KeptAnswer | undefined> {
  if (chunks.length === 0) return { chunks };
  if (silent.has(number)) return undefined;
  const options = { signal, deadlineMs: REPAIR_LIMITS.answerMsMax };
  try {
    return (await call<KeptAnswer>(number, 'chunk.kept', { chunks }, options)).header;
  } catch {
    silent.add(number);
    return undefined;
  }
}
