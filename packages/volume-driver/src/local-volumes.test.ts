import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { EngineApi } from './engine-api.ts';
import { LocalVolumes } from './local-volumes.ts';

describe('a local Docker volume', () => {
  let root: string;
  let mountpoint: string;
  let engine: Server;
  let volumes: LocalVolumes;
  /** What the engine answers. */
  let volume: object;
  let containers: readonly object[];

  beforeEach(async () => {
    root = mkdtempSync(join(tmpdir(), 'holdfast-local-'));
    mountpoint = join(root, 'volumes', 'old', '_data');
    mkdirSync(mountpoint, { recursive: true });
    volume = { Driver: 'local', Mountpoint: mountpoint, Options: null };
    containers = [];
    engine = createServer(({ url = '' }, response) => {
      if (url.startsWith('/containers/json')) response.end(JSON.stringify(containers));
      else if (url === '/volumes/old') response.end(JSON.stringify(volume));
      else response.writeHead(404).end('{"message":"no such volume"}');
    });
    engine.listen(join(root, 'engine.sock'));
    await once(engine, 'listening');
    volumes = new LocalVolumes(new EngineApi(join(root, 'engine.sock')), false);
  });
  afterEach(async () => {
    engine.close();
    engine.closeAllConnections();
    await once(engine, 'close');
    rmSync(root, { recursive: true });
  });

  const refusal = async (): Promise<string> =>
    volumes.directoryOf('old').then(
      () => 'none',
      (error: Error) => error.message,
    );

  it('is found where the engine has it, also when it is a directory elsewhere', async () => {
    expect(await volumes.directoryOf('old')).toBe(mountpoint);
    const elsewhere = { type: 'none', o: 'bind', device: root };
    volume = { Driver: 'local', Mountpoint: mountpoint, Options: elsewhere };
    expect(await volumes.directoryOf('old')).toBe(root);
    await expect(volumes.directoryOf('other')).rejects.toMatchObject({ code: 'NOT_FOUND' });
  });

  it("hides the cluster's volume of the same name", async () => {
    expect([await volumes.hides('old'), await volumes.hides('other')]).toEqual([true, false]);
    volume = { Driver: 'holdfast', Mountpoint: '' };
    expect(await volumes.hides('old')).toBe(false);
  });

  it('is refused while a container may write to it, by its name or by its directory', async () => {
    const web = { Id: 'a'.repeat(64), Names: ['/web'] };
    containers = [{ ...web, Mounts: [{ Name: 'old', Source: mountpoint, RW: false }] }];
    expect(await refusal()).toBe('none');
    containers = [{ ...web, Mounts: [{ Name: 'old', Source: mountpoint, RW: true }] }];
    expect(await refusal()).toMatch(/'web' runs and may write.*'docker stop web'/);
    const Labels = { 'com.docker.swarm.service.name': 'wiki' };
    containers = [{ ...web, Labels, Mounts: [{ Source: join(mountpoint, 'x'), RW: true }] }];
    expect(await refusal()).toMatch(/'docker service scale wiki=0'/);
  });

  it('is refused where its content cannot be read, with what to do', async () => {
    volume = { Driver: 'holdfast', Mountpoint: '' };
    expect(await refusal()).toMatch(/of the driver 'holdfast'/);
    const server = { type: 'nfs', device: ':/share', o: 'addr=10.0.0.1' };
    volume = { Driver: 'local', Mountpoint: mountpoint, Options: server };
    expect(await refusal()).toMatch(/a mount of :\/share \(nfs\)/);
    volume = { Driver: 'local', Mountpoint: '/unseen/volumes/old/_data' };
    expect(await refusal()).toMatch(/'\/unseen\/volumes:\/unseen\/volumes:ro' among the volumes/);
  });

  it('is not taken for a directory of the same name in the container of Holdfast', async () => {
    volume = { Driver: 'local', Mountpoint: mountpoint, Options: { type: 'none', device: '/usr' } };
    volumes = new LocalVolumes(new EngineApi(join(root, 'engine.sock')), true);
    expect(await refusal()).toMatch(/^\/usr, where volume 'old' lies, is not seen here/);
  });
});
