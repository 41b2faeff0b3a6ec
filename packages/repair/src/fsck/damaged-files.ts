/** Finds the files that show lost bytes, and the snapshots that still have them. */
import {
  type Attributes,
  type CheckedVolume,
  type ChunkId,
  type DamagedFile,
  type Extent,
  type FileVersion,
  IMAGE_NAME,
  type InodeNumber,
  LIMITS,
  type LostInImage,
  type Snapshot,
  type ViewAnswers,
} from '@holdfast/protocol';
import { forEachOf } from '@holdfast/runtime';
import type { LostBlocks } from './chunk-checker.ts';
import { fileAt, pathsOf, type QueryVersion, unlessGone } from './paths.ts';

/** Queries that are in flight at a time. */
const QUERIES_MAX = 16;

/** Ranges of files that refer to a lost chunk in some version: their lengths by their offsets. */
type Candidates = Map<InodeNumber, Map<number, number>>;

/** The current state of a volume, or a snapshot, with the files that are damaged in it. */
interface Version {
  readonly snapshot?: string;
  readonly query: QueryVersion;
  readonly damaged: ReadonlyMap<InodeNumber, Damage>;
}

interface Damage {
  readonly attributes: Attributes;
  readonly ranges: LostInImage['ranges'];
}

/** What a volume and its snapshots have lost. */
export type VolumeDamage = Pick<CheckedVolume, 'damagedFiles' | 'lostInImage'>;

type Found = DamagedFile & { readonly ino: InodeNumber };

/**
 * The damaged files of a volume and its snapshots, sorted by path. `origins` are the volumes that it
 * was cloned from, whose inode numbers it shares. Queries of the current state recall write
 * delegations. Throws outages.
 */
export async function damagedFiles(
  volume: QueryVersion,
  origins: readonly QueryVersion[],
  lost: LostBlocks,
  { isBlock }: { readonly isBlock: boolean },
): Promise<VolumeDamage> {
  const candidates: Candidates = new Map();
  for (const query of [volume, ...origins]) await addCandidates(query, lost, candidates);
  if (candidates.size === 0) return { damagedFiles: [] };
  const versions: Version[] = [
    { query: volume, damaged: await damageIn(volume, candidates, lost) },
  ];
  for (const { name, generation } of (await snapshotsOf(volume)).reverse()) {
    const query: QueryVersion = (view) => volume({ ...view, at: generation });
    versions.push({ snapshot: name, query, damaged: await damageIn(query, candidates, lost) });
  }
  const files = await named(versions);
  const good = await goodSnapshots(files, versions);
  const sorted = files
    .map((found): DamagedFile => {
      const { ino: _, ...file } = found;
      const goodSnapshot = good.get(found);
      return goodSnapshot === undefined ? file : { ...file, goodSnapshot };
    })
    .sort((a, b) => Number(a.path > b.path) - Number(a.path < b.path));
  if (!isBlock || sorted.length === 0) return { damagedFiles: sorted };
  const lostInImage: LostInImage[] = [];
  for (const { snapshot, query, damaged } of versions) {
    const image = await fileAt(query, IMAGE_NAME);
    const ranges = (image && damaged.get(image.ino)?.ranges) ?? [];
    lostInImage.push({ ...(snapshot !== undefined && { snapshot }), ranges });
  }
  return { damagedFiles: sorted.map((file) => ({ ...file, isImage: true })), lostInImage };
}

/** Whether a file of a volume, as it is now, has bytes of these chunks. They are those of `owner`: the volume itself, or its origin. */
export async function showsAny(
  volume: QueryVersion,
  owner: QueryVersion,
  chunks: ReadonlySet<ChunkId>,
): Promise<boolean> {
  const candidates: Candidates = new Map();
  await addCandidates(owner, chunks, candidates);
  const isAmong = ({ source }: Extent): boolean =>
    source.kind === 'chunk' && chunks.has(source.chunk);
  for (const [ino, ranges] of candidates)
    for (const [offset, length] of ranges) {
      const found = await unlessGone(volume({ view: 'extents', ino, offset, length }));
      if (found === undefined || found.attributes.nlink === 0) break;
      if (found.extents.some(isAmong)) return true;
    }
  return false;
}

async function addCandidates(
  query: QueryVersion,
  lost: Pick<LostBlocks, 'has'>,
  candidates: Candidates,
): Promise<void> {
  for (let after: string | undefined = ''; after !== undefined;) {
    const page: ViewAnswers['chunk-users'] = await query({ view: 'chunk-users', after });
    for (const { ino, offset, length, chunks } of page.users) {
      if (!chunks.some((chunk) => lost.has(chunk))) continue;
      candidates.set(ino, (candidates.get(ino) ?? new Map<number, number>()).set(offset, length));
    }
    after = page.next;
  }
}

async function snapshotsOf(query: QueryVersion): Promise<Snapshot[]> {
  const all: Snapshot[] = [];
  for (;;) {
    const after = all.at(-1)?.generation ?? 0;
    const { snapshots, end } = await query({ view: 'snapshots', after, count: 1_024 });
    all.push(...snapshots);
    if (end) return all;
  }
}

/** A candidate may have been overwritten or deleted since, so the file's own extents decide. */
async function damageIn(
  query: QueryVersion,
  candidates: Candidates,
  lost: LostBlocks,
): Promise<Map<InodeNumber, Damage>> {
  const damaged = new Map<InodeNumber, Damage>();
  await inParallel([...candidates], async ([ino, ranges]) => {
    const lostRanges: Damage['ranges'][number][] = [];
    for (const [offset, length] of ranges) {
      const found = await unlessGone(query({ view: 'extents', ino, offset, length }));
      if (found === undefined || found.attributes.nlink === 0) return;
      for (const extent of found.extents) lostRanges.push(...lostRangesOf(extent, lost));
      if (lostRanges.length > 0)
        damaged.set(ino, { attributes: found.attributes, ranges: lostRanges });
    }
  });
  return damaged;
}

function* lostRangesOf(
  { source, offset, length }: Extent,
  lost: LostBlocks,
): Generator<Damage['ranges'][number]> {
  if (source.kind !== 'chunk') return;
  for (const block of lost.get(source.chunk) ?? []) {
    const from = Math.max(source.chunkOffset, block * LIMITS.checksumBlockBytes);
    const to = Math.min(source.chunkOffset + length, (block + 1) * LIMITS.checksumBlockBytes);
    if (to > from) yield { offset: offset + from - source.chunkOffset, length: to - from };
  }
}

/** Names each damaged file as the newest version in which it is damaged does. */
async function named(versions: readonly Version[]): Promise<Found[]> {
  const files: Found[] = [];
  const seen = new Set<InodeNumber>();
  for (const { query, damaged, snapshot } of versions) {
    const fresh = [...damaged.values()].filter(({ attributes }) => !seen.has(attributes.ino));
    const paths = await pathsOf(
      query,
      fresh.map(({ attributes }) => attributes),
    );
    for (const { attributes, ranges } of fresh) {
      const lostBytes = ranges.reduce((sum, { length }) => sum + length, 0);
      const { ino } = attributes;
      if (!paths.has(ino) && (await linkedFile(query, ino)) === undefined) continue;
      seen.add(ino);
      const damagedSnapshots = versions.flatMap((one) =>
        one.damaged.has(ino) ? (one.snapshot ?? []) : [],
      );
      const facts = { ino, lostBytes, isCurrent: snapshot === undefined, damagedSnapshots };
      for (const path of paths.get(ino) ?? [`(inode ${ino}, which was being moved)`])
        files.push({ ...versionOf(path, attributes), ...facts });
    }
  }
  return files;
}

/** For each file, the newest snapshot with an undamaged file at its path, or with it under another name. */
async function goodSnapshots(
  files: readonly Found[],
  versions: readonly Version[],
): Promise<Map<Found, FileVersion & { name: string }>> {
  const good = new Map<Found, FileVersion & { name: string }>();
  for (const { snapshot: name, query, damaged } of versions) {
    if (name === undefined) continue;
    const moved = new Map<Found, Attributes>();
    const open = files.filter((file) => !good.has(file) && !damaged.has(file.ino));
    await inParallel(open, async (file) => {
      const [there, same] = [await fileAt(query, file.path), await linkedFile(query, file.ino)];
      if (same !== undefined && there?.ino !== same.ino) moved.set(file, same);
      else if (there !== undefined && !damaged.has(there.ino))
        good.set(file, { name, ...versionOf(file.path, there) });
    });
    const paths = await pathsOf(query, [...moved.values()]);
    for (const [file, attributes] of moved) {
      const path = paths.get(file.ino)?.[0];
      if (path !== undefined) good.set(file, { name, ...versionOf(path, attributes) });
    }
  }
  return good;
}

async function linkedFile(query: QueryVersion, ino: InodeNumber): Promise<Attributes | undefined> {
  const attributes = (await unlessGone(query({ view: 'attributes', ino })))?.attributes;
  return attributes?.nlink === 0 ? undefined : attributes;
}

function versionOf(path: string, { size, mtimeNs }: Attributes): FileVersion {
  return { path, size, mtimeNs: String(mtimeNs) };
}

function inParallel<T>(items: readonly T[], action: (item: T) => Promise<void>): Promise<void> {
  return forEachOf(items, QUERIES_MAX, action, () => false);
}
