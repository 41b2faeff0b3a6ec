/**
 * Removing what no snapshot refers to. Alone in the repository by an exclusive lock, and in an order
 * in which a crash at any point leaves a repository that check finds whole:
 *
 * 1. blobs that stay are copied out of packs that are mostly waste, into new packs with new indexes
 * 2. new indexes of all that stays are written, 3. the old indexes are removed
 * 4. packs that no index lists any more are removed
 */
import { VERSIONS_ADVICE } from '@holdfast/object-store';
import { codeOf, HoldfastError } from '@holdfast/protocol';
import { mapInParallel } from '@holdfast/runtime';
import type { StorageId } from '../format/ids.ts';
import { type IndexedPack, indexDocument } from '../format/index-file.ts';
import { type PackedBlob, packBytes } from '../format/pack.ts';
import { BACKUP_LIMITS } from '../limits.ts';
import { BlobIndex, type BlobPlace } from './blob-index.ts';
import { BlobReader } from './blob-reader.ts';
import { removePacks } from './doomed-packs.ts';
import { listPacks, loadIndex, lostPacks, unlistedPacks } from './load-index.ts';
import { type RepositoryLock, withLock } from './locks.ts';
import { PackWriter } from './pack-writer.ts';
import { type Reachable, reachableBlobs } from './reachable.ts';
import type { Repository } from './repository.ts';
import { listSnapshots } from './snapshots.ts';

/** How far a prune goes. */
export interface PruneOptions {
  /** Share of a pack's bytes that may stay unused, 0 to 1; more, and the rest is copied out. */
  readonly maxUnused?: number;
  readonly dryRun?: boolean;
  readonly lockWaitMs?: number;
  readonly signal?: AbortSignal;
}

/** What a prune did, or would do. */
export interface PruneResult {
  readonly packsRemoved: number;
  readonly packsRewritten: number;
  readonly bytesFreed: number;
  /** Bytes that stay although nothing refers to them. */
  readonly bytesUnused: number;
}

const MAX_UNUSED = 0.05;
/** Needless index files from which on they are merged though no pack goes. Each backup adds one, and reads all. */
const SPARE_INDEXES_MAX = 16;

interface Plan {
  /** Packs that stay as they are. */
  readonly keep: IndexedPack[];
  /** Blobs to copy, of packs that then go. */
  readonly copy: BlobPlace[];
  readonly rewrite: StorageId[];
  /** Packs with nothing of use, listed or not. */
  readonly remove: StorageId[];
  bytesUnused: number;
}

function makePlan(
  index: BlobIndex,
  used: Reachable,
  stored: Iterable<StorageId>,
  maxUnused: number,
): Plan {
  const plan: Plan = { keep: [], copy: [], rewrite: [], remove: [], bytesUnused: 0 };
  // A blob that lies in two packs is of use in the first only.
  const isOfUse = (blob: BlobPlace): boolean =>
    isUsed(blob, used) && index.find(blob.id, blob.type)?.pack === blob.pack;
  for (const { id: pack, blobs } of index.byPack()) {
    const useful = blobs.filter(isOfUse);
    const total = sealedBytes(blobs);
    const unused = total - sealedBytes(useful);
    if (useful.length === 0) plan.remove.push(pack);
    else if (unused > total * maxUnused) {
      plan.rewrite.push(pack);
      plan.copy.push(...useful);
    } else {
      plan.keep.push({ id: pack, blobs });
      plan.bytesUnused += unused;
    }
  }
  for (const pack of stored) if (!index.hasPack(pack)) plan.remove.push(pack);
  return plan;
}

function isUsed({ id, type }: PackedBlob, used: Reachable): boolean {
  return (type === 'tree' ? used.trees : used.data).has(id);
}

/** Reads the blobs that stay while another copy of them goes, which may be the only good one. Throws CORRUPT. */
async function checkKeptCopies(
  repository: Repository,
  index: BlobIndex,
  { plan, used, signal }: { plan: Plan; used: Reachable; signal: AbortSignal },
): Promise<void> {
  const gone = new Set([...plan.remove, ...plan.rewrite]);
  const losesCopy = (blob: PackedBlob): boolean =>
    isUsed(blob, used) && index.places(blob.id, blob.type).some(({ pack }) => gone.has(pack));
  const places = plan.keep.flatMap(({ id: pack, blobs }) =>
    blobs.filter(losesCopy).map((blob) => ({ ...blob, pack })),
  );
  const reader = new BlobReader(repository, index, signal);
  await mapInParallel(places, BACKUP_LIMITS.blobsInFlightMax, async (place) => {
    try {
      await reader.readAt(place);
    } catch (cause) {
      if (codeOf(cause) !== 'CORRUPT') throw cause;
      const message = `nothing was pruned: the pack ${place.pack} is damaged; run repair with --read-data`;
      throw new HoldfastError('CORRUPT', message, { cause });
    }
  });
}

function sealedBytes(blobs: readonly PackedBlob[]): number {
  return blobs.reduce((sum, { length }) => sum + length, 0);
}

/** Copies blobs into packs of an index of their own. */
async function copyOut(
  repository: Repository,
  index: BlobIndex,
  { copy, lock, signal }: { copy: readonly BlobPlace[]; lock: RepositoryLock; signal: AbortSignal },
): Promise<BlobIndex> {
  const fresh = new BlobIndex();
  const reader = new BlobReader(repository, index, signal);
  const writer = new PackWriter(repository, fresh, { lock, signal });
  try {
    await mapInParallel(copy, BACKUP_LIMITS.blobsInFlightMax, async ({ id, type }) => {
      await writer.addKnown(type, id, await reader.read(id, type));
    });
    await writer.finish();
  } catch (error) {
    await writer.abandon();
    // Remove the indexes of the new packs. The next prune then deletes these packs and keeps the old ones.
    if (codeOf(error) === 'ENOSPC')
      await replaceIndexes(repository, [...fresh.files], { packs: [], lock });
    throw error;
  }
  return fresh;
}

/** Writes indexes of all that stays and removes the old ones. */
export async function replaceIndexes(
  repository: Repository,
  old: readonly StorageId[],
  { packs, lock }: { packs: readonly IndexedPack[]; lock: RepositoryLock },
): Promise<void> {
  const written = new Set<StorageId>();
  let group: IndexedPack[] = [];
  let blobs = 0;
  const write = async (): Promise<void> => {
    // Another prune may have removed these packs since the lock was lost.
    await lock.confirm();
    if (group.length > 0)
      written.add(await repository.save('index', indexDocument(group), lock.calls));
    group = [];
    blobs = 0;
  };
  for (const pack of packs) {
    group.push(pack);
    blobs += pack.blobs.length;
    if (blobs >= BACKUP_LIMITS.indexBlobs) await write();
  }
  await write();
  for (const id of old) {
    if (written.has(id)) continue;
    await lock.confirm();
    await repository.store.delete(`index/${id}`, lock.calls);
  }
}

async function pruneLocked(
  repository: Repository,
  options: PruneOptions,
  { lock, signal }: { lock: RepositoryLock; signal: AbortSignal },
): Promise<PruneResult> {
  const snapshots = await listSnapshots(repository, signal);
  const oldIndexes = await repository.ids('index', signal);
  const index = await loadIndex(repository, signal);
  const stored = await listPacks(repository, signal);
  const problems: string[] = [];
  const report = (problem: string): number => problems.push(problem);
  const used = await reachableBlobs(repository, index, { snapshots, report, signal });
  for (const [id, why] of lostPacks(index, stored)) report(`pack ${id}: ${why}`);
  // All data of a backup that was overlooked would go.
  const seen = new Set(snapshots.map(({ id }) => id));
  for (const id of await repository.ids('snapshots', signal))
    if (!seen.has(id)) report(`the store did not show backup ${id.slice(0, 8)} at first`);
  if (problems.length > 0)
    throw new HoldfastError('CORRUPT', `nothing was pruned: ${problems[0]}; run verify`, {
      detail: { problems: problems.slice(0, 20) },
    });
  // They go, but may have the only good copy of a blob.
  for (const pack of await unlistedPacks(repository, index, stored, signal)) index.add(pack);
  const plan = makePlan(index, used, stored.keys(), options.maxUnused ?? MAX_UNUSED);
  const gone = [...plan.remove, ...plan.rewrite];
  const bytesOf = (packs: readonly StorageId[]): number =>
    packs.reduce((sum, id) => sum + (stored.get(id) ?? 0), 0);
  const before = bytesOf(gone);
  const counts = { packsRemoved: plan.remove.length, packsRewritten: plan.rewrite.length };
  const { bytesUnused } = plan;
  if (options.dryRun === true)
    return { ...counts, bytesFreed: before - packBytes(plan.copy), bytesUnused };
  const spareIndexes = oldIndexes.length - index.size / BACKUP_LIMITS.indexBlobs;
  if (gone.length === 0 && spareIndexes < SPARE_INDEXES_MAX)
    return { ...counts, bytesFreed: 0, bytesUnused };
  await checkKeptCopies(repository, index, { plan, used, signal });
  let fresh: BlobIndex;
  try {
    fresh = await copyOut(repository, index, { copy: plan.copy, lock, signal });
  } catch (error) {
    if (codeOf(error) !== 'ENOSPC') throw error;
    // The store is too full to rewrite packs, so only delete those that are wholly unused.
    // That also deletes the copies just made; they are not reported as freed.
    const rest = await pruneLocked(repository, { maxUnused: 1 }, { lock, signal });
    if (plan.remove.length === 0) throw error;
    return { ...rest, packsRemoved: plan.remove.length, bytesFreed: bytesOf(plan.remove) };
  }
  const copied = [...fresh.byPack()];
  const indexesNow = new Set([...oldIndexes, ...(await repository.ids('index', signal))]);
  await replaceIndexes(repository, [...indexesNow], { packs: [...plan.keep, ...copied], lock });
  const staying = new Set(copied.map(({ id }) => id));
  // The same blobs in the same order under the same IV do not happen; but never remove what stays.
  const needless = gone.filter((id) => !staying.has(id));
  await removePacks(repository, needless, { lock, signal });
  if (needless.length > 0 && repository.store.keepsVersions)
    repository.surroundings.warn?.(VERSIONS_ADVICE);
  const after = copied.reduce((sum, { blobs }) => sum + packBytes(blobs), 0);
  return { ...counts, bytesFreed: before - after, bytesUnused };
}

/** Removes what no snapshot refers to. Refuses, with CORRUPT, to touch a repository that is damaged. */
export async function prune(
  repository: Repository,
  options: PruneOptions = {},
): Promise<PruneResult> {
  const { signal, lockWaitMs: waitMs = 0 } = options;
  const lock = { exclusive: true, waitMs, ...(signal ? { signal } : {}) };
  return withLock(repository, lock, (held, both) =>
    pruneLocked(repository, options, { lock: held, signal: both }),
  );
}
