import { type Dirent, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { MountCounts } from '@holdfast/attachment/mount-counts';
import { MountRoot } from '@holdfast/attachment/mount-root';
import { mutants, withChanges } from '@holdfast/wire/testing/mutations';
import type { FastifyInstance } from 'fastify';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { Catalogue } from './catalogue.ts';
import { VolumeDriver } from './driver.ts';
import { DriverMetrics } from './metrics.ts';
import { Populating } from './populating.ts';
import { pluginServer } from './protocol.ts';
import { QuorumWatch } from './quorum-watch.ts';
import { attachmentsIn } from './testing/attachments.ts';
import { MemoryBackend } from './testing/memory-backend.ts';
import { QuietLog } from './testing/quiet-log.ts';

class OpenMount extends MountRoot {
  override async entriesOf(): Promise<Dirent[]> {
    return [{ name: 'file', isDirectory: () => false } as Dirent];
  }

  override async requireFolder(volume: string): Promise<string> {
    return `/nowhere/${volume}`;
  }

  override async flush(): Promise<void> {}
}

const Name = 'volume';
const CALLS = [
  ['/Plugin.Activate', {}],
  ['/VolumeDriver.Capabilities', {}],
  ['/VolumeDriver.List', {}],
  ['/VolumeDriver.Get', { Name }],
  ['/VolumeDriver.Path', { Name }],
  ['/VolumeDriver.Create', { Name, Opts: { size: '1G', replicas: '3' } }],
  ['/VolumeDriver.Mount', { Name, ID: 'container' }],
  ['/VolumeDriver.Unmount', { Name, ID: 'container' }],
  ['/VolumeDriver.Remove', { Name }],
] as const;

/** JSON, which has no 64-bit numbers. */
function asJson(document: unknown): string {
  const plain = (_key: string, value: unknown): unknown =>
    typeof value === 'bigint' ? String(value) : value;
  return JSON.stringify(document, plain) ?? '';
}

describe('the plugin protocol', () => {
  let folder: string;
  let server: FastifyInstance;

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'holdfast-protocol-'));
    const log = new QuietLog();
    const backend = new MemoryBackend();
    const quorum = new QuorumWatch(backend);
    const mountRoot = new OpenMount('/nowhere');
    const mounts = new MountCounts(join(folder, 'mounts.json'), 'boot', log);
    const driver = new VolumeDriver({
      attachments: attachmentsIn(folder, {
        cluster: backend,
        engine: { mounts, view: undefined },
        log,
      }),
      quorum,
      backend,
      catalogue: new Catalogue(backend, quorum, [join(folder, 'volumes.json')], log),
      mountRoot,
      populating: new Populating({ backend, mountRoot, engine: undefined, host: 'h1', log }),
      host: 'h1',
      log,
      patienceMs: 0,
      givenUp: undefined,
    });
    server = pluginServer({
      driver,
      metrics: new DriverMetrics(() => 0),
      log,
      onActivate: () => {},
    });
  });
  afterEach(async () => {
    await server.close();
    rmSync(folder, { recursive: true });
  });

  it('says what is wrong with a malformed call, and never fails inside', async () => {
    let taken = 0;
    for (const { of, changes } of await mutants(CALLS, { seed: 1, count: 1_000 })) {
      const [url, document] = of;
      const payload = asJson(withChanges(document, changes));
      const { statusCode, body } = await server.inject({ method: 'POST', url, payload });
      expect(statusCode).toBe(200);
      const { Err = '' } = JSON.parse(body) as { Err?: string };
      expect(Err, `${url} ${payload.slice(0, 500)}`).not.toMatch(/assertion/);
      if (Err === '') taken += 1;
    }
    expect(taken).toBeGreaterThan(100);
  });
});
