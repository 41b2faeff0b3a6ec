import * as fs from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type LocalCluster, startLocalCluster } from '../demo/local-cluster.ts';
import { AttachingHost } from './attaching-host.ts';

let cluster: LocalCluster;
let host: AttachingHost;
beforeAll(async () => {
  cluster = await startLocalCluster({ peers: 1, mounts: false });
  host = new AttachingHost(cluster.peer(0));
  process.env['HOLDFAST_BACKUP_PASSWORD'] = 'secret';
  process.env['HOLDFAST_BACKUP_REPO'] = join(cluster.root, 'repository');
  await Promise.all([host.start(), holdfast('backup', 'repo', 'init')]);
});
afterAll(async () => {
  await host?.close();
  await cluster?.close();
});

const holdfast = (...args: readonly string[]): Promise<string> => host.peer.holdfast(...args);
const text = (path: string): string => fs.readFileSync(path, 'utf8');

describe.each(['file', 'block'])('a %s volume that a container uses', (type) => {
  const slow = type === 'block' ? { tags: 'long' } : {};
  let folder: string;
  const at = (path: string): string => join(folder, path);
  const restore = (path: string, to: string, ...more: readonly string[]): Promise<string> =>
    holdfast('backup', 'restore', 'latest', '--volume', type, '--path', path, '--to', to, ...more);

  beforeAll(async () => {
    await host.docker('Create', { Name: type, Opts: { type, size: '256M' } });
    folder = await host.docker('Mount', { Name: type, ID: 'test' });
    fs.mkdirSync(at('etc'));
    fs.writeFileSync(at('etc/conf'), 'good');
    fs.symlinkSync('etc', at('current'));
    await holdfast('snapshot', 'create', `${type}@s`);
    await holdfast('backup', 'create', `${type}@s`);
    return () => host.docker('Unmount', { Name: type, ID: 'test' });
  });

  it('gets a file of a backup back in one step, and keeps what has its name unless told', async () => {
    fs.writeFileSync(at('etc/conf'), 'spoilt');
    const to = `${type}:/etc/conf`;
    await expect(restore('etc/conf', to)).rejects.toThrow(`${to} exists already`);
    await using reader = await fs.promises.open(at('etc/conf'));
    await restore('etc/conf', to, '--overwrite');
    expect([text(at('etc/conf')), await reader.readFile('utf8')]).toEqual(['good', 'spoilt']);
    expect(fs.readdirSync(at('etc'))).toEqual(['conf']);
  });

  it('gets a link and a directory that were removed', slow, async () => {
    for (const name of ['etc', 'current']) {
      fs.rmSync(at(name), { recursive: true });
      await restore(name, `${type}:/${name}`);
    }
    expect([fs.readlinkSync(at('current')), text(at('etc/conf'))]).toEqual(['etc', 'good']);
  });

  it('gets a file under another name, or into a directory', { tags: 'long' }, async () => {
    fs.mkdirSync(at('there'));
    const places = { ':/old': 'old', ':/there': 'there/conf', ':/new/': 'new/conf', '': 'conf' };
    for (const [to, path] of Object.entries(places)) {
      await restore('etc/conf', `${type}${to}`);
      expect(text(at(path))).toBe('good');
    }
    await expect(restore('etc', `${type}:/etc`, '--overwrite')).rejects.toThrow('is in use on');
  });

  it('gets a directory of a snapshot in its place, and not inside itself', slow, async () => {
    fs.writeFileSync(at('etc/extra'), '');
    const copy = (to: string) => holdfast('snapshot', 'cp', `${type}@s/etc`, to, '--overwrite');
    await expect(copy(at('etc'))).rejects.toThrow('end it with a slash');
    await copy(`${type}:/etc`);
    expect(fs.readdirSync(at('etc'))).toEqual(['conf']);
  });

  it("gives a file and a link to a host's directory that has others", slow, async () => {
    const directory = fs.mkdtempSync(join(cluster.root, 'host-'));
    const [file, link] = [join(directory, 'conf'), join(directory, 'live')];
    fs.symlinkSync('.', link);
    await restore('etc/conf', file);
    await restore('current', link, '--overwrite');
    expect([text(file), fs.readlinkSync(link)]).toEqual(['good', 'etc']);
    expect(fs.readdirSync(directory)).toEqual(['conf', 'live']);
  });
});
