/** Sorts all records of a state by kind, for the checks. */
import type { ChunkId, InodeNumber, VolumeNumber } from '@holdfast/protocol';
import {
  chunkIn,
  headOfDeath,
  headOfVersions,
  KIND,
  type ParsedKey,
  parseKey,
  SHARD_KIND,
  snapshotIn,
} from '../format/keys.ts';
import type { RecordType } from '../format/record-type.ts';
import {
  BLOB,
  type BlobRecord,
  BORROWED,
  CHUNK,
  type ChunkRecord,
  DEAD_CONTENT,
  DEATH,
  DENTRY,
  type DentryRecord,
  FREED_CHUNK,
  type FreedChunkRecord,
  type HeadRecord,
  HISTORY,
  type HistoryRecord,
  INODE,
  type InodeRecord,
  LISTING,
  type ListingRecord,
  PINS,
  REGION,
  type RegionRecord,
  type ShardVolumeRecord,
  SNAPSHOT,
  SNAPSHOT_NAME,
  type SnapshotRecord,
  UNPINNED,
  VERSIONS,
  VOLUME,
  WHITEOUT,
  XATTRS,
  type XattrsRecord,
} from '../format/records.ts';
import {
  ANSWER,
  CLOSED_TREE,
  DEAD_VOLUME,
  type DeadVolumeRecord,
  LENT_CHUNK,
  type LentChunkRecord,
  LIVE_SESSIONS,
  type LiveSessionsRecord,
  LOCKS,
  type LocksRecord,
  MARK,
  ORPHAN,
  type OrphanRecord,
  REMOTE_BASE,
  type RemoteBaseRecord,
  SESSION,
  SESSION_ID,
  type SessionRecord,
  SHARED_CHUNK,
  type SharedChunkRecord,
  TREES,
  type TreesRecord,
} from '../format/shard-records.ts';

/** A record with its key taken apart. */
export interface Counted<T> {
  readonly key: Uint8Array;
  readonly at: ParsedKey;
  readonly record: T;
}

/** Everything below one volume. */
export class VolumeCensus {
  readonly number: VolumeNumber;
  volume: ShardVolumeRecord | undefined;
  readonly inodes = new Map<InodeNumber, InodeRecord>();
  readonly dentries: (Counted<DentryRecord> & { readonly name: string })[] = [];
  /** By parent and cookie. */
  readonly listings = new Map<string, ListingRecord>();
  readonly xattrs = new Map<InodeNumber, XattrsRecord>();
  readonly regions: Counted<RegionRecord>[] = [];
  readonly blobs: Counted<BlobRecord>[] = [];
  readonly chunks = new Map<ChunkId, ChunkRecord>();
  /** Of a remote base: lengths of the chunks that it shows. */
  readonly borrowed = new Map<ChunkId, number>();
  readonly history: Counted<HistoryRecord>[] = [];
  /** The lists of versions and the table of deaths, each as births by {@link versionName}. */
  readonly versions = new Map<string, number>();
  readonly deaths = new Map<string, number>();
  pins: readonly number[] = [];
  /** Names by generation, and generations by name. */
  readonly snapshots = new Map<number, string>();
  /** The generations of removed snapshots, which only clones hold and which have no name. */
  readonly removedSnapshots = new Set<number>();
  readonly snapshotNames = new Map<string, number>();
  whiteouts = 0;
  keyCount = 0;

  constructor(number: VolumeNumber) {
    this.number = number;
  }
}

/** All records of a shard's state, sorted by what they are. For checks: needs memory for all of it. */
export class Census {
  readonly problems: string[] = [];
  readonly volumes = new Map<VolumeNumber, VolumeCensus>();
  liveSessions: LiveSessionsRecord = { ordinals: [] };
  /** By session id. */
  readonly sessions = new Map<string, SessionRecord>();
  /** Session id and sequence as text. */
  readonly answers = new Set<string>();
  /** Session id by ordinal. */
  readonly ordinals = new Map<number, string>();
  readonly endedSessions = new Set<number>();
  readonly locks: Counted<LocksRecord>[] = [];
  /** By volume and inode as text, as are the marks. */
  readonly orphans = new Map<string, OrphanRecord>();
  readonly inlineFiles = new Set<string>();
  readonly deadContents = new Set<string>();
  /** By volume, inode and epoch. */
  readonly contentCuts = new Set<string>();
  /** The clones that snapshots list, each with the volume and generation of its snapshot. */
  readonly clones = new Map<
    VolumeNumber,
    { readonly volume: number; readonly generation: number }
  >();
  readonly unpinned: { readonly volume: VolumeNumber; readonly generation: number }[] = [];
  /** By volume. */
  readonly trees = new Map<VolumeNumber, TreesRecord>();
  /** The closed trees that still have a mark. */
  readonly closedTrees = new Set<VolumeNumber>();
  /** By tree. */
  readonly remoteBases = new Map<VolumeNumber, RemoteBaseRecord>();
  readonly deadVolumes = new Map<VolumeNumber, DeadVolumeRecord>();
  readonly freedChunks: Counted<FreedChunkRecord>[] = [];
  readonly sharedChunks: Counted<SharedChunkRecord>[] = [];
  readonly lentChunks: Counted<LentChunkRecord>[] = [];

  /** Takes in one entry of the state; what cannot be decoded is a problem. */
  add(key: Uint8Array, bytes: Uint8Array): void {
    const at = parseKey(key);
    try {
      if (at.volume === 0) this.#addOfShard({ key, at, bytes });
      else this.#addOfVolume(this.volumeOf(at.volume), { key, at, bytes });
    } catch (error) {
      this.problems.push(`${textOf(key)}: ${String(error)}`);
    }
  }

  /** The census of a volume, created empty on first use. */
  volumeOf(number: VolumeNumber): VolumeCensus {
    return this.volumes.getOrInsertComputed(number, () => new VolumeCensus(number));
  }

  // Files a volume's record by its kind.
  #addOfVolume(volume: VolumeCensus, entry: Entry): void {
    const { key, at, bytes } = entry;
    volume.keyCount++;
    switch (at.kind) {
      case KIND.volume:
        volume.volume = VOLUME.decode(bytes);
        return;
      case KIND.inode:
        volume.inodes.set(at.ino, INODE.decode(bytes));
        return;
      case KIND.dentry: {
        const name = Buffer.from(key.subarray(VOLUME_KIND_INO_BYTES)).toString('latin1');
        volume.dentries.push({ ...counted(DENTRY, entry), name });
        return;
      }
      case KIND.listing:
        volume.listings.set(`${at.ino} ${at.number}`, LISTING.decode(bytes));
        return;
      case KIND.xattrs:
        volume.xattrs.set(at.ino, XATTRS.decode(bytes));
        return;
      case KIND.region:
        volume.regions.push(counted(REGION, entry));
        return;
      case KIND.blob:
        volume.blobs.push(counted(BLOB, entry));
        return;
      case KIND.chunk:
        volume.chunks.set(chunkIn(key), CHUNK.decode(bytes));
        return;
      case KIND.borrowed:
        volume.borrowed.set(chunkIn(key), BORROWED.decode(bytes).length);
        return;
      case KIND.history:
        volume.history.push(counted(HISTORY, entry));
        return;
      default:
        this.#addOfSnapshots(volume, entry);
    }
  }

  #addSnapshot(volume: VolumeCensus, generation: number, record: SnapshotRecord): void {
    volume.snapshots.set(generation, record.name);
    if (record.removed) volume.removedSnapshots.add(generation);
    for (const clone of record.clones) {
      this.clones.set(clone, { volume: volume.number, generation });
    }
  }

  #addOfSnapshots(volume: VolumeCensus, { key, at, bytes }: Entry): void {
    switch (at.kind) {
      case KIND.versions:
        for (const [birth, death] of VERSIONS.decode(bytes).lives) {
          volume.versions.set(versionName(headOfVersions(key), death), birth);
        }
        return;
      case KIND.death: {
        const { head, death } = headOfDeath(key);
        volume.deaths.set(versionName(head, death), DEATH.decode(bytes).birth);
        return;
      }
      case KIND.whiteout:
        WHITEOUT.decode(bytes);
        volume.whiteouts++;
        return;
      case KIND.pins:
        volume.pins = PINS.decode(bytes).generations;
        return;
      case KIND.snapshot:
        this.#addSnapshot(volume, snapshotIn(key), SNAPSHOT.decode(bytes));
        return;
      case KIND.snapshotName:
        volume.snapshotNames.set(nameIn(key), SNAPSHOT_NAME.decode(bytes).generation);
        return;
      default:
        this.problems.push(`${textOf(key)}: a key of no known kind`);
    }
  }

  // Files a shard-wide record by its kind.
  #addOfShard(entry: Entry): void {
    const { key, at, bytes } = entry;
    const inode = `${at.subject} ${at.ino}`;
    switch (at.kind) {
      case SHARD_KIND.counters:
      case SHARD_KIND.endedRing:
        return;
      case SHARD_KIND.liveSessions:
        this.liveSessions = LIVE_SESSIONS.decode(bytes);
        return;
      case SHARD_KIND.session:
        this.sessions.set(sessionIn(key), SESSION.decode(bytes));
        return;
      case SHARD_KIND.answer:
        ANSWER.decode(bytes);
        this.answers.add(`${sessionIn(key)} ${sequenceIn(key)}`);
        return;
      case SHARD_KIND.ordinal:
        this.ordinals.set(at.number, SESSION_ID.decode(bytes).session);
        return;
      case SHARD_KIND.endedSession:
        this.endedSessions.add(at.number);
        return;
      case SHARD_KIND.locks:
        this.locks.push(counted(LOCKS, entry));
        return;
      case SHARD_KIND.orphan:
        this.orphans.set(inode, ORPHAN.decode(bytes));
        return;
      case SHARD_KIND.inlineFile:
        this.inlineFiles.add(inode);
        MARK.decode(bytes);
        return;
      case SHARD_KIND.unpinned:
        UNPINNED.decode(bytes);
        this.unpinned.push({ volume: at.subject, generation: at.ino });
        return;
      case SHARD_KIND.trees:
        this.trees.set(at.subject, TREES.decode(bytes));
        return;
      case SHARD_KIND.closedTree:
        CLOSED_TREE.decode(bytes);
        this.closedTrees.add(at.subject);
        return;
      case SHARD_KIND.remoteBase:
        this.remoteBases.set(at.subject, REMOTE_BASE.decode(bytes));
        return;
      case SHARD_KIND.deadContent:
        DEAD_CONTENT.decode(bytes);
        this.deadContents.add(inode);
        return;
      case SHARD_KIND.contentCut:
        this.contentCuts.add(`${inode} ${at.number}`);
        return;
      default:
        this.#addOfGarbage(entry);
    }
  }

  #addOfGarbage(entry: Entry): void {
    const { key, at, bytes } = entry;
    switch (at.kind) {
      case SHARD_KIND.deadVolume:
      case SHARD_KIND.goneVolume:
        this.deadVolumes.set(at.subject, DEAD_VOLUME.decode(bytes));
        return;
      case SHARD_KIND.freedChunk:
        this.freedChunks.push(counted(FREED_CHUNK, entry));
        return;
      case SHARD_KIND.sharedChunk:
        this.sharedChunks.push(counted(SHARED_CHUNK, entry));
        return;
      case SHARD_KIND.lentChunk:
        this.lentChunks.push(counted(LENT_CHUNK, entry));
        return;
      default:
        this.problems.push(`${textOf(key)}: a key of no known kind`);
    }
  }
}

interface Entry {
  readonly key: Uint8Array;
  readonly at: ParsedKey;
  readonly bytes: Uint8Array;
}

const VOLUME_KIND_BYTES = 4;
const VOLUME_KIND_INO_BYTES = 9;
const SESSION_ID_BYTES = 8;

function counted<T>(type: RecordType<T>, { key, at, bytes }: Entry): Counted<T> {
  return { key, at, record: type.decode(bytes) };
}

/** A version's name: its head's key and its death. */
export function versionName(head: Uint8Array, death: number): string {
  return `${Buffer.from(head).toString('hex')} ${death}`;
}

function nameIn(key: Uint8Array): string {
  return Buffer.from(key.subarray(VOLUME_KIND_BYTES)).toString('latin1');
}

function textOf(key: Uint8Array): string {
  return `key ${Buffer.from(key).toString('hex')}`;
}

function sessionIn(key: Uint8Array): string {
  const id = key.subarray(VOLUME_KIND_BYTES, VOLUME_KIND_BYTES + SESSION_ID_BYTES);
  return Buffer.from(id).toString('hex');
}

function sequenceIn(key: Uint8Array): number {
  const bytes = key.subarray(VOLUME_KIND_BYTES + SESSION_ID_BYTES);
  return bytes.reduce((value, byte) => value * 256 + byte, 0);
}

/** Whether a record was born in a generation that the volume has had. */
export function isBorn({ birth }: HeadRecord, { generation }: ShardVolumeRecord): boolean {
  return birth >= 1 && birth <= generation;
}
