import { mkdirSync, mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { STATE_FILE } from '../restart/restart.ts';
import { MountMetrics } from './metrics.ts';
import { readMetrics, serveMetrics } from './metrics-socket.ts';

const metricsOf = (openFiles: number): MountMetrics =>
  new MountMetrics(() => {
    return {
      openFiles,
      delegatedVolumes: 0,
      delegatedDirectories: 0,
      unsentChanges: 0,
      dirtyBytes: 0,
      recalls: 0,
      noCacheAnswers: 0,
      inFlight: [],
    };
  });

describe('the metrics of a mount daemon', () => {
  let parent: string;
  let directory: string;
  beforeEach(() => {
    parent = mkdtempSync(join(tmpdir(), 'holdfast-metrics-'));
    directory = join(parent, 'x'.repeat(200));
    mkdirSync(directory);
  });
  afterEach(() => rmSync(parent, { recursive: true }));

  it('are told to the owner alone, however long the name of the directory is', async () => {
    await serveMetrics(directory, metricsOf(7));
    expect(await readMetrics(directory)).toContain('holdfast_mount_open_files 7');
    expect(statSync(join(directory, STATE_FILE.metrics)).mode & 0o777).toBe(0o600);
  });

  it('are those of the daemon that was started last, and none before it listens', async () => {
    expect(await readMetrics(directory)).toBeUndefined();
    await serveMetrics(directory, metricsOf(1));
    await serveMetrics(directory, metricsOf(2));
    expect(await readMetrics(directory)).toContain('holdfast_mount_open_files 2');
    expect(await readMetrics(join(parent, 'none'))).toBeUndefined();
  });
});
