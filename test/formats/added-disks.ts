/** Samples of a peer with an added disk: the list of disks, the marker, a compressed record, and notes in the index. */
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { makeChunkId, type PartitionId } from '@holdfast/protocol';
import { openTestDisks } from '../../packages/chunk-store/src/testing/disk-bench.ts';

const SECOND = Date.UTC(2024, 0, 1) / 1000;
const CHUNK = makeChunkId(0 as PartitionId, 'abcdefabcdef', 1, SECOND);
const BYTES = Buffer.from('a cold chunk, '.repeat(10_000));
const OPTIONS = { nowMs: () => SECOND * 1000 };

/** Writes them into `root`/disks. */
export async function writeAddedDisks(root: string): Promise<void> {
  const path = join(root, 'disks/hdd');
  mkdirSync(path, { recursive: true });
  const set = await openTestDisks(join(root, 'disks/data'), OPTIONS);
  await set.disks.add({ path, class: 'hdd', capacityBytes: 2 ** 30 });
  await set.write(CHUNK, BYTES);
  await set.tiering.used([CHUNK]);
  await set.tiering.setPolicy([CHUNK], { class: 'hdd' });
  await set.mover.round();
  await set.close();
}

/** What is read from them, a line for each fact. The samples of level 1 have none. */
export async function readAddedDisks(root: string): Promise<string[]> {
  if (!existsSync(join(root, 'disks'))) return [];
  const set = await openTestDisks(join(root, 'disks/data'), OPTIONS);
  try {
    const listed = set.report().map((disk) => disk.class);
    // It was written at another path.
    const { savedBytes } = await set.disks.add({ path: join(root, 'disks/hdd'), class: 'hdd' });
    const { bytes } = await set.read(CHUNK, 0, BYTES.length);
    const notes = set.disks.all[1]?.store?.entry(CHUNK)?.notes;
    return [
      `disks: ${listed.join()}; ${set.report().length} after one has moved`,
      `compressed chunk: ${createHash('sha256').update(bytes).digest('hex')}, saves ${savedBytes}`,
      `its notes: class ${notes?.class}, read at ${notes?.readAt}`,
    ];
  } finally {
    await set.close();
  }
}
