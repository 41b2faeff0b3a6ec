/** `pnpm samples`: writes the samples of this build's highest feature level. It never overwrites those that are stored. */
import { ok } from 'node:assert';
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ClusterClient } from '@holdfast/client';
import {
  type CreateOptions,
  FEATURE_LEVEL,
  type FileSystem,
  type NodeReference,
  ROOT_INODE,
  type ShardId,
  type VolumeRecord,
} from '@holdfast/protocol';
import type { RunningPeer } from '../../packages/node/src/daemon.ts';
import { initCluster, joinCluster } from '../../packages/node/src/index.ts';
import { eventually } from '../../packages/node/src/testing/peers.ts';
import { facts } from '../../packages/registry/src/testing/registry-bench.ts';
import { createAuthority } from '../../packages/rpc/src/certificates.ts';
import { sealKey } from '../../packages/rpc/src/sealed-key.ts';
import { freePorts } from '../../packages/rpc/src/testing/free-ports.ts';
import { until } from '../demo/local-cluster.ts';
import { writeAddedDisks } from './added-disks.ts';
import { writeHostState } from './host-state.ts';
import { writePeerNotes } from './peer-notes.ts';
import { readSamples } from './read-samples.ts';
import { CALLER, command, formsAt, samplesOf, startSamplePeer } from './samples.ts';
import { writeTransfers } from './stored-shards.ts';

/** More than goes into the log with the metadata, so it becomes a chunk. */
const LARGE = 'a chunk of data, '.repeat(20_000);
const PAST_MS = 3 * 365 * 86_400_000;
const FILE = { kind: 'file', mode: 0o644, rdev: 0, target: '', exclusive: true } as const;
const WRITE = { append: false, killPrivileges: false };

async function makeFile(
  fileSystem: FileSystem,
  parent: NodeReference,
  name: string,
  text: string,
): Promise<NodeReference> {
  const { node } = await fileSystem.create(parent, name, FILE, CALLER);
  await fileSystem.write(node, 0, Buffer.from(text), WRITE, CALLER);
  return node;
}

/** Uses each kind of record. A new level adds here what it brings. */
async function fillVolume(fileSystem: FileSystem, top: NodeReference): Promise<void> {
  const make = async (name: string, options: Partial<CreateOptions>): Promise<NodeReference> =>
    (await fileSystem.create(top, name, { ...FILE, ...options }, CALLER)).node;
  const folder = await make('folder', { kind: 'directory', mode: 0o750 });
  await make('symlink', { kind: 'symlink', mode: 0o777, target: 'folder/small' });
  await make('fifo', { kind: 'fifo' });
  await make('empty-folder', { kind: 'directory' });
  await fileSystem.removeDirectory(top, 'empty-folder', CALLER);
  const small = await makeFile(fileSystem, top, 'draft', 'inline bytes');
  await fileSystem.rename(
    { parent: top, name: 'draft' },
    { parent: folder, name: 'small' },
    'replace',
    CALLER,
  );
  await fileSystem.link(small, top, 'link', CALLER);
  await fileSystem.setAttributes(small, { mode: 0o600, uid: 1_000, gid: 100 }, CALLER);
  for (const name of ['user.kept', 'user.gone'])
    await fileSystem.setXattr(small, name, Buffer.from('value'), { mode: 'set' }, CALLER);
  await fileSystem.removeXattr(small, 'user.gone', CALLER);
  const large = await makeFile(fileSystem, top, 'large', LARGE);
  await fileSystem.write(large, 100, Buffer.from('overwritten'), WRITE, CALLER);
  await fileSystem.allocate(
    large,
    { mode: 'punch', keepSize: true, offset: 8_192, length: 8_192 },
    CALLER,
  );
  await fileSystem.setAttributes(large, { size: 300_000 }, CALLER);
  await makeFile(fileSystem, top, 'removed', LARGE);
  await fileSystem.unlink(top, 'removed', CALLER);
}

/** Leaves volumes, a snapshot, a clone, a removed volume, a send stream and a backup. */
async function useCluster(root: string): Promise<void> {
  const client = await ClusterClient.connect({ dataDirectory: join(root, 'data') });
  const { number } = await client.volumes.create('files', { quotaBytes: 2 ** 30 });
  const [fileSystem, top] = [client.fileSystem(), { volume: number, ino: ROOT_INODE }];
  await fillVolume(fileSystem, top);
  await client.sync();
  await command(root, 'snapshot', 'create', 'files@first');
  await fileSystem.unlink(top, 'link', CALLER);
  await makeFile(fileSystem, top, 'later', 'after the snapshot');
  await client.volumes.clone('clone', 'files@first', {
    consistency: 'close-to-open',
    group: 'shop',
  });
  await client.call('registry.projects-note', { name: 'files', projects: ['shop'] });
  await client.volumes.create('block', { type: 'block', quotaBytes: 2 ** 24 });
  await client.volumes.create('removed', { class: 'hdd' });
  await client.volumes.remove('removed', { force: true });
  await client.snapshots.createGroup(['files', 'clone'], 'together');
  await client.volumes.attach('files', 'sample');
  await client.close();
  await command(root, 'volume', 'send', 'files@first', '-o', join(root, 'files.stream'));
  await command(root, 'backup', 'repo', 'init');
  await command(root, 'backup', 'create', 'files@first');
  await command(root, 'snapshot', 'schedule', 'set', 'bl*', 'none');
  await command(root, 'snapshot', 'schedule', 'set', 'other-*', '@yearly');
  await command(root, 'backup', 'schedule', 'rm', 'clone');
  await command(root, 'mirror', 'create', 'offsite', 'files', 'clone');
}

/** Leaves a restricted token, a client of it that has made a volume, and one that was removed. */
async function admitClients(root: string, port: number): Promise<void> {
  const token = (
    await command(
      root,
      'token',
      'create',
      '--volumes',
      'files:read,own:write',
      '--label',
      'readers',
    )
  ).trim();
  for (const name of ['reader', 'gone']) {
    const dataDirectory = join(root, '..', name);
    await joinCluster({ dataDirectory, token, peer: `127.0.0.1:${port}`, name, role: 'client' });
  }
  const reader = await ClusterClient.connect({ dataDirectory: join(root, '..', 'reader') });
  await reader.volumes.create('own', {});
  await reader.close();
  await command(root, 'client', 'rm', 'gone');
}

/** Ends a client as a killed mount daemon would end: with a lock, an intent log, and unsent changes in its journal. */
async function leaveUnsent(root: string): Promise<void> {
  const journalDirectory = join(root, 'mount/session');
  mkdirSync(journalDirectory, { recursive: true });
  const client = await ClusterClient.connect({
    dataDirectory: join(root, 'data'),
    journalDirectory,
  });
  const { number } = await client.volumes.create('journal', {});
  const [fileSystem, top] = [client.fileSystem(), { volume: number, ino: ROOT_INODE }];
  const { promise: isLeft, resolve, reject } = Promise.withResolvers<boolean>();
  const work = async (): Promise<void> => {
    const synced = await makeFile(fileSystem, top, 'synced', LARGE);
    const lock = { family: 'posix', type: 'write', start: 0, end: 9, owner: '1', pid: 1 } as const;
    await fileSystem.setLock(synced, lock, { wait: false }, CALLER);
    // The first syncs commit, until the peers have opened an intent log.
    do {
      await fileSystem.write(synced, 0, Buffer.from('synced'), WRITE, CALLER);
      await fileSystem.sync(synced, { dataOnly: true }, CALLER);
    } while (!client.hasUnsent(number));
    await makeFile(fileSystem, top, 'unsent', LARGE);
    const hasUnsent = client.hasUnsent(number);
    await client.abandon();
    resolve(hasUnsent);
    await new Promise(() => {});
  };
  client.inBulk(number, work).catch(reject);
  ok(await isLeft, 'the journal has no unsent changes');
}

/** Not by the command, since the new authority is to be made in the past too: see {@link beginCluster}. */
async function replaceAuthority({ core: { registry, identity, self, map } }: RunningPeer) {
  const next = await createAuthority(identity.clusterId, Date.now() - PAST_MS, 2);
  const { key = '' } = await registry.view({ view: 'peer-key', peer: self });
  const peers = [{ number: self, key, sealedKey: sealKey(next.key, key) }];
  const terms = { number: 2, cert: next.cert, waitMs: 60_000, peers, clients: [] };
  await registry.execute({ op: 'begin-authority', ...terms });
  await eventually('the authority is replaced', () => map.current?.authority?.step === 'done');
}

/** Leaves what failures do: an outage's snapshot, a group that was taken apart, and a half-restored volume. */
async function noteFailures({
  core: { registry, runInShard, volumes },
}: RunningPeer): Promise<void> {
  const { volume } = await registry.view({ view: 'volume', name: 'files' });
  ok(volume !== undefined);
  const { shard, number } = volume;
  await runInShard(shard, number, { op: 'snapshot-before-outage', outage: 1_000 });
  await registry.execute({
    op: 'note-group-run',
    kind: 'backup',
    volumes: [number],
    failure: 'why',
  });
  const locked = { name: 'locked', place: 's3:store.invalid/bucket' };
  await registry.execute({
    op: 'put-repository',
    repository: { ...locked, id: 'ab'.repeat(32), hosts: ['elsewhere'], lockDays: 30 },
    secrets: { password: 'sample', credentials: {} },
    replace: false,
  });
  await registry.execute({ op: 'note-lock', ...locked, lockedUntil: '2026-03-01T00:00:00.000Z' });
  await registry.execute({ op: 'ask-job', job: { kind: 'renew', repository: locked.name } });
  const half = await volumes.create('half', {});
  await registry.execute({
    op: 'mark-incomplete',
    volume: half.number,
    restore: 'a restore',
    kept: 'before',
  });
}

/** Leaves flattened clones of a deleted volume: one in its shard, and one that has borrowed its chunks. */
async function flattenClones(root: string, { core: { queryShard } }: RunningPeer): Promise<void> {
  const client = await ClusterClient.connect({ dataDirectory: join(root, 'data') });
  const origin = await client.volumes.create('origin', {});
  await makeFile(client.fileSystem(), { volume: origin.number, ino: ROOT_INODE }, 'shared', LARGE);
  await client.close();
  await command(root, 'snapshot', 'create', 'origin@base');
  for (const shard of ['1', '2'])
    await command(
      root,
      'volume',
      'create',
      `flat-${shard}`,
      '--from',
      'origin@base',
      '--shard',
      shard,
    );
  await command(root, 'volume', 'rm', 'origin', '--force');
  await command(root, 'trash', 'empty', 'origin');
  for (const shard of [1, 2] as ShardId[]) {
    const { number } = JSON.parse(
      await command(root, '--json', 'volume', 'inspect', `flat-${shard}`),
    ) as VolumeRecord;
    await until(
      'the clone is flat',
      async () => (await queryShard(shard, number, { view: 'generation' })).depth === 0,
    );
  }
}

/** Adds a volume shard, and a witness that never starts. */
async function grow({ core: { registry, self, map } }: RunningPeer): Promise<void> {
  await registry.execute({ op: 'add-shard', shard: 3 as ShardId, members: [self] });
  await eventually('the shard is open', () => map.current?.shards[3]?.isOpening !== true);
  const witness = { ...facts('witness'), isWitness: true } as const;
  await registry.execute({ op: 'register-peer', peer: witness, serial: 'ab' });
}

/** The cluster is made in the past, so that the samples can be read on a machine whose clock is behind. */
async function beginCluster(dataDirectory: string, port: number): Promise<void> {
  const { now } = Date;
  Date.now = () => now() - PAST_MS;
  await initCluster({ dataDirectory, name: 'sample', address: '127.0.0.1', port });
  Date.now = now;
}

async function writeArchive(scratch: string): Promise<string> {
  const [root, packed, archive] = [
    join(scratch, 'host'),
    join(scratch, 'packed'),
    join(scratch, 'tar'),
  ];
  const port = await freePorts();
  await beginCluster(join(root, 'data'), port);
  const peer = await startSamplePeer(root, port);
  try {
    await replaceAuthority(peer);
    await useCluster(root);
    await noteFailures(peer);
    await flattenClones(root, peer);
    await admitClients(root, port);
    await leaveUnsent(root);
    await grow(peer);
  } finally {
    await peer.close();
  }
  await writeHostState(root);
  await writePeerNotes(root);
  await writeAddedDisks(root);
  await writeTransfers(root, join(scratch, 'state'));
  // Logs and segments are mostly zeros.
  execFileSync('cp', ['-a', '--sparse=always', root, packed]);
  execFileSync('tar', [
    '-C',
    packed,
    '--sparse',
    '--exclude=*.sock',
    '--exclude=LOG*',
    '--owner=0',
    '--group=0',
    '-czf',
    archive,
    '.',
  ]);
  return archive;
}

const samples = samplesOf(FEATURE_LEVEL);
if (existsSync(samples.folder)) {
  console.error(
    `${samples.folder} exists, and what a level has stored never changes: raise FEATURE_LEVEL. Remove the folder only if that level was never released.`,
  );
  process.exit(1);
}
const scratch = mkdtempSync(join(tmpdir(), 'holdfast-samples-'));
try {
  const archive = await writeArchive(scratch);
  const contents = await readSamples(archive);
  ok(
    contents.volumes['journal']?.some(
      (line) => line.startsWith('/unsent: ') && line.includes(`${LARGE.length} bytes`),
    ),
    'the unsent changes are lost',
  );
  mkdirSync(samples.folder, { recursive: true });
  cpSync(archive, samples.archive);
  writeFileSync(samples.contents, `${JSON.stringify(contents, null, 2)}\n`);
  writeFileSync(samples.forms, `${JSON.stringify(formsAt(FEATURE_LEVEL), null, 1)}\n`);
  console.log(samples.folder);
} finally {
  rmSync(scratch, { recursive: true, force: true });
}
