import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import {
  noteMembership,
  refuseLostMember,
} from '../../packages/node/src/membership/empty-disk-guard.ts';
import { freePorts } from '../../packages/rpc/src/testing/free-ports.ts';
import { callAdmin } from '../demo/call-api.ts';
import { LAUNCHER } from '../demo/launcher.ts';
import { LocalPeer, until } from '../demo/local-cluster.ts';
import { holdfast } from './command-line.ts';
import { EncryptingDisk } from './encrypting-disk.ts';

const PLANTED = {
  volume: 'planted-volume',
  name: 'planted-name',
  small: 'planted-small',
  large: 'planted-large',
};
const LARGE = Buffer.alloc(2 * 2 ** 20, PLANTED.large);

let root: string;
let disk: EncryptingDisk;
beforeAll(() => {
  root = mkdtempSync('/var/tmp/holdfast-');
  disk = new EncryptingDisk(join(root, 'disk'));
});
afterAll(async () => {
  await disk?.close();
  rmSync(root, { recursive: true, force: true });
});

function newKey(name: string, folder = root): string {
  writeFileSync(join(folder, name), `${randomBytes(32).toString('hex')}\n`);
  return join(folder, name);
}

async function newPeer(index: number): Promise<{ peer: LocalPeer; place: string[] }> {
  const dataDirectory = join(disk.path, `h${index}`);
  const peer = new LocalPeer(root, index, {
    port: await freePorts(),
    discovery: false,
    dataDirectory,
  });
  return {
    peer,
    place: ['--name', peer.name, '--address', '127.0.0.1', '--port', String(peer.port)],
  };
}

describe('a host whose data is encrypted', () => {
  let peer: LocalPeer;
  let key: string;
  let token: string;
  const small = (): string => join(peer.mountPath, PLANTED.volume, PLANTED.name);
  const large = (): string => join(peer.mountPath, PLANTED.volume, 'large');
  afterAll(() => peer?.stop());

  it('shows a thief of its disk no name, content or key', async () => {
    const made = await newPeer(1);
    peer = made.peer;
    key = newKey('key');
    const begun = await peer.holdfast('--json', 'init', ...made.place, '--key-file', key);
    token = (JSON.parse(begun) as { tokens: { node: string } }).tokens.node;
    peer.startNode();
    await peer.ready();
    await peer.startMount();
    await peer.holdfast('volume', 'create', PLANTED.volume);
    writeFileSync(small(), PLANTED.small, { flush: true });
    writeFileSync(large(), LARGE, { flush: true });
    expect(await peer.holdfast('status')).toContain('encryption at rest: h1 fscrypt');
    const ownKey =
      readFileSync(join(peer.dataDirectory, 'identity', 'key.pem'), 'utf8').split('\n')[1] ?? '';
    writeFileSync(join(disk.path, 'beside'), 'planted-beside');
    await peer.stop();
    disk.remount();
    const keys = [ownKey, 'PRIVATE KEY', readFileSync(key, 'utf8').trim()];
    expect(
      disk.find([...Object.values(PLANTED), ...keys, 'identity.json', 'planted-beside']),
    ).toEqual(['planted-beside']);
  });

  it('waits without its key, says "locked", and starts by itself when the key is back', async () => {
    renameSync(key, `${key}.away`);
    peer.startNode();
    await until('the word of the peer', () =>
      /data\.locked.*cannot read the key file/.test(peer.log('node')),
    );
    await expect(peer.holdfast('status')).rejects.toThrow(`${peer.dataDirectory} is locked`);
    renameSync(`${key}.away`, key);
    await peer.ready();
    await peer.startMount();
    expect(readFileSync(large()).equals(LARGE)).toBe(true);
  });

  it('opens only with the new key after a change, also for an export from a read-only disk', async () => {
    const next = newKey('next');
    await peer.holdfast('key', 'change', '--new-key-command', `cat ${next}`);
    await peer.stop();
    disk.remount('ro');
    await expect(peer.holdfast('key', 'unlock', '--key-file', key)).rejects.toThrow(
      'gives the wrong key',
    );
    const exporting = [
      'volume',
      'export',
      PLANTED.volume,
      '--offline',
      peer.dataDirectory,
      '-o',
      join(root, 'out.tar'),
    ];
    renameSync(next, `${next}.away`);
    await expect(peer.holdfast(...exporting)).rejects.toThrow('is locked: the key command failed');
    renameSync(`${next}.away`, next);
    await peer.holdfast(...exporting);
    expect(
      execFileSync('tar', ['-xOf', join(root, 'out.tar'), `./${PLANTED.name}`]).toString(),
    ).toBe(PLANTED.small);
    disk.remount();
  });

  it('joins with a key that is typed, waits for it after a boot, and recovers a cluster', {
    tags: 'long',
  }, async () => {
    peer.startNode();
    await peer.ready();
    const [second, third] = [await newPeer(2), await newPeer(3)];
    onTestFinished(async () => {
      await Promise.all([second.peer.stop(), third.peer.stop()]);
    });
    const joining = ['join', token, '--peer', `127.0.0.1:${peer.port}`];
    const typing = (...args: string[]): Buffer =>
      execFileSync(LAUNCHER, ['--data', second.peer.dataDirectory, ...args, '--key-file', '-'], {
        input: 'a long passphrase to type\n',
      });
    typing(...joining, ...second.place);
    await third.peer.holdfast(...joining, ...third.place);
    for (const { peer: other } of [second, third]) other.startNode();
    await second.peer.holdfast('status', '--wait');
    expect(await peer.holdfast('status')).toContain('h1 fscrypt, h2 fscrypt, h3 none');
    await Promise.all([peer.stop(), second.peer.stop(), third.peer.stop()]);
    disk.remount();
    second.peer.startNode();
    await until('the word of the peer', () => second.peer.log('node').includes('data.locked'));
    typing('key', 'unlock');
    await until('the peer', () =>
      second.peer.status().then(
        () => true,
        () => false,
      ),
    );
    await second.peer.holdfast('cluster', 'recover', '--yes');
    await second.peer.ready();
    await second.peer.startMount();
    expect(readFileSync(join(second.peer.mountPath, PLANTED.volume, 'large')).equals(LARGE)).toBe(
      true,
    );
  });
});

describe('a disk that is added to an encrypted host', { tags: 'long' }, () => {
  it('is encrypted too, follows a change of the key, and is the only one that is out without its own', async () => {
    const [added, plain] = [
      new EncryptingDisk(join(root, 'added')),
      new EncryptingDisk(join(root, 'other'), '^encrypt'),
    ];
    const { peer, place } = await newPeer(4);
    onTestFinished(async () => {
      await peer.stop();
      await Promise.all([added.close(), plain.close()]);
    });
    await peer.holdfast('init', ...place, '--key-file', newKey('first'));
    peer.startNode();
    await peer.ready();
    await peer.startMount();
    await expect(peer.holdfast('disk', 'add', plain.path, '--class', 'ssd')).rejects.toThrow(
      'cannot encrypt',
    );
    const asked = callAdmin(peer, 'POST', '/v1/disks', { path: plain.path, class: 'ssd' });
    await expect(asked).rejects.toThrow("this host's data is encrypted");
    await peer.holdfast('disk', 'add', added.path, '--class', 'ssd');
    await peer.holdfast('disk', 'drain', peer.dataDirectory);
    await peer.holdfast('volume', 'create', 'v');
    const file = join(peer.mountPath, 'v', 'large');
    writeFileSync(file, LARGE, { flush: true });
    expect(await peer.holdfast('key', 'change', '--new-key-file', newKey('second'))).toContain(
      added.path,
    );
    const own = newKey('own');
    await peer.holdfast('key', 'change', join(added.path, 'chunks'), '--new-key-file', own);
    await peer.stop();
    added.remount();
    expect(added.find([PLANTED.large, 'clusterId'])).toEqual(['clusterId']);
    renameSync(own, `${own}.away`);
    await expect(
      peer.holdfast('volume', 'export', '--offline', peer.dataDirectory),
    ).rejects.toThrow('is locked');
    peer.startNode();
    await peer.ready();
    expect(await peer.holdfast('disk', 'ls')).toMatch(
      /missing.*is locked: cannot read the key file/,
    );
    renameSync(`${own}.away`, own);
    await until('the disk', async () => (await peer.status()).nodes[0]?.disks?.[1]?.state === 'up');
    await peer.startMount();
    expect(readFileSync(file).equals(LARGE)).toBe(true);
    expect(await peer.holdfast('status')).toContain('encryption at rest: h4 fscrypt');
  });
});

describe('an encrypted host that has lost its data', { tags: 'long' }, () => {
  it('is told to join with a key, and takes no data that it could not unlock again', async () => {
    const { peer, place } = await newPeer(5);
    const [key, notes] = [newKey('former'), join(root, 'notes')];
    const empty = (): void => {
      for (const name of readdirSync(peer.dataDirectory))
        rmSync(join(peer.dataDirectory, name), { recursive: true });
    };
    await peer.holdfast('init', ...place, '--key-file', key);
    await noteMembership(peer.dataDirectory, notes);
    empty();
    await expect(refuseLostMember(peer.dataDirectory, notes)).rejects.toThrow('--key-file KEYFILE');
    renameSync(key, `${key}.away`);
    await expect(peer.holdfast('init', ...place)).rejects.toThrow('locked after the next boot');
    renameSync(`${key}.away`, key);
    await peer.holdfast('init', ...place);
  });
});

describe('init with a key', { tags: 'long' }, () => {
  async function refused(directory: string, ...options: string[]): Promise<string> {
    const before = readdirSync(directory);
    const { status, stderr } = await holdfast(['--data', directory, 'init', ...options]);
    expect(status).not.toBe(0);
    expect(readdirSync(directory)).toEqual(before);
    return stderr;
  }

  it('refuses what would not protect, or could not be opened again, and changes nothing', async () => {
    const key = ['--key-file', newKey('good')];
    const empty = join(disk.path, 'empty');
    mkdirSync(empty);
    expect(await refused(empty, '--key-file', newKey('near', disk.path))).toContain(
      'on the same disk',
    );
    expect(await refused(empty, '--key-command', 'head -c 32 /dev/urandom')).toContain(
      'another key each time',
    );
    expect(await refused(empty, '--key-file', '')).toContain('is empty');
    writeFileSync(join(empty, 'file'), '');
    expect(await refused(empty, ...key)).toContain('is not empty');
    const plain = new EncryptingDisk(join(root, 'plain'), '^encrypt');
    onTestFinished(() => plain.close());
    expect(await refused(plain.path, ...key)).toContain('the top of its file system');
    mkdirSync(join(plain.path, 'data'));
    expect(await refused(join(plain.path, 'data'), ...key)).toContain('tune2fs -O encrypt');
  });
});
