/** Each kind of move that a peer makes with a copy. */
import { createHash } from 'node:crypto';
import { type DiskClass, makeChunkId, type PartitionId } from '@holdfast/protocol';
import type { DiskSet } from '../../packages/chunk-store/src/index.ts';
import { partRecord } from '../../packages/chunk-store/src/parts/part-records.ts';
import type { NewRecord } from '../../packages/chunk-store/src/segment-writer.ts';
import { splitChunk } from '../../packages/chunks/src/index.ts';
import { blockChecksums } from '../../packages/durable/src/checksummed-blocks.ts';

/** Seconds since the epoch. */
export const MADE_AT = 1_800_000_000;
/** Seconds since the epoch, at which the chunk is cold. */
const LATER = MADE_AT + 30 * 86_400;
/** The chunk that moves. */
export const CHUNK = makeChunkId(0 as PartitionId, 'abcdefabcdef', 1, MADE_AT);
/** The same in each process. They shrink to about half. */
export const BYTES = Buffer.from(createHash('shake256', { outputLength: 50_000 }).digest('hex'));

interface Scene {
  readonly set: DiskSet;
  readonly added: string;
  readonly clock: { second: number };
}

/** A move, and how it comes about. */
export interface MoveKind {
  /** Begins with a plain copy on the SSD of the data directory, and makes the move due. */
  readonly prepare: (scene: Scene) => Promise<unknown>;
  readonly second: number;
  /** What the peer asks for beside the mover's rounds, once it has talked to the bucket or the other replicas. */
  readonly exchange?: (set: DiskSet) => Promise<void>;
  /** Where the copy is in the end, and in which form. */
  readonly end: readonly [DiskClass, 'plain' | 'compressed' | 'stub' | 'part'];
}

const pin = ({ set }: Scene, wanted: DiskClass) =>
  set.tiering.setPolicy([CHUNK], { class: wanted });

/** The sum of the code 2+1, which the chunk has two blocks for. */
export const PARITY = splitChunk(BYTES, { data: 2, parity: 1 })[2] as Uint8Array;
const WHOLE = { length: BYTES.length, blocks: blockChecksums(BYTES) };
const PART = partRecord(CHUNK, { index: 2, data: 2, parity: 1, replicas: 3, ...WHOLE }, PARITY);

/** One step of a conversion, as the chunk's first replica asks for it. */
async function convert({ conversions }: DiskSet, record: NewRecord): Promise<void> {
  const claim = { chunk: CHUNK, token: 'run', checkEpoch() {} };
  await conversions.claim(claim, true);
  await conversions.exchange(claim, record);
}

/** By their names. */
export const KINDS: Readonly<Record<string, MoveKind>> = {
  down: { prepare: (scene) => pin(scene, 'hdd'), second: MADE_AT, end: ['hdd', 'compressed'] },
  up: {
    prepare: async (scene) => {
      await pin(scene, 'hdd');
      await scene.set.mover.round();
      await pin(scene, 'ssd');
    },
    second: MADE_AT,
    end: ['ssd', 'plain'],
  },
  drain: {
    prepare: async (scene) => {
      await pin(scene, 'hdd');
      await scene.set.mover.round();
      await scene.set.disks.drain(scene.added);
    },
    second: MADE_AT,
    end: ['ssd', 'compressed'],
  },
  compression: { prepare: async () => {}, second: LATER, end: ['ssd', 'compressed'] },
  decompression: {
    prepare: async ({ set, clock }) => {
      clock.second = LATER - 600;
      await set.mover.round();
      for (; clock.second < LATER; clock.second += 300) await set.tiering.used([CHUNK]);
    },
    second: LATER,
    end: ['ssd', 'plain'],
  },
  'to the bucket': {
    prepare: async () => {},
    second: MADE_AT,
    exchange: (set) => set.archiving.dropBytes(CHUNK),
    end: ['ssd', 'stub'],
  },
  'from the bucket': {
    prepare: ({ set }) => set.archiving.dropBytes(CHUNK),
    second: MADE_AT,
    exchange: async (set) => {
      if (set.tiering.bytesOf([CHUNK]).archived > 0) await set.archiving.takeBytes(CHUNK, BYTES);
    },
    end: ['hdd', 'plain'],
  },
  'to a part': {
    prepare: async () => {},
    second: MADE_AT,
    exchange: (set) => convert(set, PART),
    end: ['ssd', 'part'],
  },
  'from a part': {
    prepare: ({ set }) => convert(set, PART),
    second: MADE_AT,
    exchange: (set) =>
      convert(set, { head: { kind: 'chunk', chunk: CHUNK, copies: 3, ...WHOLE }, bytes: BYTES }),
    end: ['ssd', 'plain'],
  },
};

/** Makes the move, or ends it. The first round finds the work, and the second does it. */
export async function move(set: DiskSet, { exchange }: MoveKind): Promise<void> {
  for (let round = 0; round < 2; round++) await set.mover.round();
  await exchange?.(set);
}
