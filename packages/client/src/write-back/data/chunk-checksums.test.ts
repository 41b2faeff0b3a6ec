import { randomBytes } from 'node:crypto';
import { blockChecksums } from '@holdfast/durable/checksummed-blocks';
import { expect, it } from 'vitest';
import { GrowingChecksums } from './chunk-checksums.ts';

it('gives a chunk that grows the checksums that peers will find, wherever its writes end', () => {
  const bytes = randomBytes(300_000);
  const growing = new GrowingChecksums();
  for (const length of [0, 1, 65_535, 65_536, 65_536, 65_537, 262_144, 70_000, 300_000]) {
    const part = bytes.subarray(0, length);
    expect(growing.of(part), `${length} bytes`).toEqual(blockChecksums(part));
  }
});
