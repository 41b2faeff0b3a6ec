/** `holdfast volume move-in`: passes over a directory that is in use, and what a volume allows in between. */
import { execFileSync, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { ClusterClient } from '@holdfast/client';
import { DirectorySource } from '@holdfast/file-tree';
import { HoldfastError } from '@holdfast/protocol';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { hostMounts } from '../../packages/host/src/mounts/host-mounts.ts';
import { type MovedIn, moveIn } from '../../packages/volume-jobs/src/move-in/move-in.ts';
import { LAUNCHER } from '../demo/launcher.ts';
import { type LocalCluster, startLocalCluster, until } from '../demo/local-cluster.ts';
import { makeSampleTree } from '../trees/sample-tree.ts';
import { seeTree } from '../trees/whole-tree.ts';

const MIB = 2 ** 20;
const LONG = { tags: 'long' };
const TYPES = { file: [], block: ['--type', 'block', '--size', '64M'] } as const;

let cluster: LocalCluster;
beforeAll(async () => {
  cluster = await startLocalCluster({ peers: 1 });
});
afterAll(() => cluster?.close());

const holdfast = (...args: readonly string[]): Promise<string> => cluster.peer(0).holdfast(...args);
const pass = (name: string, source: string, ...options: readonly string[]): Promise<string> =>
  holdfast('volume', 'move-in', name, source, '--engine', '', ...options);
const passAsJson = async (...args: Parameters<typeof pass>): Promise<MovedIn> =>
  JSON.parse(await pass(...args, '--json')) as MovedIn;
const folderOf = (name: string): string => join(cluster.peer(0).mountPath, name);
const sh = (script: string, cwd: string): string =>
  execFileSync('bash', ['-ec', script], { cwd, encoding: 'latin1' });

/** A new directory, filled by a script. */
function directory(name: string, script = 'echo one >file'): string {
  const path = join(cluster.root, `source-${name}`);
  fs.mkdirSync(path);
  sh(script, path);
  return path;
}

async function expectSame(name: string, source: string): Promise<void> {
  await holdfast('volume', 'attach', name);
  try {
    const [copy, original] = [new DirectorySource(folderOf(name)), new DirectorySource(source)];
    expect(await seeTree(copy)).toEqual(await seeTree(original));
  } finally {
    await holdfast('volume', 'detach', name);
  }
}

/** What a pass in this process does besides. */
interface Disturbance {
  readonly isLast?: boolean;
  readonly onStep?: (step: string, client: ClusterClient) => void;
  readonly onCopied?: (files: number) => void;
  readonly signal?: AbortSignal;
}

async function disturbedPass(name: string, source: string, how: Disturbance): Promise<MovedIn> {
  const { dataDirectory } = cluster.peer(0);
  const { isLast = false, signal = new AbortController().signal } = how;
  const client = await ClusterClient.connect({ dataDirectory });
  const request = {
    name,
    directory: source,
    policy: {},
    mounts: hostMounts(dataDirectory),
    isLast,
  };
  return moveIn(client, request, {
    signal,
    onWarning() {},
    onStep(step) {
      how.onStep?.(step, client);
      return ({ files }) => step === 'copy' && how.onCopied?.(files);
    },
  }).finally(() => client.close());
}

/** Mounts an empty ext4 whose times are whole seconds. */
function coarseDirectory(name: string): string {
  const path = directory(name, '');
  sh(`truncate -s 16M ${path}.img; mkfs.ext4 -q -I 128 ${path}.img 2>&1`, path);
  execFileSync('mount', ['-o', 'loop', `${path}.img`, path]);
  onTestFinished(
    () => void execFileSync('sh', ['-c', '! mountpoint -q "$0" || umount "$0"', path]),
  );
  return path;
}

describe.each(['file', 'block'] as const)('a move into a %s volume', (type) => {
  it('brings all along, copies only changes, and makes the volume usable at the end', async () => {
    const [name, source] = [`whole-${type}`, directory(`whole-${type}`, '')];
    makeSampleTree(source);
    fs.writeFileSync(join(source, 'large'), randomBytes(4 * MIB));
    sh('setfattr -n trusted.old -v 1 large', source);
    const times = (): string => sh(`stat -c '%n %x %y %z' . plain noise deep deep/er up`, source);
    const before = times();
    expect(await pass(name, source, ...TYPES[type])).toMatch(/the stop will take about \d+ s/);
    expect(times()).toBe(before);
    await expect(holdfast('volume', 'attach', name)).rejects.toThrow(/being moved into.*--finish/);

    sh(
      'printf x | dd of=large bs=1 seek=70000 conv=notrunc status=none; touch -r noise large',
      source,
    );
    sh('rm -r deep/er third; mkdir third; mv pipe third; setfattr -n user.new -v 1 holes', source);
    sh('setfattr -x trusted.old large', source);
    const moved = await passAsJson(name, source, '--finish');

    expect(moved).toMatchObject({ isFinished: true, differing: 0, removed: 2, notKept: [] });
    expect(moved.writtenBytes).toBeLessThan(70_000);
    await expectSame(name, source);
  });

  it('goes on after a kill -9, and after the volume was found too small', LONG, async () => {
    const name = `killed-${type}`;
    const source = directory(name, 'for i in $(seq 20); do head -c 4M /dev/urandom >$i; done');
    await expect(pass(name, source, '--type', type, '--size', '64M')).rejects.toThrow(
      /is full: raise its limit/,
    );
    await holdfast('volume', 'set', name, 'size=512M');
    sh('head -c 200M /dev/urandom >large', source);
    const used = async (): Promise<number> => {
      const [volume] = (
        JSON.parse(await holdfast('--json', 'volume', 'ls')) as {
          name: string;
          usedBytes: number;
        }[]
      ).filter((one) => one.name === name);
      return volume?.usedBytes ?? 0;
    };
    const words = ['--data', cluster.peer(0).dataDirectory, 'volume', 'move-in', name, source];
    const killed = spawn(LAUNCHER, [...words, '--engine', ''], { stdio: 'ignore' });
    const ended = once(killed, 'exit');
    await until('the copy is under way', async () => (await used()) > 100 * MIB, 120_000);
    killed.kill('SIGKILL');
    await ended;
    await pass(name, source, '--finish');
    await holdfast('volume', 'attach', name);
    sh(`diff -r . ${folderOf(name)}`, source);
    await holdfast('volume', 'detach', name);
  });
});

it('does not miss a change of the same size within the same second', async () => {
  const source = coarseDirectory('coarse');
  const write = (text: string): void => fs.writeFileSync(join(source, 'file'), text);
  await holdfast('volume', 'create', 'coarse');
  await disturbedPass('coarse', source, {
    onStep(step) {
      if (step === 'compare') write('old');
      if (step === 'check') write('new');
    },
  });
  await pass('coarse', source, '--finish');
  expect(fs.readFileSync(join(folderOf('coarse'), 'file'), 'utf8')).toBe('new');
});

it('names what is written during the last pass, and leaves the volume unusable', async () => {
  const source = directory('busy', 'mkdir quiet; echo one | tee quiet/a quiet/b');
  await pass('busy', source);
  const onStep = (step: string): unknown =>
    step === 'check' && sh('echo two >quiet/a; rm quiet/b', source);
  await expect(disturbedPass('busy', source, { isLast: true, onStep })).rejects.toThrow(
    /"quiet\/a" has changed since it was copied\n {2}"quiet\/b" is only in the copy\nSomething still writes/,
  );
  await expect(holdfast('snapshot', 'create', 'busy@early')).rejects.toThrow('being moved into');
  await pass('busy', source, '--finish');
  await expectSame('busy', source);
});

describe('a move', LONG, () => {
  it('does not miss a store into a mapped page that is dirty already', async () => {
    const source = directory('mapped', 'head -c 4096 /dev/zero >file');
    const script = `import mmap, sys
file = open('file', 'r+b'); pages = mmap.mmap(file.fileno(), 0)
pages[:3] = b'old'; print(flush=True); sys.stdin.read(); pages[:3] = b'new'`;
    const writer = spawn('python3', ['-c', script], { cwd: source });
    onTestFinished(() => void writer.kill());
    await once(writer.stdout, 'data');
    await pass('mapped', source);
    await expect(pass('mapped', source, '--finish')).rejects.toThrow(
      `python3 (process ${writer.pid}) has "file" open for writing`,
    );
    writer.stdin.end();
    await once(writer, 'exit');
    await pass('mapped', source, '--finish');
    expect(fs.readFileSync(join(folderOf('mapped'), 'file'), 'latin1').slice(0, 3)).toBe('new');
  });

  it('does not read again what it had copied when it was stopped', async () => {
    const source = directory('stopped', 'for i in $(seq 200); do echo $i >$i; done');
    const stop = new AbortController();
    const onCopied = (files: number): unknown =>
      files >= 100 && stop.abort(new HoldfastError('EINTR', 'stopped'));
    await expect(
      disturbedPass('stopped', source, { onCopied, signal: stop.signal }),
    ).rejects.toThrow('stopped');
    const { copiedEntries } = await passAsJson('stopped', source);
    expect(copiedEntries).toBeGreaterThan(0);
    expect(copiedEntries).toBeLessThanOrEqual(100);
    expect(await passAsJson('stopped', source)).toMatchObject({ copiedEntries: 0, differing: 0 });
    expect(await passAsJson('stopped', source, '--checksum', '--finish')).toMatchObject({
      copiedEntries: 200,
      writtenBytes: 0,
    });
    await expectSame('stopped', source);
  });

  it('takes up later changes after a last pass has died while it moved the copy into place', async () => {
    const source = directory('late', 'echo one | tee a b');
    const onStep = (step: string, client: ClusterClient): void => {
      if (step !== 'check') return;
      const fileSystem = client.fileSystem();
      const rename = fileSystem.rename.bind(fileSystem);
      vi.spyOn(fileSystem, 'rename').mockImplementation((from, ...rest) =>
        from.name === 'b' ? Promise.reject(new Error('killed')) : rename(from, ...rest),
      );
    };
    await expect(disturbedPass('late', source, { isLast: true, onStep })).rejects.toThrow('killed');
    await expect(holdfast('volume', 'attach', 'late')).rejects.toThrow('being moved into');
    sh('echo two >a', source);
    await pass('late', source, '--finish');
    await expectSame('late', source);
    await expect(pass('late', source, '--finish')).rejects.toThrow('is not empty');
  });

  it('refuses another source, and the empty directory below a mount that is gone', async () => {
    const source = coarseDirectory('unmounted');
    await pass('unmounted', source);
    await expect(pass('unmounted', directory('other'))).rejects.toThrow(
      `is being moved in from ${source}`,
    );
    execFileSync('umount', [source]);
    await expect(pass('unmounted', source, '--finish')).rejects.toThrow('mount it again');
    execFileSync('mount', ['-o', 'loop,ro', `${source}.img`, source]);
    expect(await passAsJson('unmounted', source, '--finish')).toMatchObject({ copiedEntries: 0 });
  });

  it('does not take a mount below the source that is gone for a deletion', async () => {
    const source = directory('nested', 'mkdir innér');
    sh('mount -t tmpfs none innér; echo one >innér/file', source);
    await pass('nested', source).finally(() => sh('umount innér', source));
    await expect(pass('nested', source, '--finish')).rejects.toThrow(
      `${source}/innér is not mounted`,
    );
    expect(await passAsJson('nested', source, '--exclude', '/innér')).toMatchObject({ removed: 1 });
  });

  it('remembers what is left out, and names what somebody has put into the volume', async () => {
    const source = directory('filer', 'mkdir .snapshot; touch .snapshot/old file');
    await pass('filer', source, '--exclude', '.snapshot');
    expect(await passAsJson('filer', source)).toMatchObject({
      entries: 1,
      excluded: ['.snapshot'],
    });
    fs.writeFileSync(join(folderOf('filer'), 'stray'), '');
    await expect(pass('filer', source)).rejects.toThrow('somebody has put "stray" into');
    fs.rmSync(join(folderOf('filer'), 'stray'));
    await pass('filer', source, '--finish', '--exclude', '');
    await expectSame('filer', source);
  });

  it('names what a volume cannot take, and ends once that is left out', async () => {
    const source = directory('odd', 'mkdir .snapshots deep; touch -d 2300-01-01 deep/future');
    await expect(pass('odd', source)).rejects.toMatchObject({
      cause: { code: 1, stdout: expect.stringContaining('".snapshots" cannot be copied') },
    });
    await expect(pass('odd', source, '--finish')).rejects.toThrow(
      /".snapshots" cannot be copied.*\n.*--exclude/,
    );
    expect(await pass('odd', source, '--finish', '--exclude', '/.snapshots')).toMatch(
      /not kept: times of "deep\/future"\nvolume odd is ready/,
    );
  });

  it('is a reminder in the status, keeps other work off the volume, and survives the trash', async () => {
    const source = directory('resting');
    await pass('resting', source);
    const codesOf = (reasons: readonly { code: string; message: string }[]): string[] =>
      reasons.filter(({ message }) => message.includes("'resting'")).map(({ code }) => code);
    const status = () => cluster.peer(0).status();
    await until(
      'the reminder',
      async () => codesOf((await status()).reminders).includes('volume.moving-in'),
      120_000,
    );
    expect(codesOf((await status()).reasons)).toEqual([]);
    expect(await holdfast('volume', 'ls')).toMatch(/^resting .* incomplete /m);

    const [archive, stream] = [join(cluster.root, 'other.tar'), join(cluster.root, 'other.stream')];
    sh(`tar cf ${archive} .`, source);
    await holdfast('volume', 'create', 'sender');
    await holdfast('volume', 'send', 'sender', '-o', stream);
    for (const line of [
      `volume import resting ${archive}`,
      `volume receive resting -i ${stream}`,
      `volume export resting -o ${archive}`,
      'volume rename resting renamed',
      'snapshot create resting@early',
      'mirror create shop sender resting',
    ])
      await expect(holdfast(...line.split(' ')), line).rejects.toThrow('is being moved into');
    await expect(holdfast('volume', 'rm', 'resting')).rejects.toThrow('--force');

    await holdfast('volume', 'rm', 'resting', '--force');
    await holdfast('trash', 'restore', 'resting', '--as', 'back');
    expect(await passAsJson('back', source, '--finish')).toMatchObject({ copiedEntries: 0 });
    await expectSame('back', source);
    expect(JSON.parse(await holdfast('--json', 'snapshot', 'ls', 'back'))).toEqual([]);
  });

  it('makes no volume for a source that is none', async () => {
    const file = join(directory('bad'), 'file');
    await expect(pass('bad', `${file}-not`)).rejects.toThrow('this host has no directory');
    await expect(pass('bad', directory('empty', ''))).rejects.toThrow('if it is a mount, mount it');
    await expect(pass('bad', file)).rejects.toThrow('this host has no directory');
    await expect(pass('bad', 'uploads')).rejects.toThrow('give its path with a slash');
    await expect(pass('bad', cluster.root)).rejects.toThrow('where the volume itself is');
    await expect(pass(cluster.root, 'bad')).rejects.toThrow('the volume comes first');
    await expect(holdfast('volume', 'inspect', 'bad')).rejects.toThrow('no volume');
  });
});
