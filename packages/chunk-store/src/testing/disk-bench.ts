/** A set of disks in directories of a test. */
import { randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  type ChunkId,
  type DiskClass,
  makeChunkId,
  type PartitionId,
  type PeerNumber,
} from '@holdfast/protocol';
import { Registry } from 'prom-client';
import { PartitionDigests } from '../digests.ts';
import { DiskSet, type DiskSetOptions } from '../disks/disk-set.ts';

/** A chunk with its bytes. */
export interface SampleChunk {
  readonly chunk: ChunkId;
  readonly bytes: Buffer;
}

/** Opens a set of small segments, whose clock the test sets, and whose mover goes round only when the test says so. */
export function openTestDisks(
  dataDirectory: string,
  options: Partial<DiskSetOptions> = {},
): Promise<DiskSet> {
  return DiskSet.open(dataDirectory, {
    registry: new Registry(),
    owner: { clusterId: 'test', peer: 1 as PeerNumber },
    segmentBytes: 1 << 20,
    reserveBytes: 0,
    retentionMs: 0,
    moveBytesPerSecond: Number.POSITIVE_INFINITY,
    probes: { probeMs: 20 },
    ...options,
  });
}

/** A set in a temporary directory, with a clock of its own. */
export class DiskBench {
  readonly root = mkdtempSync(join(tmpdir(), 'holdfast-disks-'));
  readonly home = join(this.root, 'data');
  /** Seconds since the epoch. */
  second = 1_800_000_000;
  set!: DiskSet;
  #counter = 0;

  async open(options: Partial<DiskSetOptions> = {}): Promise<void> {
    await this.set?.close();
    this.set = await openTestDisks(this.home, { nowMs: () => this.second * 1000, ...options });
  }

  /** Resolves to the path of the new disk. */
  async add(name: string, diskClass: DiskClass, capacityBytes?: number): Promise<string> {
    const path = join(this.root, name);
    mkdirSync(path, { recursive: true });
    await this.set.disks.add({ path, class: diskClass, capacityBytes });
    return path;
  }

  /** Writes new chunks, one after the other. */
  async write(count: number, content = (): Buffer => randomBytes(100_000)): Promise<SampleChunk[]> {
    const samples = Array.from({ length: count }, () => {
      const partition = (this.#counter % 5) as PartitionId;
      const chunk = makeChunkId(partition, 'abcdefabcdef', this.#counter++, this.second);
      return { chunk, bytes: content() };
    });
    for (const { chunk, bytes } of samples) await this.set.write(chunk, bytes);
    return samples;
  }

  /** The paths of the disks that count and have a chunk. */
  pathsOf({ chunk }: Pick<SampleChunk, 'chunk'>): string[] {
    const holders = this.set.disks.members.filter(({ store }) => store.length(chunk) !== undefined);
    return holders.map(({ path }) => path);
  }

  /** Throws unless the set has just these chunks, in reads, listings and digests. */
  async checkHolds(samples: readonly SampleChunk[]): Promise<void> {
    const digests = new PartitionDigests();
    for (const { chunk, bytes } of samples) {
      digests.changed(chunk, undefined, 0);
      if (!bytes.equals((await this.set.read(chunk, 0, bytes.length)).bytes))
        throw new Error(`chunk ${chunk} has other bytes`);
    }
    const listed = (await this.set.list('all', '', 10_000)).chunks.map(({ chunk }) => chunk);
    if (
      listed.join() !==
      samples
        .map(({ chunk }) => chunk)
        .sort()
        .join()
    )
      throw new Error(`${listed.length} chunks are listed, and not those ${samples.length}`);
    const rows = (all: PartitionDigests) => [...all.nonEmpty()].map((one) => all.byCopies(one));
    if (rows(digests).join() !== rows(this.set.digests).join())
      throw new Error('the digests are not those of the chunks');
  }

  async close(): Promise<void> {
    await this.set.close();
    rmSync(this.root, { recursive: true, force: true });
  }
}
