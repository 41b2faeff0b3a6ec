import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { VolumeNumber } from '@holdfast/protocol';
import { expect, it, onTestFinished } from 'vitest';
import { VolumeFences } from './fences.ts';

it('keeps programs out of a fenced volume, also after a restart, until another process lifts the fence', () => {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-fences-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const [lost, other] = [1, 2] as [VolumeNumber, VolumeNumber];
  const path = join(folder, 'volumes');
  const driver = new VolumeFences(path);
  const first = new VolumeFences(path);
  first.raise(lost);
  const daemons = [first, new VolumeFences(path)];
  for (const daemon of daemons) {
    expect(() => daemon.refuse('open', lost)).toThrow('cut off');
    expect(() => daemon.refuse('release', lost)).not.toThrow();
    expect(() => daemon.refuse('open', other)).not.toThrow();
  }
  expect(driver.volumes()).toEqual([lost]);
  driver.lift(lost);
  for (const daemon of daemons) expect(() => daemon.refuse('open', lost)).not.toThrow();
});
