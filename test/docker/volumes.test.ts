import { rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { checkDashboard } from '../dashboard/installed.ts';
import { packDebian13 } from '../lab/debian-13.ts';
import type { Host } from '../lab/host.ts';
import { Lab } from '../lab/lab.ts';
import { waitFor } from '../lab/processes.ts';
import { packRootfs } from '../lab/rootfs.ts';
import { expectBlockVolumeMoves } from './block-volume.ts';
import { expectDemoWorks } from './compose-demo.ts';
import { expectOnlyHostPathsWritten } from './container-paths.ts';
import { expectContainerReloads } from './inotify.ts';
import { expectOtherOptionsRefused } from './other-options.ts';
import {
  expectDatabaseKeptToOneHost,
  expectPartialCopyRefused,
  expectReplicasFindAllFiles,
} from './replicas.ts';
import { expectStartsAtBoot, expectStrandedFound } from './restarts.ts';
import {
  expectOneReplicaServes,
  expectSecondRunRefused,
  expectUpdatesLoseNoRow,
} from './second-server.ts';
import { expectMoveIn, expectTakeOver } from './take-over.ts';
import { expectKilledUpgradeFinished, expectUpgradeInPlace } from './upgrade-in-place.ts';

const PROJECT = fileURLToPath(new URL('../..', import.meta.url));
const COMPOSE = ['docker-compose', '-p', 'holdfast', '-f', join(PROJECT, 'docker/compose.yaml')];
const BASE = 'holdfast-base:1';
/** The Dockerfile's own base. */
const DEBIAN = 'debian:13-slim';
const IMAGE = 'holdfast:test';
const PATIENT = { timeoutMs: 280_000 };
/** The second host keeps its data there. */
const ELSEWHERE = { HOLDFAST_DATA: '/mnt/disk/data' };

describe('Docker volumes on three hosts', () => {
  let lab: Lab;
  let join_: Record<string, string>;
  const host = (number: number): Host => lab.host(number);
  const tar = join(tmpdir(), `holdfast-docker-test-${process.pid}.tar`);
  const debianTar = `${tar}.debian`;

  /** A command of the compose file that every host shares. */
  function compose(
    target: Host,
    command: readonly string[],
    more: Record<string, string> = {},
  ): ReturnType<Host['exec']> {
    const env = {
      HOLDFAST_IMAGE: IMAGE,
      HOLDFAST_ADDRESS: target.address,
      HOLDFAST_NAME: target.name,
      ...(target.number === 2 && ELSEWHERE),
      ...more,
    };
    return target.exec([...COMPOSE, ...command], {
      env: { ...process.env, ...env },
      timeoutMs: 180_000,
    });
  }

  /** Starts a host's peer, mount and volume driver. */
  async function composeUp(target: Host, join: Record<string, string>): Promise<void> {
    await compose(target, ['up', '-d'], join);
    if (join['HOLDFAST_JOIN_TOKEN'] === undefined)
      await compose(target, ['exec', '-T', 'holdfast', 'holdfast', 'init']);
    await waitFor(`the driver on ${target.name}`, () => hasDriver(target), 90_000);
  }

  async function hasDriver(target: Host): Promise<boolean> {
    const listed = await target.docker(['volume', 'create', '-d', 'holdfast', 'probe'], {
      check: false,
    });
    return listed.status === 0;
  }

  /** When the cluster takes over 1.5 s, as on a busy machine, Docker gets the last known list. */
  const volumesOn = async (number: number): Promise<string[]> =>
    (await host(number).docker(['volume', 'ls', '-q'])).stdout.split('\n');

  const inContainer = (
    target: Host,
    command: string,
    volume = 'data',
  ): Promise<{ stdout: string }> =>
    target.docker(['run', '--rm', '-v', `${volume}:/data`, BASE, 'sh', '-c', command]);

  beforeAll(async () => {
    await packDebian13(debianTar);
    [lab] = await Promise.all([
      Lab.up({ hosts: 3 }),
      packRootfs(tar, { node: 'program', programs: ['/usr/bin/id', '/usr/bin/flock'] }),
    ]);
    await lab.image(BASE, tar);
    await host(1).docker(['import', debianTar, DEBIAN], { timeoutMs: 280_000 });
    const build = ['build', '-q', '-f', join(PROJECT, 'docker/Dockerfile'), '-t', IMAGE, PROJECT];
    await host(1).docker(build, {
      timeoutMs: 280_000,
      env: { ...process.env, DOCKER_BUILDKIT: '0' },
    });
    await lab.share(IMAGE, host(1));
    // Or the peers' first syncs would wait for the image's files.
    await Promise.all(lab.hosts.map((one) => one.exec(['sync', '-f', '/var/lib/docker'], PATIENT)));
    await composeUp(host(1), {});
    const made = await compose(host(1), ['exec', '-T', 'holdfast', 'holdfast', 'token', 'create']);
    join_ = {
      HOLDFAST_JOIN_TOKEN: made.stdout.trim(),
      HOLDFAST_JOIN_PEER: `${host(1).address}:7400`,
    };
    await composeUp(host(2), join_);
    await composeUp(host(3), join_);
    await host(1).exec(['holdfast', 'status', '--wait'], PATIENT);
  }, 600_000);

  afterAll(async () => {
    for (const path of [tar, debianTar]) rmSync(path, { force: true });
    await lab?.down();
  });

  it('shows on every host what a container wrote on one', async () => {
    await host(1).docker(['volume', 'create', '-d', 'holdfast', '-o', 'size=1G', 'data']);
    await inContainer(host(1), 'echo hello >/data/greeting');
    for (const number of [2, 3]) {
      await expect.poll(() => volumesOn(number)).toContain('data');
      expect((await inContainer(host(number), 'cat /data/greeting')).stdout).toBe('hello\n');
    }
    const df = await inContainer(host(3), "df -P /data | tail -1 | awk '{print $2}'");
    expect(Number(df.stdout)).toBe(1024 * 1024);
  });

  it('tells a container by inotify what one on another host has changed', () =>
    expectContainerReloads(host(1), host(2), BASE));

  it('takes a block volume from host to host', () =>
    expectBlockVolumeMoves([host(1), host(2)], BASE));

  it('serves the dashboard to who has a link', () => checkDashboard(host(2), host(1)));

  it(
    'keeps a second host from a database whose volume was made without access=single',
    { tags: 'long' },
    () => expectDatabaseKeptToOneHost(lab, BASE),
  );

  it('refuses a second server that is run on a block volume', () =>
    expectSecondRunRefused(host(1), BASE, 'block'));

  it('lets no second server lose rows of a block volume in a rolling update', async () => {
    await lab.ready();
    await expectUpdatesLoseNoRow(host(1), BASE, 'block');
  });

  it('keeps a second server off a file volume, too', { tags: 'long' }, async () => {
    await expectSecondRunRefused(host(1), BASE, 'file');
    await expectUpdatesLoseNoRow(host(1), BASE, 'file');
  });

  it.for(['file', 'block'])(
    'lets no second server start on an empty %s volume',
    { tags: 'long' },
    (type) => expectOneReplicaServes(host(1), BASE, type),
  );

  it(
    'gives all files of the image to replicas that start together on an empty volume',
    { tags: 'long' },
    () => expectReplicasFindAllFiles(lab, BASE),
  );

  it('is a global driver, refuses unknown options, and other ones for a volume if told to', async () => {
    const format = '{{.Scope}} {{.Driver}}';
    const scope = await host(2).docker(['volume', 'inspect', '-f', format, 'data']);
    expect(scope.stdout.trim()).toBe('global holdfast');
    const create = ['volume', 'create', '-d', 'holdfast', '-o', 'sise=1G', 'other'];
    const refused = await host(2).docker(create, { check: false });
    expect(refused.status).not.toBe(0);
    expect(refused.stderr).toMatch(/size/);
    await expectOtherOptionsRefused(host(2));
  });

  it('makes a volume as a clone of a snapshot, and either goes on by itself', async () => {
    const holdfast = (...args: string[]): Promise<unknown> =>
      host(1).exec([...COMPOSE, 'exec', '-T', 'holdfast', 'holdfast', ...args], {
        env: { ...process.env, HOLDFAST_IMAGE: IMAGE },
      });
    await holdfast('snapshot', 'create', 'data@then');
    await inContainer(host(2), 'echo later >/data/greeting');
    const from = ['-o', 'from=data@then'];
    await host(3).docker(['volume', 'create', '-d', 'holdfast', ...from, 'copy']);
    const seen = await inContainer(
      host(3),
      'cat /data/greeting; echo mine >/data/greeting',
      'copy',
    );
    expect(seen.stdout).toBe('hello\n');
    expect((await inContainer(host(1), 'cat /data/greeting', 'copy')).stdout).toBe('mine\n');
    expect((await inContainer(host(1), 'cat /data/greeting')).stdout).toBe('later\n');
    await host(2).docker(['volume', 'rm', 'copy']);
  });

  it('gives a removed volume back to containers, with its data', async () => {
    await host(2).docker(['volume', 'rm', 'data']);
    await expect.poll(() => volumesOn(3)).not.toContain('data');
    await compose(host(1), ['exec', '-T', 'holdfast', 'holdfast', 'trash', 'restore', 'data']);
    expect((await inContainer(host(3), 'cat /data/greeting')).stdout).toBe('later\n');
  });

  it('writes results to the host, and not into its own container', { tags: 'long' }, () =>
    expectOnlyHostPathsWritten(host(1)),
  );

  it('makes a volume from a backup, which a container gets when it is complete', {
    tags: 'long',
  }, async () => {
    const holdfast = (...args: string[]): ReturnType<Host['exec']> => {
      const password = ['-e', 'HOLDFAST_BACKUP_PASSWORD=pass word'];
      return host(1).exec(
        [...COMPOSE, 'exec', '-T', ...password, 'holdfast', 'holdfast', ...args],
        { env: { ...process.env, HOLDFAST_IMAGE: IMAGE } },
      );
    };
    const add = (place: string) =>
      holdfast('backup', 'repo', 'add', 'vault', '--repo', place, '--init', '--on', 'all');
    await expect(add('/mnt/cluster/data/r')).rejects.toThrow('is in a volume of Holdfast');
    await add('/mnt/vault');
    await holdfast('backup', 'create', 'data', '--repo', 'vault');
    // The host that restores gets a copy, as if both had mounted the directory.
    const packed = await host(1).exec(['sh', '-c', 'tar -C /mnt -c vault | base64']);
    await host(2).exec(['sh', '-c', 'base64 -d | tar -C /mnt -x'], { input: packed.stdout });
    const from = ['-o', 'from-backup=vault:data'];
    await host(2).docker(['volume', 'create', '-d', 'holdfast', ...from, 'again']);
    expect((await inContainer(host(2), 'cat /data/greeting', 'again')).stdout).toBe('later\n');
    expect((await inContainer(host(3), 'cat /data/greeting', 'again')).stdout).toBe('later\n');
    const state = await host(3).docker([
      'volume',
      'inspect',
      '-f',
      '{{.Status.madeFrom}}',
      'again',
    ]);
    expect(state.stdout.trim()).toBe('vault:data');
    await host(2).docker(['volume', 'rm', 'again']);
  });

  it('takes over a local volume, whatever dies', { tags: 'long' }, () =>
    expectTakeOver([host(2), host(3)], BASE, (...args) =>
      compose(host(2), ['exec', '-T', 'holdfast', 'holdfast', ...args]),
    ),
  );

  it(
    "moves any directory and a running container's volume in, by the host's command",
    { tags: 'long' },
    () => expectMoveIn(host(2), BASE),
  );

  it('is not rolled back under a container, unless it is forced: then what it has open is stale', {
    tags: 'long',
  }, async () => {
    const holdfast = (...args: string[]): ReturnType<Host['exec']> =>
      host(1).exec([...COMPOSE, 'exec', '-T', 'holdfast', 'holdfast', ...args], {
        env: { ...process.env, HOLDFAST_IMAGE: IMAGE },
        check: false,
      });
    await host(1).docker(['volume', 'create', '-d', 'holdfast', 'rolled']);
    await inContainer(host(1), 'echo then >/data/f', 'rolled');
    await holdfast('snapshot', 'create', 'rolled@then');
    await inContainer(host(3), 'echo now >/data/f', 'rolled');
    const script =
      'exec 3>>/data/f; touch /tmp/open; until [ -e /tmp/go ]; do sleep 0.1; done; (echo late >&3) && echo written; cat /data/f';
    const run = ['run', '-d', '--name', 'roller', '-v', 'rolled:/data', BASE, 'sh', '-c', script];
    await host(2).docker(run);
    const inside = (...command: string[]): ReturnType<Host['docker']> =>
      host(2).docker(['exec', 'roller', ...command], { check: false });
    await waitFor(
      'the open file',
      async () => (await inside('test', '-e', '/tmp/open')).status === 0,
      30_000,
    );
    const refused = await holdfast('snapshot', 'rollback', 'rolled@then');
    expect([refused.status, refused.stderr]).toEqual([
      5,
      expect.stringMatching(/in use on .*--force/),
    ]);
    expect((await inside('cat', '/data/f')).stdout).toBe('now\n');
    const forced = await holdfast('snapshot', 'rollback', 'rolled@then', '--force');
    expect([forced.status, forced.stderr]).toEqual([0, '']);
    await inside('touch', '/tmp/go');
    await host(2).docker(['wait', 'roller']);
    const { stdout, stderr } = await host(2).docker(['logs', 'roller']);
    expect(stdout).toBe('then\n');
    expect(stderr).toMatch(/Stale file handle/);
    await host(2).docker(['rm', 'roller']);
    expect((await inContainer(host(3), 'cat /data/f', 'rolled')).stdout).toBe('then\n');
  });

  it('ends the containers of a host that was cut off before they write again, and starts those with a policy', async () => {
    await host(1).docker(['volume', 'create', '-d', 'holdfast', 'taken']);
    const script =
      'exec 3>>/data/f; flock 3; touch /tmp/open; while sleep 0.01; do [ -e /tmp/go ] && echo late >>/data/f; done';
    const run = ['run', '-d', '--name', 'owner', '-v', 'taken:/data', BASE, 'sh', '-c', script];
    await host(3).docker(run);
    const inside = (...command: string[]): ReturnType<Host['docker']> =>
      host(3).docker(['exec', 'owner', ...command], { check: false });
    const isOpen = async (): Promise<boolean> =>
      (await inside('test', '-e', '/tmp/open')).status === 0;
    await waitFor('the lock', isOpen, 30_000);
    const kept = ['--restart', 'always', '--name', 'kept', '-v', 'taken:/data', BASE];
    await host(3).docker(['run', '-d', ...kept, 'sh', '-c', 'echo up; exec sleep 600']);
    await lab.partition(host(3));
    try {
      // Waits for the lock, which is free when the lease of the other host has ended.
      await inContainer(host(1), 'flock /data/f sh -c "echo successor >/data/f"', 'taken');
      await inside('touch', '/tmp/go');
    } finally {
      await lab.heal();
    }
    expect((await host(3).docker(['wait', 'owner'])).stdout).toBe('137\n');
    const isBack = async (): Promise<boolean> =>
      (await host(3).docker(['logs', 'kept'])).stdout === 'up\nup\n';
    await waitFor('the second start', isBack, 60_000);
    expect((await inContainer(host(3), 'cat /data/f', 'taken')).stdout).toBe('successor\n');
    await host(3).docker(['rm', '-f', 'owner', 'kept']);
    await host(1).docker(['volume', 'rm', 'taken']);
  });

  it('refuses to remove a volume that another host uses', async () => {
    await host(1).docker(['volume', 'create', '-d', 'holdfast', 'busy']);
    await host(1).docker(['run', '-d', '--name', 'user', '-v', 'busy:/data', BASE, 'sleep', '600']);
    const refused = await host(2).docker(['volume', 'rm', 'busy'], { check: false });
    expect(refused.status).not.toBe(0);
    expect(refused.stderr).toMatch(/h1/);
    await host(1).docker(['rm', '-f', 'user']);
    await host(2).docker(['volume', 'rm', 'busy']);
    await expect.poll(() => volumesOn(3)).not.toContain('busy');
  });

  it('fills an empty volume from the image, and takes and gives files by docker cp', async () => {
    const docker = async (...command: string[]): Promise<string> =>
      (await host(1).docker(command)).stdout;
    const seed =
      'mkdir /data; echo seed >/data/a; ln -s a /data/l; chmod 640 /data/a; chown 7:8 /data/a';
    await docker('run', '--name', 'seed', BASE, 'sh', '-c', seed);
    await docker('commit', 'seed', 'seeded:1');
    await docker('volume', 'create', '-d', 'holdfast', 'copied');
    await docker('run', '-d', '--name', 'copier', '-v', 'copied:/data', 'seeded:1', 'sleep', '600');
    expect((await inContainer(host(2), 'cat /data/l', 'copied')).stdout).toBe('seed\n');
    const kept = await host(2).exec(['stat', '-c', '%a %u %g', '/mnt/cluster/copied/a']);
    expect(kept.stdout).toBe('640 7 8\n');
    // The engine mounts a second time under the running container's id, and unmounts once.
    await host(1).exec(['sh', '-c', 'echo in >/tmp/in']);
    await docker('cp', '/tmp/in', 'copier:/data/in');
    await docker('cp', 'copier:/data/a', '/tmp/out');
    expect((await host(1).exec(['cat', '/tmp/out'])).stdout).toBe('seed\n');
    expect(await docker('exec', 'copier', 'cat', '/data/in')).toBe('in\n');
    for (const [number, words] of [
      [1, /in use/],
      [2, /in use on h1/],
    ] as const) {
      const refused = await host(number).docker(['volume', 'rm', 'copied'], { check: false });
      expect(refused.status).not.toBe(0);
      expect(refused.stderr).toMatch(words);
    }
    await docker('rm', '-f', 'copier', 'seed');
    await host(2).docker(['volume', 'rm', 'copied']);
  });

  it('keeps in containers what set-user-ID programs and devices give', {
    tags: 'long',
  }, async () => {
    await host(1).docker(['volume', 'create', '-d', 'holdfast', 'bits']);
    const make =
      'cp /usr/bin/id /data && chmod 4755 /data/id && mknod -m 666 /data/null c 1 3 && cat /data/null';
    await inContainer(host(1), make, 'bits');
    const run = ['run', '-d', '--name', 'older', '-u', '1000', '-v', 'bits:/data', BASE];
    await host(2).docker([...run, 'sleep', '600']);
    const inside = async (command: string): Promise<string> =>
      (await host(2).docker(['exec', 'older', 'sh', '-c', command])).stdout;
    const asNobody = ['setpriv', '--reuid', '65534', '--regid', '65534', '--clear-groups'];
    const outside = (...command: string[]): ReturnType<Host['exec']> =>
      host(2).exec([...asNobody, ...command], { check: false });
    const kill = 'kill -9 $(cat /run/holdfast/mounts/mnt_cluster/daemon.pid)';
    for (const daemon of ['first', 'next']) {
      if (daemon === 'next') await compose(host(2), ['exec', '-T', 'holdfast', 'sh', '-c', kill]);
      expect(await inside('/data/id -u && cat /data/null'), daemon).toBe('0\n');
      const opened = await outside('cat', '/mnt/cluster/bits/null');
      expect(opened.stderr, daemon).toMatch(/Permission denied/);
      const around = await outside('ls', '/run/holdfast/volumes/mnt_cluster/bits');
      expect(around.stderr, daemon).toMatch(/Permission denied/);
    }
    await host(2).docker(['rm', '-f', 'older']);
    await host(2).docker(['volume', 'rm', 'bits']);
  });

  it('keeps a running container working when the peer and the mount daemon are killed', async () => {
    const loop =
      'i=0; while :; do i=$((i+1)); echo $i >>/data/ticks || exit 1; sync /data/ticks; done';
    await host(2).docker([
      'run',
      '-d',
      '--name',
      'ticker',
      '-v',
      'data:/data',
      BASE,
      'sh',
      '-c',
      loop,
    ]);
    const ticks = async (): Promise<number> =>
      Number((await inContainer(host(3), 'wc -l </data/ticks || echo 0')).stdout);
    await waitFor('ticks', async () => (await ticks()) > 5, 60_000);
    const victims = {
      'the mount daemon': 'kill -9 $(cat /run/holdfast/mounts/mnt_cluster/daemon.pid)',
      'the peer':
        "for p in /proc/[0-9]*; do case \"$(tr '\\0' ' ' <$p/cmdline)\" in *' node --host-note ') kill -9 $(basename $p); exit;; esac; done; exit 1",
    };
    for (const [victim, kill] of Object.entries(victims)) {
      await host(2).exec([...COMPOSE, 'exec', '-T', 'holdfast', 'sh', '-c', kill], {
        env: { ...process.env, HOLDFAST_IMAGE: IMAGE },
      });
      const before = await ticks();
      await waitFor(
        `ticks after the end of ${victim}`,
        async () => (await ticks()) > before + 5,
        60_000,
      );
    }
    const state = await host(2).docker(['inspect', '-f', '{{.State.Running}}', 'ticker']);
    expect(state.stdout.trim()).toBe('true');
    await host(2).docker(['rm', '-f', 'ticker']);
  });

  it('keeps open files through an upgrade, and through the way back from a broken build', () =>
    expectUpgradeInPlace([host(2), host(3)], { holdfast: IMAGE, base: BASE }));

  it(
    'finishes an upgrade that was killed, in a volume that another host uses',
    { tags: 'long' },
    () => expectKilledUpgradeFinished([host(1), host(3)], { holdfast: IMAGE, base: BASE }),
  );

  it('serves no volumes on a host that lost its disk, until it has joined again', {
    tags: 'long',
  }, async () => {
    const lost = host(3);
    await host(1).docker(['volume', 'create', '-d', 'holdfast', 'safe']);
    await inContainer(host(1), 'echo safe >/data/f', 'safe');
    await compose(lost, ['stop']);
    await lost.exec(['find', '/var/lib/holdfast', '-mindepth', '1', '-delete']);
    await compose(lost, ['up', '-d'], join_);
    const command = /'holdfast (join TOKEN --peer \S+ --name h3 --address \S+)' here/;
    const logged = async (): Promise<string | undefined> =>
      command.exec((await compose(lost, ['logs', '--no-color'])).stdout)?.[1];
    await waitFor('what to do', async () => (await logged()) !== undefined, 60_000);
    const empty = ['run', '--rm', '-v', 'safe:/data', '--volume-driver', 'holdfast', BASE, 'true'];
    await expect(lost.docker(empty)).rejects.toThrow(/Holdfast is stopped or paused/);
    expect((await lost.exec(['ls', '-A', '/var/lib/holdfast', '/mnt/cluster'])).stdout).toBe(
      '/mnt/cluster:\n\n/var/lib/holdfast:\n',
    );
    // The name is free when the others have noticed that the old peer is gone.
    const peers = ['exec', '-T', 'holdfast', 'holdfast', 'node', 'ls'];
    const isDown = async (): Promise<boolean> =>
      /h3 .*\b(down|out)\b/.test((await compose(host(1), peers)).stdout);
    await waitFor('the old peer to be down', isDown, 60_000);
    const join = (await logged())?.replace('TOKEN', join_['HOLDFAST_JOIN_TOKEN'] ?? '') ?? '';
    await compose(lost, ['exec', '-T', 'holdfast', 'holdfast', ...join.split(' ')]);
    await waitFor('the driver again', () => hasDriver(lost), 90_000);
    expect((await inContainer(lost, 'cat /data/f', 'safe')).stdout).toBe('safe\n');
    // Only then can the cluster lose another host.
    const isWhole = async (): Promise<boolean> => {
      const ask = ['exec', 'holdfast', 'holdfast', '--json', 'status'];
      const { status, stdout } = await host(1).docker(ask, { check: false });
      // 6: the health is error, as while a shard has no leader.
      expect([0, 6]).toContain(status);
      const { shards } = JSON.parse(stdout) as {
        shards: { leader: number; members: unknown[] }[];
      };
      return shards.every(({ leader, members }) => leader !== 0 && members.length === 3);
    };
    await waitFor('three members in every shard', isWhole, 120_000);
  });

  it(
    'boots without waiting for the driver, and then starts what uses volumes',
    { tags: 'long' },
    () => expectStartsAtBoot(host(3), BASE),
  );

  it(
    'restarts or names the containers that a restart of Holdfast has left without their volume',
    { tags: 'long' },
    () => expectStrandedFound(host(3), BASE),
  );

  it('starts no container on a part of the files of an image', { tags: 'long' }, async () => {
    await expectPartialCopyRefused(lab, BASE);
    await waitFor('the driver again', () => hasDriver(host(3)), 90_000);
  });

  it('comes back after a crash of Docker', { tags: 'long' }, async () => {
    await host(3).engine.stop('SIGKILL');
    await host(3).engine.start();
    await waitFor('the driver again', () => hasDriver(host(3)), 90_000);
    await expect(inContainer(host(3), 'grep fuse.*holdfast /proc/mounts')).resolves.toBeDefined();
  });

  it('moves a Swarm service to another host, with its data, when its host loses power', async () => {
    await lab.ready();
    const mount = 'type=volume,volume-driver=holdfast,source=state,target=/data';
    const script =
      'hostname >>/data/starts; n=$(cat /data/n 2>/dev/null || echo 0); while :; do n=$((n+1)); echo $n >/data/new; sync /data/new; mv /data/new /data/n; done';
    const options = [
      '-d',
      '--no-resolve-image',
      '--endpoint-mode',
      'dnsrr',
      '--name',
      'keeper',
      '--mount',
      mount,
    ];
    await host(1).docker([
      'service',
      'create',
      ...options,
      '--constraint',
      'node.hostname!=h1',
      BASE,
      'sh',
      '-c',
      script,
    ]);
    const where = async (): Promise<string | undefined> => {
      const list = [
        'service',
        'ps',
        'keeper',
        '--filter',
        'desired-state=running',
        '--format',
        '{{.Node}} {{.CurrentState}}',
      ];
      return /^(h\d) Running/m.exec((await host(1).docker(list, { check: false })).stdout)?.[1];
    };
    const count = async (): Promise<number> =>
      Number((await host(1).exec(['cat', '/mnt/cluster/state/n'], { check: false })).stdout);
    await waitFor(
      'the service',
      async () => (await where()) !== undefined && (await count()) > 10,
      120_000,
    );
    const inspect = ['exec', '-T', 'holdfast', 'holdfast', 'volume', 'inspect', 'state'];
    await waitFor(
      'the report of its container',
      async () =>
        /keeper\.1\.\w+ on h[23]\nservices: +keeper\n/.test(
          (await compose(host(1), inspect)).stdout,
        ),
      60_000,
    );
    const first = (await where()) ?? '';
    const acknowledged = await count();
    await lab.host(first).powercut();
    const second = first === 'h2' ? 'h3' : 'h2';
    await waitFor(`the service on ${second}`, async () => (await where()) === second, 150_000);
    await waitFor('progress', async () => (await count()) > acknowledged + 10, 60_000);
    const starts = await host(1).exec(['cat', '/mnt/cluster/state/starts']);
    expect(starts.stdout.trim().split('\n')).toHaveLength(2);
  });

  it('runs three peers on one machine from compose.demo.yaml', { tags: 'long' }, () =>
    expectDemoWorks(host(1), IMAGE),
  );
});
