/** Finds the disk that has a chunk, chooses one for a new copy, and moves copies between disks. */
import { type ChunkId, type DiskClass, HoldfastError } from '@holdfast/protocol';
import { recordBytes } from '../record.ts';
import type { NewRecord } from '../segment-writer.ts';
import { isWhole, pack, unpack } from '../stored-bytes.ts';
import { stubRecord } from '../stubs.ts';
import { ChunkTurns } from './chunk-turns.ts';
import type { Disk, OpenDisk } from './disk.ts';
import type { Disks } from './disks.ts';

/** How the bytes of a copy are stored. A stub becomes plain again only with its bytes, `fetched`. */
export type CopyForm = 'plain' | 'compressed' | 'stub' | { readonly fetched: Uint8Array };

/** Where the copies of a peer lie. At each moment of a move, and after a crash at any, some disk has the chunk. */
export class CopyPlaces {
  readonly turns = new ChunkTurns();
  /** Chunks that have arrived on a disk, and whose departure from the other is not written yet. */
  readonly doubled = new Set<ChunkId>();
  readonly #disks: Disks;
  readonly #listings = new Set<Promise<unknown>>();

  constructor(disks: Disks) {
    this.#disks = disks;
  }

  /** The disk that counts and has the chunk; of two, one whose copy is not known to be damaged. */
  holderOf(chunk: ChunkId): OpenDisk | undefined {
    let damaged: OpenDisk | undefined;
    for (const disk of this.#disks.members) {
      if (disk.store.length(chunk) === undefined) continue;
      if (!disk.store.damaged.has(chunk)) return disk;
      damaged = disk;
    }
    return damaged;
  }

  /** The disks on which the bytes of a chunk may be read, the best first: also those of a freed chunk, and on a failed disk. */
  sources(chunk: ChunkId): Disk[] {
    const { members, all } = this.#disks;
    const failed = all.filter(({ problem }) => problem?.state === 'failed');
    const has = ({ store }: Disk): boolean => store?.length(chunk) !== undefined;
    const holders = members.filter(has);
    return [
      ...holders,
      ...members.filter((disk) => !holders.includes(disk) && disk.store.isFreed(chunk)),
      ...failed.filter(has),
    ];
  }

  /** The disks that take data, the best first for a chunk of `length` bytes: by class, and then by free space. */
  targets(wanted: DiskClass | undefined, length: number): OpenDisk[] {
    const ranked = this.#disks.members
      .filter(({ settings }) => !settings.isDraining)
      .map((disk) => {
        const { freeBytes } = disk.store.lastSpace;
        const isUnfit = disk.isStalled || freeBytes < recordBytes(length);
        const isOther = wanted !== undefined && disk.settings.class !== wanted;
        return { disk, freeBytes, rank: 2 * Number(isUnfit) + Number(isOther) };
      });
    return ranked
      .sort((a, b) => a.rank - b.rank || b.freeBytes - a.freeBytes)
      .map(({ disk }) => disk);
  }

  /**
   * Moves a copy: reads and checks it, makes it durable on `to`, and only then writes its departure on `from`, unless that
   * disk is out. On the same disk, the new record replaces the old. It keeps its form unless `form` is given; what does
   * not shrink stays plain. Resolves to the bytes of the chunk; 0 if it is gone or damaged. Throws as ChunkStore.write.
   */
  move(chunk: ChunkId, from: Disk, to: OpenDisk, form?: CopyForm): Promise<number> {
    return this.turns.run([chunk], async () => {
      const found = await from.run((store) => store.copyOf(chunk));
      if (found === undefined) return 0;
      const copy = await inForm(found, form);
      if (to === from && copy.bytes === found.bytes) {
        await to.store.note([chunk], (notes) => ({ ...notes, ...copy.notes }));
        return copy.head.length;
      }
      await to.run((store) => store.takeIn(copy));
      if (to === from) return copy.head.length;
      this.doubled.add(chunk);
      await this.#depart(chunk, from, to);
      this.doubled.delete(chunk);
      return copy.head.length;
    });
  }

  /** Where a crash or a disk's return has left several copies of a chunk, checks one and drops the others. */
  async keepOne(chunk: ChunkId): Promise<void> {
    const holders = () =>
      this.#disks.members.filter(({ store }) => store.length(chunk) !== undefined);
    if (holders().length < 2) return;
    await this.turns.run([chunk], async () => {
      // The copy on the emptier disk stays, so that a disk that is back gets its share again.
      const order = this.targets(undefined, 0);
      const rank = (disk: OpenDisk) => (order.includes(disk) ? order.indexOf(disk) : order.length);
      // But bytes win over a stub, whose bucket may have been given up while its disk was out. And a copy wins over a part.
      const lack = ({ store }: OpenDisk): number => {
        const { isStub, part } = store.entry(chunk) ?? {};
        return isStub ? 2 : Number(part !== undefined);
      };
      const disks = holders().sort((a, b) => lack(a) - lack(b) || rank(a) - rank(b));
      for (const kept of disks) {
        const [found] = await kept.run((store) => store.check.of([chunk], true));
        if (found?.condition !== 'good') continue;
        for (const other of disks) if (other !== kept) await this.#depart(chunk, other, kept);
        return;
      }
    });
  }

  /** Runs a listing of several disks. A copy that arrives on one of them meanwhile leaves the other only afterwards. */
  async withoutDepartures<T>(list: () => Promise<T>): Promise<T> {
    const listing = list();
    this.#listings.add(listing);
    try {
      return await listing;
    } finally {
      this.#listings.delete(listing);
    }
  }

  async #depart(chunk: ChunkId, from: Disk, kept: Disk): Promise<void> {
    await Promise.allSettled(this.#listings);
    if (from.problem === undefined && kept.problem === undefined)
      await from.run((store) => store.release([chunk]));
  }
}

/** The same record, perhaps with new notes, if it has that form or cannot get it. */
async function inForm(copy: NewRecord, form: CopyForm | undefined): Promise<NewRecord> {
  const { packed, isStub, part, ...plainHead } = copy.head;
  if (isStub) {
    if (typeof form !== 'object') return copy;
    const { fetched: bytes } = form;
    if (bytes.length === plainHead.length && isWhole(bytes, plainHead))
      return { ...copy, head: plainHead, bytes };
    throw new HoldfastError('CORRUPT', `chunk ${plainHead.chunk} has come back with other bytes`);
  }
  if (form === 'stub') return { ...copy, ...stubRecord(plainHead.chunk, plainHead) };
  if (part !== undefined) return copy;
  if (form === 'plain' && packed !== undefined) {
    const bytes = unpack(copy.bytes, copy.head);
    return bytes === undefined ? copy : { ...copy, head: plainHead, bytes };
  }
  if (form !== 'compressed' || packed !== undefined || copy.notes?.isIncompressible) return copy;
  const smaller = await pack(copy.bytes, copy.head);
  if (smaller === undefined) return { ...copy, notes: { ...copy.notes, isIncompressible: true } };
  return { ...copy, head: { ...plainHead, packed: smaller.packed }, bytes: smaller.bytes };
}
