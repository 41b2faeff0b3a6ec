/** Checks the holders of chunks that trees share, and of those that are lent or borrowed. */
import type { ChunkId } from '@holdfast/protocol';
import { chunkIn } from '../format/keys.ts';
import type { Census } from './census.ts';
import type { Report } from './names.ts';

/** Counts the holders of every chunk, and compares them with the table of shared chunks. */
export function checkSharedChunks(census: Census, report: Report): void {
  const holders = new Map<string, { trees: number; loans: number }>();
  const of = (chunk: ChunkId, by = 0) =>
    holders.getOrInsert(`${chunk} of loan ${by}`, { trees: 0, loans: 0 });
  for (const { number, chunks, borrowed } of census.volumes.values()) {
    for (const [chunk, { freed, loan }] of chunks) if (freed === 0) of(chunk, loan?.by).trees++;
    const by = census.remoteBases.get(number)?.holder ?? census.deadVolumes.get(number)?.loan?.by;
    if (by !== undefined) for (const chunk of borrowed.keys()) of(chunk, by).trees++;
  }
  for (const { key, record } of census.lentChunks) of(chunkIn(key), record.loan?.by).loans++;
  for (const { record } of census.freedChunks) {
    const { trees, loans } = of(record.chunk, record.loan?.by);
    if (trees + loans > 0) report(`chunk ${record.chunk} is freed, and still held`);
  }
  for (const { key, at, record } of census.sharedChunks) {
    const name = `${chunkIn(key)} of loan ${at.subject}`;
    const { trees = 0, loans = 0 } = holders.get(name) ?? {};
    if (trees !== record.trees || loans !== record.loans)
      report(`chunk ${name}: its holders are counted wrong`);
    holders.delete(name);
  }
  for (const [name, { trees, loans }] of holders)
    if (trees > 1 || loans > 0) report(`chunk ${name}: its holders are not counted`);
}
