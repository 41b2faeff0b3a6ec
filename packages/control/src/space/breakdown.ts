/** Divides the disks of a cluster into what takes them. No part is negative, and the parts add up to the byte. */
import type { ChunkContents } from '@holdfast/metadata';
import {
  type ConversionProgress,
  type PeerNumber,
  type PeerRecord,
  sumOfConversions,
  sumOfTiers,
  type TierBytes,
  type VolumeNumber,
  type VolumeRecord,
} from '@holdfast/protocol';
import type { HostDisk } from './host-disk.ts';

const NOTHING = {
  files: 0,
  snapshots: 0,
  trash: 0,
  copies: 0,
  overwritten: 0,
  freed: 0,
  metadata: 0,
  reserve: 0,
  other: 0,
  unexplained: 0,
  free: 0,
};

/** Bytes on the disks, by what takes them. The schema of GET /v1/space describes each part. */
export type SpaceParts = Readonly<typeof NOTHING>;
type Part = keyof SpaceParts;

/** Some space, and its parts. */
export interface DividedSpace {
  readonly totalBytes: number;
  readonly parts: SpaceParts;
}

/** The answer of GET /v1/space. Its parts are the sums of those of the hosts. */
export interface SpaceBreakdown extends DividedSpace {
  /** `space` is absent if the peer did not answer. */
  readonly hosts: readonly (Pick<PeerRecord, 'number' | 'name' | 'zone'> & {
    readonly space?: DividedSpace;
  })[];
  /** `space` is what the volume's chunks take on the hosts that answer, before compression. It is absent until they are counted. */
  readonly volumes: readonly (Pick<VolumeRecord, 'number' | 'name' | 'state'> & {
    readonly copies: number;
    readonly space?: DividedSpace;
  })[];
  /** Where the chunks lie that are in use. */
  readonly tiers: TierBytes;
  readonly conversion?: ConversionProgress;
  /** When the oldest count of chunks began, ISO 8601. What was written since is unexplained. */
  readonly countedAt?: string;
}

/** What {@link breakDown} looks at. */
export interface BreakdownInput {
  readonly hosts: readonly (Pick<PeerRecord, 'number' | 'name' | 'zone' | 'isWitness'> & {
    readonly disk: HostDisk | undefined;
  })[];
  readonly volumes: readonly VolumeRecord[];
  readonly contents: ReadonlyMap<VolumeNumber, ChunkContents>;
  /** Bytes of one copy of the freed chunks that peers have not deleted yet. Of a deleted volume nothing else tells. */
  readonly freed: ReadonlyMap<VolumeNumber, number>;
  /** For each partition its peers. A volume with n copies uses the first n. */
  readonly partitions: readonly { readonly replicas: readonly PeerNumber[] }[];
}

/** Where the disks have less than the volumes should take, the last of these are what is missing. */
const CHUNK_PARTS: readonly Part[] = [
  'files',
  'snapshots',
  'trash',
  'overwritten',
  'metadata',
  'copies',
  'freed',
];

/**
 * The shards know what chunks hold, and the peers know how many bytes of chunks they have, but no peer knows whose
 * chunks they are. So the live chunks of each host are divided in the proportions of the whole cluster.
 */
export function breakDown(input: BreakdownInput): SpaceBreakdown {
  const { hosts, volumes, contents, freed, partitions } = input;
  const copiesMax = partitions[0]?.replicas.length ?? 1;
  const seen = seenCopies(input, copiesMax);
  const ofVolumes = volumes.map((volume) => {
    const { number, name, state, policy } = volume;
    const copies = Math.min(policy.replicas, copiesMax);
    const counted = contents.get(number);
    const space = counted && divided(volumeParts(volume, counted, seen[copies] ?? 0));
    return { number, name, state, copies, ...(space && { space }) };
  });
  const expected = { ...sumOf(ofVolumes.map(({ space }) => space)) };
  // How many copies a deleted volume had is not known. The disks bound the sum.
  for (const [volume, bytes] of freed)
    if (!contents.has(volume)) expected.freed += Math.round(bytes * (seen[copiesMax] ?? 0));
  const tiers = sumOfTiers(hosts.map(({ disk }) => disk?.tiers));
  expected.copies = Math.max(0, expected.copies - tiers.coded);
  const onDisks = new Budget(
    hosts.reduce((sum, { disk }) => sum + (disk?.liveBytes ?? 0), tiers.saved + tiers.archived),
  );
  const pool = { ...NOTHING };
  for (const part of CHUNK_PARTS) pool[part] = onDisks.take(expected[part]);
  pool.unexplained = onDisks.left;
  const ofHosts = hosts.map(({ number, name, zone, isWitness, disk }) => ({
    number,
    name,
    zone,
    ...(disk && { space: divided(hostParts(isWitness ? withoutFree(disk) : disk, pool)) }),
  }));
  const whole = divided(sumOf(ofHosts.map(({ space }) => space)));
  const conversion = sumOfConversions(hosts.map(({ disk }) => disk?.conversion));
  return { ...whole, tiers, ...(conversion && { conversion }), hosts: ofHosts, volumes: ofVolumes };
}

/** By the number of copies that a chunk has: how many of them lie on hosts that answer, on average. */
function seenCopies({ hosts, partitions }: BreakdownInput, copiesMax: number): number[] {
  const answering = new Set(hosts.flatMap(({ number, disk }) => (disk ? number : [])));
  return Array.from({ length: copiesMax + 1 }, (_, copies) => {
    const places = partitions.flatMap(({ replicas }) => replicas.slice(0, copies));
    return places.filter((peer) => answering.has(peer)).length / Math.max(1, partitions.length);
  });
}

/** `copies` may be a fraction: see {@link seenCopies}. */
function volumeParts({ state }: VolumeRecord, counted: ChunkContents, copies: number): SpaceParts {
  const { files, snapshots, overwritten, freed, overhead } = counted;
  const kept = files + snapshots + overwritten;
  const ofAll = (bytes: number): number => Math.round(bytes * copies);
  const ofFirst = (bytes: number): number => Math.round(bytes * Math.min(1, copies));
  if (state === 'removing') return { ...NOTHING, freed: ofAll(kept + freed + overhead) };
  return {
    ...NOTHING,
    ...(state === 'trashed'
      ? { trash: ofFirst(kept) }
      : {
          files: ofFirst(files),
          snapshots: ofFirst(snapshots),
          overwritten: ofFirst(overwritten),
        }),
    copies: ofAll(kept) - ofFirst(kept),
    freed: ofAll(freed),
    metadata: ofAll(overhead),
  };
}

/** What is free on a witness is not free for data. */
function withoutFree(disk: HostDisk): HostDisk {
  return { ...disk, freeBytes: 0, reserveBytes: disk.reserveBytes + disk.freeBytes };
}

/** Takes the host's live chunks out of `pool`. */
function hostParts(disk: HostDisk, pool: Record<Part, number>): SpaceParts {
  // A file system that compresses stores more than its size says: then the last parts get less than they should.
  const budget = new Budget(disk.totalBytes);
  const free = budget.take(disk.freeBytes);
  const reserve = budget.take(disk.reserveBytes);
  const storedBytes = budget.take(disk.liveBytes);
  // Compression and the bucket shrink all parts alike.
  const { saved, archived } = sumOfTiers([disk.tiers]);
  const chunks = draw({ ...draw(pool, storedBytes + saved + archived) }, storedBytes);
  const metadata = chunks.metadata + budget.take(disk.metadataBytes);
  const freed = chunks.freed + budget.take(disk.deadBytes);
  return { ...chunks, free, reserve, metadata, freed, other: budget.left };
}

/** Takes whole bytes from each part of the pool in proportion, `bytes` in all. The pool must have as many. */
function draw(pool: Record<Part, number>, bytes: number): SpaceParts {
  const drawn = { ...NOTHING };
  let [wanted, inPool] = [bytes, divided(pool).totalBytes];
  for (const part of Object.keys(pool) as Part[]) {
    if (pool[part] === 0) continue;
    drawn[part] = Number((BigInt(pool[part]) * BigInt(wanted)) / BigInt(inPool));
    wanted -= drawn[part];
    inPool -= pool[part];
    pool[part] -= drawn[part];
  }
  return drawn;
}

/** Bytes that are given out until none is left. */
class Budget {
  left: number;

  constructor(bytes: number) {
    this.left = bytes;
  }

  take(bytes: number): number {
    const taken = Math.min(bytes, this.left);
    this.left -= taken;
    return taken;
  }
}

function divided(parts: SpaceParts): DividedSpace {
  return { totalBytes: Object.values(parts).reduce((sum, bytes) => sum + bytes, 0), parts };
}

function sumOf(spaces: readonly (DividedSpace | undefined)[]): SpaceParts {
  const sum = { ...NOTHING };
  for (const { parts } of spaces.filter((space) => space !== undefined))
    for (const part of Object.keys(sum) as Part[]) sum[part] += parts[part];
  return sum;
}
