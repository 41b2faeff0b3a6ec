import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { VolumeNumber } from '@holdfast/protocol';
import { describe, expect, it, onTestFinished } from 'vitest';
import { QuietVolumes } from './quiet-volumes.ts';

const [VOLUME, OTHER] = [1, 2] as [VolumeNumber, VolumeNumber];

/** Gives a function that starts the next daemon at a time. */
function daemons(): (atMs: number) => QuietVolumes {
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-quiet-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  return (atMs) => new QuietVolumes(join(directory, 'quiet'), () => atMs);
}

describe('the wait for the answers of earlier daemons', () => {
  it('goes on over daemons that let the kernel cache nothing of the volume', () => {
    const startAt = daemons();
    expect(startAt(0).waitMs(VOLUME, 6_000)).toBe(6_000);
    startAt(2_000).answering(OTHER);
    const last = startAt(4_000);
    expect([last.waitMs(VOLUME, 6_000), last.waitMs(OTHER, 6_000)]).toEqual([2_000, 6_000]);
  });

  it('begins anew after one that gave an answer, before or after it was recalled', () => {
    const startAt = daemons();
    const first = startAt(0);
    first.answering(VOLUME);
    first.waitMs(VOLUME, 6_000);
    const second = startAt(1_000);
    expect(second.waitMs(VOLUME, 6_000)).toBe(6_000);
    second.answering(VOLUME);
    expect(startAt(2_000).waitMs(VOLUME, 6_000)).toBe(6_000);
    startAt(3_000).answering(VOLUME);
    expect(startAt(4_000).waitMs(VOLUME, 6_000)).toBe(6_000);
  });
});
