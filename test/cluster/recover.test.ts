/** `holdfast cluster recover` with real processes, which are killed while a program writes. */
import { execFileSync, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { open, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { afterEach, expect, it } from 'vitest';
import { Wal } from '../../packages/consensus/src/index.ts';
import { LAUNCHER } from '../../packages/host/src/launcher.ts';
import {
  type LocalCluster,
  type LocalPeer,
  startLocalCluster,
  until,
} from '../demo/local-cluster.ts';

let cluster: LocalCluster;
afterEach(() => cluster?.close());

const LONG = { tags: 'long' };
const WRITER = join(import.meta.dirname, 'acknowledged-writer.ts');

/** Runs the writer in a directory. `acknowledged` is the last line whose fsync has returned. */
function startWriter(directory: string) {
  const child = spawn(process.execPath, [WRITER, directory], { stdio: ['pipe', 'pipe', 'ignore'] });
  let acknowledged = 0;
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    acknowledged += text.split('\n').length - 1;
  });
  return { acknowledged: () => acknowledged, ended: once(child, 'close') };
}

/** 'whole', 'wrong', or the code of the error that reading the file gives. */
function stateOf(path: string, expected: Buffer): Promise<string | undefined> {
  return readFile(path).then(
    (bytes) => (bytes.equals(expected) ? 'whole' : 'wrong'),
    (error: NodeJS.ErrnoException) => error.code,
  );
}

/** Checks that what is left is a prefix of what the writer did (P2), and returns its lines. */
async function linesLeft(directory: string, damaged: readonly string[] = []): Promise<number> {
  const lines = (await readFile(join(directory, 'log'), 'utf8')).split('\n').slice(0, -1);
  expect(lines).toEqual(lines.map((_, at) => `line ${at + 1}`));
  for (let line = 10; line < lines.length; line += 10) {
    const found = await stateOf(join(directory, `file-${line}`), Buffer.alloc(100_000, `${line},`));
    expect(found).toBe(damaged.includes(`/w/file-${line}`) ? 'EIO' : 'whole');
  }
  expect(existsSync(join(directory, `file-${Math.floor(lines.length / 10) * 10 + 10}`))).toBe(
    false,
  );
  return lines.length;
}

/**
 * Returns a number of acknowledged lines that the survivors are sure to have. Of the later ones, the
 * last may be only on the hosts that die. The writer goes on.
 */
async function untilSomeAreOn(
  survivors: readonly LocalPeer[],
  { acknowledged }: ReturnType<typeof startWriter>,
  volume = 'v',
): Promise<number> {
  await until('some lines', () => acknowledged() >= 100);
  const safe = acknowledged();
  // A snapshot brings all lines into the log.
  await cluster.peer(0).holdfast('snapshot', 'create', volume);
  const commits = async (peer: LocalPeer) => (await peer.status()).shards.map((one) => one.commit);
  const all = await Promise.all(cluster.peers.map(commits));
  await until('survivors that have them', async () =>
    (await Promise.all(survivors.map(commits))).every((own) =>
      all.every((other) => other.every((commit, shard) => (own[shard] ?? 0) >= commit)),
    ),
  );
  const before = acknowledged();
  await until('more lines', () => acknowledged() > before + 20);
  return safe;
}

function kill(...peers: readonly LocalPeer[]): Promise<unknown> {
  return Promise.all(peers.map((peer) => peer.killNode()));
}

it('makes a cluster of one host of three, refuses the lost ones, and grows again', async () => {
  cluster = await startLocalCluster({ peers: 3, mounts: false });
  const [left, lost, alsoLost] = [cluster.peer(0), cluster.peer(1), cluster.peer(2)];
  await Promise.all([cluster.untilSettled(), left.startMount()]);
  const volume = await cluster.volume('v');
  await expect(left.holdfast('cluster', 'recover', '--yes')).rejects.toThrow('nothing to recover');

  const writer = startWriter(join(volume, 'w'));
  const safe = await untilSomeAreOn([left], writer);
  await kill(lost, alsoLost);
  const found = await left.holdfast('cluster', 'recover');
  expect(found).toMatch(/are left: h1\n.*are lost: h2, h3\n/);
  expect(found).toContain('Nothing was changed');
  expect(readdirSync(left.dataDirectory).join()).not.toContain('recovery');
  expect(await left.holdfast('status')).toContain("'holdfast cluster recover'");

  expect(await left.holdfast('cluster', 'recover', '--yes')).toContain('is recovered, on h1');
  await writer.ended;
  const lines = await linesLeft(join(volume, 'w'));
  expect(lines).toBeGreaterThanOrEqual(safe);
  const data = randomBytes(3_000_000);
  await writeFile(join(volume, 'after'), data, { flush: true });
  expect((await stat(join(volume, 'after'), { bigint: true })).ino % 2n ** 40n).toBeGreaterThan(
    2n ** 30n,
  );

  // Together they are a majority of the old cluster.
  for (const peer of [lost, alsoLost]) peer.startNode();
  for (const peer of [lost, alsoLost])
    await expect(peer.ready()).rejects.toThrow(/recovered without this host.*to join again/);
  await expect(lost.holdfast('status')).rejects.toThrow('to join again');

  await cluster.rejoin(lost);
  await cluster.rejoin(alsoLost);
  await cluster.untilSettled();
  expect((await left.status()).nodes.map(({ number }) => number)).toEqual([1, 1001, 1002]);
  await kill(left);
  await lost.startMount();
  expect((await readFile(join(lost.mountPath, 'v/after'))).equals(data)).toBe(true);
  expect(await linesLeft(join(lost.mountPath, 'v/w'))).toBe(lines);
});

/** Kills one of two peers while a program writes on the other host. Not one acknowledged line may be missing. */
async function loseOneOfTwo(index: 0 | 1): Promise<void> {
  cluster = await startLocalCluster({ peers: 2, mounts: false });
  const [lost, left] = [cluster.peer(index), cluster.peer(1 - index)];
  await left.startMount();
  await until('a status that says that each has all', async () =>
    (await left.status()).reasons.every(({ message }) => message.includes('which has all')),
  );
  const directory = join(await cluster.volume('v', 1 - index), 'w');
  const writer = startWriter(directory);
  await until('some lines', () => writer.acknowledged() >= 100);
  await kill(lost, left);
  // The mount must not make up for what the peer lacks.
  await left.loseMount();
  await writer.ended;

  const archive = join(cluster.root, 'v.tar');
  await left.holdfast('volume', 'export', 'v', '-o', archive, '--offline', left.dataDirectory);
  execFileSync('tar', ['-C', cluster.root, '-xf', archive]);
  expect(await linesLeft(join(cluster.root, 'w'))).toBeGreaterThanOrEqual(writer.acknowledged());
  left.startNode();
  expect(await left.holdfast('cluster', 'recover', '--yes')).toContain('is recovered');
  await left.startMount();
  expect(await linesLeft(directory)).toBeGreaterThanOrEqual(writer.acknowledged());
}

it('gets all synced files from the second of two peers, offline too', () => loseOneOfTwo(0));

it('gets them from the first of two peers', LONG, () => loseOneOfTwo(1));

/** What `--json` prints, as far as the tests look at it. */
interface Recovered {
  readonly lostVolumes: readonly string[];
  readonly check: { readonly volumes: readonly { readonly damagedFiles: { path: string }[] }[] };
}

async function recoverOn(peer: LocalPeer): Promise<Recovered> {
  return JSON.parse(await peer.holdfast('--json', 'cluster', 'recover', '--yes')) as Recovered;
}

/** Whether a file in a peer's data directory has some text. */
function has({ dataDirectory }: LocalPeer, file: string, text: string): boolean {
  const path = join(dataDirectory, file);
  return existsSync(path) && readFileSync(path, 'utf8').includes(text);
}

/** Runs the command until a step shows on disk. Then it kills the command and all survivors. */
async function killAt(survivors: readonly LocalPeer[], isReached: () => boolean): Promise<void> {
  const args = ['--data', survivors[0]?.dataDirectory ?? '', 'cluster', 'recover', '--yes'];
  const command = spawn(LAUNCHER, args, { stdio: ['ignore', 'ignore', 'inherit'] });
  const ended = once(command, 'exit');
  // Some steps take only milliseconds.
  while (!isReached() && command.exitCode === null) await setTimeout(1);
  command.kill('SIGKILL');
  await Promise.all([ended, kill(...survivors)]);
  expect(isReached()).toBe(true);
  for (const peer of survivors) peer.startNode();
}

it('makes a cluster of two hosts of five, though it is killed at each step', LONG, async () => {
  cluster = await startLocalCluster({ peers: 5, mounts: false });
  const [left, alsoLeft] = [cluster.peer(1), cluster.peer(3)];
  const survivors = [left, alsoLeft];
  const lost = cluster.peers.filter((peer) => !survivors.includes(peer));
  await Promise.all([cluster.untilSettled(), left.startMount(), alsoLeft.startMount()]);
  const volume = await cluster.volume('v', 1, '--replicas', '1');
  // They are packed into about a dozen chunks, of which three in five lie on the hosts that die.
  const names = Array.from({ length: 150 }, (_, at) => `/f${at}`);
  const data = randomBytes(40_000);
  for (const name of names) await writeFile(volume + name, data, { flush: true });
  // Lines are moved into chunks meanwhile, and with three copies those could be lost too.
  await left.holdfast('volume', 'create', 'five', '--replicas', '5');
  const writer = startWriter(join(left.mountPath, 'five', 'w'));
  const safe = await untilSomeAreOn(survivors, writer, 'five');
  await kill(...lost);

  const steps = [
    () => has(alsoLeft, 'recovery.json', 'survivors'),
    () => has(alsoLeft, 'recovery.json', 'plan'),
    () => readdirSync(left.dataDirectory).some((name) => name.startsWith('before-recovery-1')),
    () => has(left, 'recovery.json', 'isApplied'),
    () => has(left, 'map.json', 'isFinished'),
  ];
  for (const isReached of steps) await killAt(survivors, isReached);
  await until('a status that tells of it', async () => {
    const status = await left.status().catch(() => undefined);
    return status?.reasons.some(({ code }) => code === 'recovery.unfinished') === true;
  });
  const { check } = await recoverOn(alsoLeft);
  await writer.ended;
  const voters = (await left.status()).shards.map(({ members }) => members.join());
  expect([...new Set(voters)]).toEqual(['2,4']);
  expect(has(left, 'map.json', '"incarnation":1,')).toBe(true);

  const damaged = check.volumes.flatMap(({ damagedFiles }) => damagedFiles.map(({ path }) => path));
  expect(damaged.length).toBeGreaterThan(0);
  const other = join(alsoLeft.mountPath, 'v');
  expect(await linesLeft(join(other, '../five/w'), damaged)).toBeGreaterThanOrEqual(safe);
  for (const name of names)
    expect(await stateOf(other + name, data)).toBe(damaged.includes(name) ? 'EIO' : 'whole');
  await writeFile(join(volume, 'after'), data, { flush: true });
  expect(await stateOf(join(other, 'after'), data)).toBe('whole');
  // The whole command can be repeated, too.
  await recoverOn(left);

  // While no survivor answers, the lost hosts go on as the old cluster. They may have been cut off only, so nothing stops them.
  await kill(...survivors);
  for (const peer of lost) peer.startNode();
  await Promise.all(lost.map((peer) => peer.ready()));
  for (const peer of survivors) peer.startNode();
  for (const peer of [left, ...lost])
    await until(`${peer.name} tells of the split`, async () => {
      const status = await peer.status().catch(() => undefined);
      return status?.reasons.some(({ code }) => code === 'cluster.split') === true;
    });
  await kill(...lost);
  expect(await stateOf(join(volume, 'after'), data)).toBe('whole');
});

it(
  'confuses nothing with what only the lost hosts knew, and names a lost volume',
  LONG,
  async () => {
    cluster = await startLocalCluster({ peers: 3, mounts: false });
    const [left, first, second] = [cluster.peer(2), cluster.peer(0), cluster.peer(1)];
    await Promise.all([cluster.untilSettled(), left.startMount()]);
    const volume = await cluster.volume('v', 2, '--shard', '1');
    const gone = await cluster.volume('gone', 2, '--shard', '2');
    const data = randomBytes(200_000);
    for (const place of [volume, gone]) await writeFile(join(place, 'old'), data, { flush: true });
    const repository = join(cluster.root, 'repository');
    const password = join(cluster.root, 'password');
    await writeFile(password, 'a password', { mode: 0o600 });
    const secret = ['--password-file', password];
    await first.holdfast('backup', 'repo', 'init', '--repo', repository, ...secret);
    await first.holdfast('backup', 'create', 'gone', '--repo', repository, ...secret);
    await cluster.untilSettled();

    // The survivor's peer misses what follows, but its mount takes part.
    await left.stopNode();
    await rm(join(volume, 'old'));
    await writeFile(join(volume, 'missed'), 'missed', { flush: true });
    await using missed = await open(join(volume, 'missed'), 'r+');
    const { ino } = await missed.stat({ bigint: true });
    await first.holdfast('volume', 'create', 'missed');
    const unknown = await cluster.addPeer();
    await kill(first, second, unknown);
    // As if it had never been a member of shard 2.
    const wal = await Wal.open({ disk: join(left.dataDirectory, 'raft/wal'), onFatal: () => {} });
    await wal.drop(2);
    await wal.close();
    await rm(join(left.dataDirectory, 'state/volumes'), { recursive: true });
    left.startNode({ HOLDFAST_ORPHAN_AGE: '1s' });

    expect(await left.holdfast('cluster', 'recover')).toContain('All of these volumes: gone.');
    expect((await recoverOn(left)).lostVolumes).toEqual(['gone']);
    await left.holdfast('volume', 'create', 'new');
    await writeFile(join(volume, 'new'), 'new', { flush: true });
    expect((await stat(join(volume, 'new'), { bigint: true })).ino).toBeGreaterThan(ino);
    await expect(missed.write('stale').then(() => missed.sync())).rejects.toThrow(
      /ESTALE|EIO|-116/,
    );
    expect((await readdir(volume)).sort()).toEqual(['new', 'old']);
    expect((await readdir(left.mountPath)).sort()).toEqual(['gone', 'new', 'v']);
    expect(await left.holdfast('volume', 'ls')).toMatch(/gone .* lost/);
    unknown.startNode();
    await expect(unknown.ready()).rejects.toThrow('recovered without this host');

    const searches = () => left.metric('holdfast_orphan_searches_total');
    const freed = () => left.metric('holdfast_orphan_chunks_freed_total');
    const before = await searches();
    await until('searches for unnamed chunks', async () => (await searches()) > before + 2);
    expect(await freed()).toBe(0);
    const { fix = '' } =
      (await left.status()).reasons.find(({ code }) => code === 'volume.lost') ?? {};
    const [remove = [], restore = []] = Array.from(
      fix.matchAll(/'holdfast (.*?)'/g),
      ([, line = '']) => line.split(' '),
    );
    await left.holdfast(...remove);
    await left.holdfast(...restore, ...secret);
    await until('the chunks of the lost volume are freed', async () => (await freed()) > 0);
    for (const place of [volume, gone])
      expect(await stateOf(join(place, 'old'), data)).toBe('whole');
  },
);
