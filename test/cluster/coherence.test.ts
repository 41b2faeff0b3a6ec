// @module-tag kernel
import { execFile } from 'node:child_process';
import {
  appendFileSync,
  chmodSync,
  closeSync,
  constants,
  existsSync,
  linkSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  readSync,
  renameSync,
  rmdirSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  unlinkSync,
  utimesSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { Acknowledger } from '../applications/processes.ts';
import { type LocalCluster, startLocalCluster } from '../demo/local-cluster.ts';
import { waitFor } from '../lab/processes.ts';
import { isLinuxFrom } from '../posix/support/linux-version.ts';
import { Probe } from '../posix/support/probe.ts';
import { SEED, useAtRandom } from '../posix/support/random-use.ts';
import { describeKeptBytes } from './kept-bytes.ts';
import { nameAtRandom } from './names-at-random.ts';

const run = promisify(execFile);

// Synchronous calls are fine here: the mounts are served by other processes.
describe('one truth on every host', () => {
  let cluster: LocalCluster;
  const on = (peer: number, ...names: string[]): string =>
    join(cluster.peer(peer).mountPath, 'v', ...names);
  beforeAll(async () => {
    cluster = await startLocalCluster({ peers: 3 });
    await cluster.volume('v');
    await cluster.volume('bytes');
  });
  afterAll(async () => {
    await cluster?.close();
  });

  describe('no call loses bytes:', () => {
    describeKeptBytes(
      (host) => join(cluster.peer(host).mountPath, 'bytes', 'f'),
      () => cluster.peer(0),
    );
  });

  it('shows names, contents, attributes and removals of one host to the next call of another', () => {
    for (let i = 0; i < 20; i++) {
      const [a, b] = [i % 3, (i + 1) % 3];
      writeFileSync(on(a, 'f'), `round ${i}`);
      expect(readFileSync(on(b, 'f'), 'utf8')).toBe(`round ${i}`);
      appendFileSync(on(b, 'f'), '!');
      expect(statSync(on(a, 'f')).size).toBe(`round ${i}!`.length);
      utimesSync(on(a, 'f'), 1, i);
      expect(statSync(on(b, 'f')).mtimeMs).toBe(i * 1000);
      renameSync(on(b, 'f'), on(b, `g${i}`));
      expect(existsSync(on(a, 'f'))).toBe(false);
      expect(readdirSync(on(a))).toContain(`g${i}`);
      unlinkSync(on(a, `g${i}`));
      expect(existsSync(on(b, `g${i}`))).toBe(false);
    }
  });

  it.each([1023, 1024, 1500])('reads a file that is in %i pieces', async (pieces) => {
    const name = `pieces-${pieces}`;
    const expected = Buffer.alloc(10 * pieces);
    const path = join(await cluster.volume(name), 'f');
    const file = openSync(path, 'w');
    for (let at = 0; at < expected.length; at += 20)
      writeSync(file, expected.fill('x', at, at + 10), at, 10, at);
    closeSync(file);
    truncateSync(path, expected.length);
    for (const { mountPath } of cluster.peers)
      expect(readFileSync(join(mountPath, name, 'f')).equals(expected)).toBe(true);
    rmSync(join(cluster.peer(0).mountPath, name), { recursive: true });
  });

  it('keeps what is mounted inside a volume, when another host changes it and when the daemon is killed', {
    tags: 'long',
  }, async () => {
    const here = await cluster.volume('nested');
    const there = join(cluster.peer(1).mountPath, 'nested');
    // In a name space of its own, as in a container. After some changes the volume is cached.
    const script = `
      for i in 1 2 3 4 5 6 7 8 9; do mkdir "$0/$i"; done
      mkdir -p "$0/a/b" && mount -t tmpfs none "$0/a/b" && touch "$0/a/b/inner"
      touch "$1/other"; ls "$0/a/b"
      kill -KILL $2; touch "$0/back" "$1/again"; ls "$0/a/b"`;
    const daemon = String(await cluster.peer(0).mountDaemonPid());
    const { stdout } = await run('unshare', ['-m', 'sh', '-ec', script, here, there, daemon]);
    await cluster.peer(0).holdfast('volume', 'rm', 'nested', '--force');
    expect(stdout).toBe('inner\ninner\n');
  });

  it('shows that a file was read, on this host at once and on others when the mount has ended', {
    tags: 'long',
  }, async () => {
    // A new daemon takes seconds to give up its cache: the unmount has to wait for that.
    process.kill(await cluster.peer(0).mountDaemonPid(), 'SIGKILL');
    writeFileSync(on(0, 'read'), 'x');
    utimesSync(on(0, 'read'), 1, 1);
    expect(readFileSync(on(1, 'read'), 'utf8')).toBe('x');
    const { atimeMs } = statSync(on(1, 'read'));
    expect(atimeMs).toBeGreaterThan(1000);
    await cluster.peer(1).stopMount();
    const seen = statSync(on(0, 'read'));
    await cluster.peer(1).startMount();
    expect(seen).toMatchObject({ atimeMs, mtimeMs: 1000 });
  });

  it('shows writes through an open descriptor to a descriptor that was open before', () => {
    const here = openSync(on(0, 'shared'), 'w+');
    const there = openSync(on(1, 'shared'), 'r+');
    const buffer = Buffer.alloc(64);
    for (let i = 0; i < 20; i++) {
      writeSync(here, `from here ${i};`, 0);
      expect(buffer.toString('utf8', 0, readSync(there, buffer, 0, 64, 0))).toMatch(
        `from here ${i};`,
      );
      writeSync(there, `and there ${i};`, 0);
      expect(buffer.toString('utf8', 0, readSync(here, buffer, 0, 64, 0))).toMatch(
        `and there ${i};`,
      );
    }
    truncateSync(on(2, 'shared'), 3);
    expect(readSync(here, buffer, 0, 64, 0)).toBe(3);
    closeSync(here);
    closeSync(there);
  });

  it('shows the same of a directory that all keep changing, and goes on caching beside it', {
    tags: 'long',
  }, async () => {
    await cluster.volume('site');
    const at = (peer: number, name: string): string =>
      join(cluster.peer(peer % 3).mountPath, 'site', name);
    mkdirSync(at(0, 'uploads'));
    writeFileSync(at(0, 'code'), 'old');
    let round = 0;
    const upload = (): void => {
      const [a, b] = [++round, round + 1];
      expect(existsSync(at(b, `uploads/${round}`))).toBe(false);
      writeFileSync(at(a, `uploads/${round}`), 'a');
      expect(readFileSync(at(b, `uploads/${round}`), 'utf8')).toBe('a');
      appendFileSync(at(a, `uploads/${round}`), 'b');
      renameSync(at(a, `uploads/${round}`), at(a, 'uploads/last'));
      expect(readFileSync(at(b, 'uploads/last'), 'utf8')).toBe('ab');
      expect(readdirSync(at(b, 'uploads'))).toEqual(['last']);
      expect(statSync(at(b, 'uploads')).mtimeMs).toBe(statSync(at(a, 'uploads')).mtimeMs);
    };
    const reader = cluster.peer(1);
    const requests = (): Promise<number> =>
      reader.mountMetric('holdfast_mount_request_seconds_count');
    const isCached = async (): Promise<boolean> => {
      upload();
      const before = await requests();
      for (let i = 0; i < 100; i++) statSync(at(1, 'code'));
      const hasNoCache = (await reader.mountMetric('holdfast_mount_no_cache_answers_total')) > 0;
      return hasNoCache && (await requests()) - before < 100;
    };
    await waitFor('the code to be cached', isCached, 120_000);
    for (let i = 0; i < 6; i++) upload();
    // The mount keeps the directory's mode for the kernel's permission checks.
    for (const mode of [0o777, 0o755, 0o777, 0o755]) {
      upload();
      chmodSync(at(round, 'uploads'), mode);
      for (const peer of [round, round + 1]) {
        const make = run('mktemp', ['-p', at(peer, 'uploads')], { uid: 1 });
        const outcome = await make.then(
          ({ stdout }) => unlinkSync(stdout.trim()) ?? 'made',
          String,
        );
        expect(outcome).toMatch(mode === 0o777 ? /^made$/ : /Permission denied/);
      }
    }
    renameSync(at(round, 'uploads'), at(round, 'moved'));
    expect(existsSync(at(round + 1, 'uploads'))).toBe(false);
    writeFileSync(at(0, 'code'), 'newer');
    expect(statSync(at(1, 'code')).size).toBe(5);
    await reader.holdfast('volume', 'rm', 'site', '--force');
  });

  it('keeps every file that three hosts make in turns, while their mount daemons are killed', {
    tags: 'long',
  }, async () => {
    await cluster.volume('turns');
    const at = (peer: number, name = ''): string =>
      join(cluster.peer(peer).mountPath, 'turns', 'all', name);
    mkdirSync(at(0));
    const made: string[] = [];
    const end = new AbortController();
    const writers = [0, 1, 2].map(async (peer) => {
      for (let file = 0; !end.signal.aborted; file++) {
        await writeFile(at(peer, `${peer}.${file}`), `${peer}.${file}`, { flag: 'wx' });
        made.push(`${peer}.${file}`);
      }
    });
    const killer = async (): Promise<void> => {
      for (const peer of cluster.peers) {
        const hasTurn = async (): Promise<boolean> =>
          (await peer.mountMetric('holdfast_mount_recalls_total')) > 10 &&
          (await peer.mountMetric('holdfast_mount_delegated_directories')) > 0;
        await waitFor(`a turn of ${peer.name}`, hasTurn, 120_000);
        process.kill(await peer.mountDaemonPid(), 'SIGKILL');
      }
    };
    await Promise.all([...writers, killer().finally(() => end.abort())]);
    for (const peer of [0, 1, 2]) expect(readdirSync(at(peer)).sort()).toEqual(made.toSorted());
    for (const [index, name] of made.entries())
      expect(readFileSync(at(index % 3, name), 'utf8')).toBe(name);
    await cluster.peer(0).holdfast('volume', 'rm', 'turns', '--force');
  });

  it('shows each change in a directory that one host holds to another host', async () => {
    const [holder, reader] = [cluster.peer(0), cluster.peer(1)];
    const here = join(await cluster.volume('busy'), 'task');
    const there = join(reader.mountPath, 'busy', 'task');
    for (const directory of [here, `${there}-2`]) mkdirSync(directory);
    onTestFinished(async () => {
      await holder.holdfast('volume', 'rm', 'busy', '--force');
    });
    const isHeld = async (): Promise<boolean> => {
      for (let i = 0; i < 10; i++)
        for (const path of [here, `${there}-2`]) writeFileSync(join(path, 'state'), 'old');
      return (await holder.mountMetric('holdfast_mount_delegated_directories')) > 0;
    };
    const looks = [
      (path: string, name: string) => existsSync(join(path, name)),
      (path: string) => readFileSync(join(path, 'state'), 'utf8'),
      (path: string) => statSync(join(path, 'state')).size,
    ];
    for (const [round, look] of looks.entries()) {
      const name = `${round}`;
      await waitFor('the directory to be held', isHeld, 120_000);
      for (const one of [name, 'state']) writeFileSync(join(here, one), 'newer');
      expect(look(there, name)).toBe(look(here, name));
    }
  });

  it('lets exactly one of three hosts create, link or make the same name', async () => {
    for (let i = 0; i < 10; i++) {
      const attempts = await Promise.allSettled(
        [0, 1, 2].map((peer) =>
          run('sh', ['-c', 'set -C; echo $1 >"$0"', on(peer, `once${i}`), String(peer)]),
        ),
      );
      const winners = attempts.flatMap((attempt, peer) =>
        attempt.status === 'fulfilled' ? [String(peer)] : [],
      );
      expect(winners).toHaveLength(1);
      expect(readFileSync(on(i % 3, `once${i}`), 'utf8').trim()).toBe(winners[0]);
      const made = await Promise.allSettled(
        [0, 1, 2].map((peer) => run('mkdir', [on(peer, `dir${i}`)])),
      );
      expect(made.filter((attempt) => attempt.status === 'fulfilled')).toHaveLength(1);
    }
  });

  it('keeps every line that three hosts append at once', async () => {
    const lines = 100;
    const script = `for i in $(seq ${lines}); do echo "$1 $i" >>"$0"; done`;
    await Promise.all(
      [0, 1, 2].map((peer) => run('sh', ['-c', script, on(peer, 'log'), `host${peer}`])),
    );
    const found = readFileSync(on(0, 'log'), 'utf8').trim().split('\n').sort();
    const expected = [0, 1, 2].flatMap((peer) =>
      Array.from({ length: lines }, (_, i) => `host${peer} ${i + 1}`),
    );
    expect(found).toEqual(expected.sort());
  });

  it('keeps an unlinked file readable where it is open, wherever it was unlinked', () => {
    writeFileSync(on(0, 'held'), 'still here');
    const held = openSync(on(1, 'held'), 'r+');
    unlinkSync(on(0, 'held'));
    const buffer = Buffer.alloc(64);
    expect(buffer.toString('utf8', 0, readSync(held, buffer, 0, 64, 0))).toBe('still here');
    writeSync(held, 'and writable', 0);
    expect(buffer.toString('utf8', 0, readSync(held, buffer, 0, 64, 0))).toBe('and writable');
    closeSync(held);
  });

  it('locks across hosts', async () => {
    writeFileSync(on(0, 'lock'), '');
    const holder = new Acknowledger('flock', [on(0, 'lock'), 'sh', '-c', 'echo locked; read line']);
    await holder.atLeast(1);
    await expect(run('flock', ['--nonblock', on(1, 'lock'), 'true'])).rejects.toThrow(/flock/);
    const waiter = run('flock', [on(2, 'lock'), 'echo', 'mine']);
    holder.child.stdin?.end('go\n');
    expect((await waiter).stdout).toBe('mine\n');
  });

  it('shows where a symbolic link leads after another host has replaced it', () => {
    for (const target of ['first', 'other', 'a-longer-one', 'x']) {
      symlinkSync(target, on(0, 'next'));
      renameSync(on(0, 'next'), on(0, 'current'));
      expect(readlinkSync(on(1, 'current'))).toBe(target);
    }
  });

  it('shows when a file was created, whatever is done to it, also in snapshots and clones', async (test) => {
    test.skip(!isLinuxFrom('6.6'), 'before Linux 6.6 the kernel does not ask for birth times');
    const bornAt = (path: string): bigint => statSync(path, { bigint: true }).birthtimeNs;
    const here = await cluster.volume('born');
    const there = join(cluster.peer(1).mountPath, 'born');
    closeSync(openSync(join(here, 'a'), 'w'));
    const created = statSync(join(here, 'a'), { bigint: true }).ctimeNs;
    expect(bornAt(join(here, 'a'))).toBe(created);
    writeFileSync(join(here, 'a'), 'changed');
    utimesSync(join(here, 'a'), 1, 1);
    renameSync(join(here, 'a'), join(here, 'b'));
    linkSync(join(here, 'b'), join(here, 'c'));
    await cluster.peer(0).holdfast('snapshot', 'create', 'born@then');
    const clone = await cluster.volume('reborn', 2, '--from', 'born@then');
    const places = [there, join(there, '.snapshots', 'then'), clone];
    const times = places.map((place) => bornAt(join(place, 'c')));
    for (const name of ['reborn', 'born'])
      await cluster.peer(0).holdfast('volume', 'rm', name, '--force');
    expect(times).toEqual([created, created, created]);
  });

  it('renames a file after a rename that the kernel has ended by itself, in a directory that another host keeps changing', {
    tags: 'long',
  }, async () => {
    const [renamer, other] = [new Probe(), new Probe()];
    onTestFinished(async () => {
      await Promise.all([renamer.close(), other.close()]);
    });
    const at = (peer: number, name: string): string => on(peer, 'renames', name);
    const touch = async (probe: Probe, path: string): Promise<void> =>
      probe.call('close', await probe.call('open', path, constants.O_CREAT));
    const RENAME_NOREPLACE = 1;
    mkdirSync(on(0, 'renames'));
    const noCacheAnswers = (): Promise<number> =>
      cluster.peer(0).mountMetric('holdfast_mount_no_cache_answers_total');
    // Only rounds count in which the directory is not cached any more.
    for (let round = 0, counted = 0; counted < 10; round++) {
      const before = await noCacheAnswers();
      const [w, x, y, z] = [`w${round}`, `x${round}`, `y${round}`, `z${round}`];
      await touch(renamer, at(0, x));
      linkSync(at(1, x), at(1, y));
      await renamer.call('renameat2', at(0, x), at(0, y), 0);
      await other.call('unlink', at(1, y));
      await renamer.call('renameat2', at(0, x), at(0, z), 0);

      await touch(other, at(1, w));
      const refused = renamer.call('renameat2', at(0, w), at(0, z), RENAME_NOREPLACE);
      await expect(refused).rejects.toMatchObject({ code: 'EEXIST' });
      await other.call('renameat2', at(1, z), at(1, x), 0);
      await renamer.call('renameat2', at(0, x), at(0, y), 0);
      expect([x, y].map((name) => existsSync(at(1, name)))).toEqual([false, true]);
      if ((await noCacheAnswers()) > before) counted++;
    }
  });

  it('keeps hard links, symbolic links and directories the same everywhere', () => {
    writeFileSync(on(0, 'one'), 'x');
    linkSync(on(1, 'one'), on(1, 'two'));
    expect(statSync(on(2, 'one')).nlink).toBe(2);
    expect(statSync(on(2, 'one')).ino).toBe(statSync(on(0, 'two')).ino);
    mkdirSync(on(2, 'tree'));
    writeFileSync(on(0, 'tree', 'leaf'), '');
    expect(() => rmdirSync(on(1, 'tree'))).toThrow(/ENOTEMPTY/);
    rmSync(on(1, 'tree'), { recursive: true });
    expect(existsSync(on(0, 'tree'))).toBe(false);
  });

  // Used by one host alone a volume is delegated to it; used by several it goes to and fro.
  it.each([
    ['one host', [0], 1_500],
    ['two hosts in turn', [0, 1], 60],
  ])(
    `answers as one file system does under random use by %s (HOLDFAST_SEED=${SEED})`,
    async (title, peers, rounds) => {
      const mirror = mkdtempSync('/tmp/holdfast-mirror-');
      try {
        const roots = peers.map((peer) => on(peer, title));
        mkdirSync(roots[0] ?? '');
        nameAtRandom(roots, mirror, { rounds, seed: SEED });
        const probes = peers.map(() => new Probe());
        const users = probes.map((probe, i) => ({ probe, path: join(roots[i] ?? '', 'contents') }));
        await useAtRandom(users, { rounds: peers.length === 1 ? rounds / 10 : rounds });
        await Promise.all(probes.map((probe) => probe.close()));
      } finally {
        rmSync(mirror, { recursive: true });
      }
    },
  );

  it.each([0, 1, 2])(
    'shows a volume that many look at nowhere when host %i has removed it',
    (by) => {
      const hosts = [0, 1, 2].map((host) => join(cluster.peer(host).mountPath, 'seen'));
      mkdirSync(hosts[0] ?? '');
      // More often than it takes until names are kept in memory, by mount and kernel.
      for (let i = 0; i < 300; i++)
        for (const path of hosts) expect(statSync(path).isDirectory()).toBe(true);
      rmdirSync(hosts[by] ?? '');
      for (const path of hosts) expect(existsSync(path)).toBe(false);
    },
  );

  it('does not give the list of volumes the link count of a directory without subdirectories', () => {
    expect(statSync(cluster.peer(0).mountPath).nlink).toBe(1);
  });

  it('shows a new volume everywhere at once, and its removal', () => {
    mkdirSync(join(cluster.peer(0).mountPath, 'fresh'));
    expect(readdirSync(cluster.peer(1).mountPath).sort()).toEqual(['bytes', 'fresh', 'v']);
    writeFileSync(join(cluster.peer(2).mountPath, 'fresh', 'a'), '');
    expect(() => rmdirSync(join(cluster.peer(1).mountPath, 'fresh'))).toThrow(/ENOTEMPTY/);
    unlinkSync(join(cluster.peer(1).mountPath, 'fresh', 'a'));
    rmdirSync(join(cluster.peer(1).mountPath, 'fresh'));
    expect(existsSync(join(cluster.peer(0).mountPath, 'fresh'))).toBe(false);
  });
});
