// @module-tag long
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ClusterClient } from '@holdfast/client';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { takeOverVolume } from '../../packages/volume-jobs/src/restore/take-over.ts';
import { restoreClaimed } from '../../packages/volume-jobs/src/restore/volume-restorer.ts';
import { type LocalCluster, startLocalCluster } from '../demo/local-cluster.ts';
import { intercept } from './intercepted-call.ts';

let cluster: LocalCluster;
let client: ClusterClient;
beforeAll(async () => {
  cluster = await startLocalCluster({ peers: 1 });
  client = await ClusterClient.connect({ dataDirectory: cluster.peer(0).dataDirectory });
});
afterAll(async () => {
  await client?.close();
  await cluster?.close();
});

const options = {
  localVolume: async (name: string): Promise<string> => join(cluster.root, name),
  report(): void {},
  signal: new AbortController().signal,
};
const writeLocal = (name: string, text: string): Promise<void> =>
  writeFile(join(cluster.root, name, 'below', 'file'), text);
const imported = (name: string): Promise<string> =>
  readFile(join(cluster.peer(0).mountPath, name, 'below', 'file'), 'utf8');
const takeOver = (name: string): Promise<void> =>
  takeOverVolume(client, { name, localVolume: name, policy: {} }, options);

const INTERRUPTIONS = {
  before(): void {
    const fileSystem = client.fileSystem();
    const rename = fileSystem.rename.bind(fileSystem);
    vi.spyOn(fileSystem, 'rename').mockImplementation((from, ...rest) =>
      from.name === 'below' ? Promise.reject(new Error('killed')) : rename(from, ...rest),
    );
  },
  after(): void {
    intercept(client, 'registry.restore-end', (told, pass) => pass({ ...told, outcome: 'failed' }));
  },
};

describe.each(['before', 'after'] as const)('an import that ends %s it moves its copy', (when) => {
  async function interrupted(what: string): Promise<string> {
    const name = `${what}-${when}`;
    await mkdir(join(cluster.root, name, 'below'), { recursive: true });
    await writeLocal(name, 'old');
    const source = { repository: '', volume: name, backup: '', host: client.cluster.identity.name };
    await client.volumes.createRestored(name, { source, withPolicy: false });
    INTERRUPTIONS[when]();
    await restoreClaimed(client, name, options);
    vi.restoreAllMocks();
    const volume = await client.volumes.get(name);
    expect(volume?.restore).toMatchObject({ state: 'failed', isComplete: true });
    return name;
  }

  it('is completed when the local volume is as it was', async () => {
    const name = await interrupted('same');
    await takeOver(name);
    expect(await imported(name)).toBe('old');
  });

  it('fails when the local volume was written since, and can then be done again', async () => {
    const name = await interrupted('written');
    await writeLocal(name, 'new');
    await expect(takeOver(name)).rejects.toThrow(/has changed since.*in the trash/);
    await takeOver(name);
    expect(await imported(name)).toBe('new');
  });

  it('fails when an earlier version has not noted what it copied', async () => {
    intercept(client, 'registry.restore-note', ({ sourceStamp: _, ...told }, pass) => pass(told));
    await expect(takeOver(await interrupted('unknown'))).rejects.toThrow('may have changed since');
  });
});

it('succeeds when the word of its end is sent again, since the answer was lost', async () => {
  await mkdir(join(cluster.root, 'twice', 'below'), { recursive: true });
  await writeLocal('twice', 'old');
  intercept(client, 'registry.restore-end', (told, pass) => pass(told).then(() => pass(told)));
  await takeOver('twice');
  expect(await imported('twice')).toBe('old');
});
