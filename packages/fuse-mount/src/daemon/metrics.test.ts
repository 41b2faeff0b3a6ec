import type { AddressInfo } from 'node:net';
import { describe, expect, it } from 'vitest';
import { MountMetrics } from './metrics.ts';

const FACTS = {
  openFiles: 7,
  delegatedVolumes: 2,
  delegatedDirectories: 9,
  unsentChanges: 30,
  dirtyBytes: 4096,
  recalls: 5,
  noCacheAnswers: 6,
  inFlight: [],
};

describe('MountMetrics', () => {
  it('tells how long the oldest request of each kind has waited, until it is answered', async () => {
    const aged = (op: string, ms: number) => ({ op, readAtMs: performance.now() - ms });
    const inFlight = [aged('read', 7_000_000), aged('setlkw', 3_000_000), aged('read', 0)];
    const { registry } = new MountMetrics(() => ({ ...FACTS, inFlight }));
    const text = await registry.metrics();
    expect(text).toMatch(/longest_wait_seconds\{op="read"\} 70\d\d/);
    expect(text).toMatch(/longest_wait_seconds\{op="setlkw"\} 30\d\d/);
    inFlight.length = 0;
    expect(await registry.metrics()).not.toContain('longest_wait_seconds{');
  });

  it('counts requests by operation and what failed in them, and shows what is counted elsewhere', async () => {
    const metrics = new MountMetrics(() => FACTS);
    metrics.onRequest('read', 0.001);
    metrics.onRequest('read', 0.3, 0, 100);
    metrics.onRequest('write', 0.3, 0, 50);
    metrics.onProblem('request.failed', { op: 'write' });
    metrics.onProblem('request.refused', { op: 'write' });
    const server = await metrics.serve({ host: '127.0.0.1', port: 0 });
    const { port } = server.address() as AddressInfo;
    const text = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
    expect((await fetch(`http://127.0.0.1:${port}/`)).status).toBe(404);
    expect(text.split('\n')).toEqual(
      expect.arrayContaining([
        'holdfast_mount_request_seconds_bucket{le="0.2",op="read"} 1',
        'holdfast_mount_request_seconds_count{op="read"} 2',
        'holdfast_mount_request_failures_total{op="write"} 1',
        'holdfast_mount_open_files 7',
        'holdfast_mount_delegated_volumes 2',
        'holdfast_mount_delegated_directories 9',
        'holdfast_mount_unsent_changes 30',
        'holdfast_mount_dirty_bytes 4096',
        'holdfast_mount_recalls_total 5',
        'holdfast_mount_no_cache_answers_total 6',
        'holdfast_mount_read_bytes_total 100',
        'holdfast_mount_written_bytes_total 50',
      ]),
    );
    server.closeAllConnections();
    server.close();
    await expect(metrics.serve({ host: '256.0.0.1', port: 0 })).rejects.toThrow(
      /ENOTFOUND|EAI_AGAIN/,
    );
  });
});
