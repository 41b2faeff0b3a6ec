import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Workers } from '@holdfast/runtime';
import { expect, it, onTestFinished } from 'vitest';
import { EngineApi } from './engine-api.ts';
import { LocalVolumes } from './local-volumes.ts';
import { VolumeNames } from './volume-names.ts';

it('finds local volumes with our names, and has each engine remember all other names once', async () => {
  const root = mkdtempSync(join(tmpdir(), 'holdfast-names-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  let local = ['db', 'idle', 'foreign'];
  const asked: string[] = [];
  const answerTo = (url: string): object => {
    if (url.startsWith('/volumes?')) return { Volumes: local.map((Name) => ({ Name })) };
    if (url.startsWith('/containers'))
      return [{ Id: 'a', Names: ['/pg'], Mounts: [{ Name: 'db' }] }];
    asked.push(url);
    return { Driver: 'holdfast', Mountpoint: '' };
  };
  const engine = createServer(({ url = '' }, response) =>
    response.end(JSON.stringify(answerTo(url))),
  );
  await once(engine.listen(join(root, 'engine.sock')), 'listening');
  onTestFinished(() => engine.close().closeAllConnections());
  const known = new Map(
    ['db', 'idle', 'web'].map((name) => [name, { name, createdAt: '', status: {}, inUseBy: [] }]),
  );
  const localVolumes = new LocalVolumes(new EngineApi(join(root, 'engine.sock')));
  const names = new VolumeNames({ catalogue: { known }, localVolumes, workers: new Workers() });
  const look = async (): Promise<string[]> => {
    await names.look(new AbortController().signal);
    return asked.splice(0);
  };

  expect(await look()).toEqual(['/volumes/web']);
  expect(names.hidden).toEqual([{ volume: 'db', container: 'pg' }, { volume: 'idle' }]);
  local = [];
  expect(await look()).toEqual(['/volumes/db', '/volumes/idle']);
  expect(names.hidden).toEqual([]);
  expect(await look()).toEqual([]);
  names.engineChanged();
  expect(await look()).toHaveLength(3);
});
