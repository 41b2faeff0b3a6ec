import { constants } from 'node:fs';
import * as fs from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Acknowledger, command } from '../applications/processes.ts';
import { type LocalCluster, LocalPeer, startLocalCluster, until } from '../demo/local-cluster.ts';
import { Probe } from '../posix/support/probe.ts';
import { codeOf } from './error-code.ts';
import { FarNetwork } from './far-network.ts';

const { O_CREAT, O_RDONLY, O_RDWR, O_SYNC } = constants;
const UNSYNCED = fileURLToPath(new URL('./unsynced-writer.ts', import.meta.url));
const SYNCED = fileURLToPath(new URL('./acknowledged-writer.ts', import.meta.url));
/** What a program gets from a file that is stale; for ESTALE Node.js has no name. */
const VOID = /^(EIO|ESTALE|UNKNOWN|Unknown system error -116)$/;

describe('a host that was cut off', () => {
  let cluster: LocalCluster;
  let network: FarNetwork;
  /** One near the cluster, two far away. */
  let mounts: readonly [LocalPeer, LocalPeer, LocalPeer];
  const probes: Probe[] = [];
  const at = (host: number, ...names: string[]): string =>
    join(mounts[host]?.mountPath ?? '', ...names);
  const probe = (): Probe => {
    const one = new Probe();
    probes.push(one);
    return one;
  };

  beforeAll(async () => {
    cluster = await startLocalCluster({ peers: 1 });
    const peer = cluster.peer(0);
    const { port, dataDirectory } = peer;
    network = await FarNetwork.make([port, port + 1]);
    const far = [2, 3].map((index) => {
      const mount = new LocalPeer(cluster.root, index, { port, discovery: false, dataDirectory });
      mount.through = network.command;
      return mount;
    });
    mounts = [peer, ...far] as unknown as typeof mounts;
    await Promise.all(far.map((mount) => mount.startMount()));
    await cluster.volume('v');
    await cluster.volume('w');
  });
  afterAll(async () => {
    network?.mend();
    await Promise.all(probes.map((one) => one.close()));
    await Promise.all(mounts?.slice(1).map((mount) => mount.stopMount()) ?? []);
    await cluster?.close();
    await network?.close();
  });

  it('goes on as if nothing had been when its lease has not ended', async () => {
    const program = probe();
    const fd = await program.call('open', at(1, 'v', 'short'), O_CREAT | O_RDWR);
    network.cut();
    const write = program.call('write', fd, Buffer.from('kept'), 0);
    await until('the write on its way', () => network.held > 0);
    network.mend();
    expect(await write).toBe(4);
    await program.call('close', fd);
    expect(await fs.readFile(at(0, 'v', 'short'), 'utf8')).toBe('kept');
  });

  it('that dies loses only the end of what it had not synced', async () => {
    const victim = mounts[2];
    const writer = new Acknowledger(process.execPath, [UNSYNCED, at(2, 'v', 'unsynced')]);
    // In a volume of its own: it syncs small changes, which the shard gets later.
    const log = new Acknowledger(process.execPath, [SYNCED, at(2, 'w', 'synced')]);
    await Promise.all([writer.atLeast(230), log.atLeast(100)]);
    const pids = [victim.keeperPid, await victim.mountDaemonPid()];
    network.cut();
    for (const pid of pids) process.kill(pid, 'SIGKILL');
    await Promise.all([writer.kill(), log.kill()]);
    network.mend();
    const lines = (await fs.readFile(at(0, 'w', 'synced', 'log'), 'utf8')).split('\n');
    const count = log.acknowledged.length;
    expect(lines.slice(0, count)).toEqual(Array.from({ length: count }, (_, i) => `line ${i + 1}`));
    const names = new Set(await fs.readdir(at(0, 'v', 'unsynced')));
    names.delete('new');
    const synced = writer.acknowledged.findLast((line) => line.startsWith('synced')) ?? '';
    expect(names.size).toBeGreaterThanOrEqual(Number(synced.slice('synced '.length)));
    for (let i = 1; i <= names.size; i++) {
      const text = await fs.readFile(at(0, 'v', 'unsynced', `f${i}`), 'utf8');
      expect(text === `${i}\n`.repeat(i % 5 === 0 ? 100_000 : 1000)).toBe(true);
    }
    await victim.stopMount();
    await command('umount', ['-l', victim.mountPath]);
    await victim.startMount();
  });

  it('finds that what it had open is stale, also when its mount daemon was killed meanwhile', async () => {
    const hosts = [1, 2].map((host) => {
      const [owner, mapper, writer] = [probe(), probe(), probe()];
      return { host, owner, mapper, writer, file: `f${host}` };
    });
    const open = await Promise.all(
      hosts.map(async ({ host, owner, mapper, writer, file }) => {
        await fs.writeFile(at(host, 'v', file), 'predecessor');
        const fd = await owner.call('open', at(host, 'v', file), O_RDWR);
        await owner.call('lock', fd, 'set', 'write', 0, 0);
        await owner.call('fsync', fd);
        const folder = await owner.call('open', at(host, 'v'), O_RDONLY);
        const mapped = await mapper.call('open', at(host, 'v', file), O_RDWR);
        const mapping = await mapper.call('mmap', mapped, 4096);
        const late = await writer.call('open', at(host, 'v', file), O_RDWR | O_SYNC);
        return { fd, folder, mapping, late };
      }),
    );
    network.cut();
    // On its way when the lease ends.
    const late = hosts.map(({ writer }, i) =>
      codeOf(writer.call('write', open[i]?.late ?? 0, Buffer.from('too late'), 0)),
    );
    const killed = await mounts[2].mountDaemonPid();
    process.kill(killed, 'SIGKILL');
    // Granted when the sessions of the others have ended.
    const successor = probe();
    for (const { file } of hosts) {
      const fd = await successor.call('open', at(0, 'v', file), O_RDWR);
      await successor.call('lock', fd, 'wait', 'write', 0, 0);
      await successor.call('write', fd, Buffer.from('successor  '), 0);
    }
    network.mend();

    for (const code of await Promise.all(late)) expect(code).toMatch(VOID);
    for (const [i, { host, owner, mapper, file }] of hosts.entries()) {
      const { fd = 0, folder = 0, mapping = 0 } = open[i] ?? {};
      const calls = [
        owner.call('write', fd, Buffer.from('stranger'), 0),
        owner.call('read', fd, 0, 9),
        owner.call('ftruncate', fd, 1),
        owner.call('lock', fd, 'set', 'write', 0, 1),
        owner.call('fsync', fd),
        owner.call('fsync', folder),
      ];
      const codes = await Promise.all(calls.map(codeOf));
      expect(codes).toEqual(calls.map(() => expect.stringMatching(VOID)));
      // Opened anew by another program it is there, and still not for who had it mapped: SIGBUS.
      expect(await fs.readFile(at(host, 'v', file), 'utf8')).toBe('successor  ');
      expect(await codeOf(mapper.call('mapped', mapping, 4))).toBe('exited');
    }
    const inspect = async (): Promise<number> => {
      const text = await cluster.peer(0).holdfast('--json', 'volume', 'inspect', 'v');
      return (JSON.parse(text) as { voidFiles: number }).voidFiles;
    };
    // Of two programs on each host: the third has ended.
    await until('stale files are reported', async () => (await inspect()) === 4);
    for (const mount of mounts.slice(1))
      expect(mount.log('mount')).toMatch(/volume\.stale.*restart the containers/);
    await Promise.all(hosts.flatMap(({ owner, writer }) => [owner.close(), writer.close()]));
    await until('nothing is stale any more', async () => (await inspect()) === 0);
    expect(await fs.readFile(at(0, 'v', 'f1'), 'utf8')).toBe('successor  ');
    expect(await fs.readFile(at(0, 'v', 'f2'), 'utf8')).toBe('successor  ');
  });

  it('is not one whose mount daemon takes longer to start again than a lease lasts', {
    tags: 'long',
  }, async () => {
    await cluster.volume('w');
    const [program, silent, other] = [probe(), probe(), probe()];
    const fd = await program.call('open', at(1, 'w', 'f'), O_CREAT | O_RDWR);
    await program.call('write', fd, Buffer.from('first '), 0);
    await program.call('lock', fd, 'set', 'write', 0, 0);
    const held = await silent.call('open', at(2, 'w', 'g'), O_CREAT | O_RDWR);
    await silent.call('lock', held, 'set', 'write', 0, 0);
    const keeper = mounts[1].keeperPid;
    const stopped = await mounts[2].mountDaemonPid();
    process.kill(keeper, 'SIGSTOP');
    try {
      process.kill(await mounts[1].mountDaemonPid(), 'SIGKILL');
      process.kill(stopped, 'SIGSTOP');
      // Granted when the lease of the one that was silent for a shorter time has ended.
      const waiting = await other.call('open', at(0, 'w', 'g'), O_RDWR);
      await other.call('lock', waiting, 'wait', 'write', 0, 0);
      await other.call('write', waiting, Buffer.from('goes on'), 0);
    } finally {
      process.kill(stopped, 'SIGCONT');
      process.kill(keeper, 'SIGCONT');
    }
    await program.call('write', fd, Buffer.from('second'), 6);
    expect(String(await program.call('read', fd, 0, 20))).toBe('first second');
    const wanted = await other.call('open', at(0, 'w', 'f'), O_RDWR);
    expect(await codeOf(other.call('lock', wanted, 'set', 'write', 0, 0))).toBe('EAGAIN');
    expect(await codeOf(silent.call('write', held, Buffer.from('x'), 0))).toMatch(VOID);
  });

  it('fences a volume of which it has lost changes, also when no file was open', {
    tags: 'long',
  }, async () => {
    const mount = mounts[2];
    await Promise.all(probes.splice(0).map((one) => one.close()));
    await mount.stopMount();
    await mount.startMount('--volumes', join(cluster.root, 'fenced', 'volumes'));
    await Promise.all([cluster.volume('lost'), cluster.volume('whole')]);
    const [lost, whole] = [at(2, 'lost', 'f'), at(2, 'whole', 'f')];
    await until('both volumes are held, and all is sent', async () => {
      for (const path of [lost, whole]) await fs.writeFile(path, 'sent');
      await command('sync', [at(2)]);
      return (await mount.mountMetric('holdfast_mount_delegated_volumes')) === 2;
    });
    // So that the mount need not ask about this name.
    await fs.link(lost, at(2, 'lost', 'made'));
    await fs.unlink(at(2, 'lost', 'made'));
    network.cut();
    await fs.appendFile(lost, ', and more');
    await fs.link(lost, at(2, 'lost', 'made'));
    // Answered when the session has ended.
    for (const name of ['lost', 'whole'])
      expect(await fs.readFile(at(0, name, 'f'), 'utf8')).toBe('sent');
    network.mend();
    await until('the end is noticed', async () => {
      return (await mount.mountMetric('holdfast_mount_delegated_volumes')) === 0;
    });
    expect(await codeOf(fs.writeFile(at(2, 'lost', 'next'), ''))).toMatch(VOID);
    await fs.writeFile(at(2, 'whole', 'next'), '');
    // As the volume driver does. Who opens the file or its directory again, to sync it, hears of the loss once.
    await fs.rm(join(cluster.root, 'fenced', 'volumes.fences'), { recursive: true });
    const codes: string[] = [];
    for (const path of [lost, at(2, 'lost')]) {
      await using file = await fs.open(path);
      codes.push(await codeOf(file.sync()), await codeOf(file.sync()));
    }
    expect(codes).toEqual(['EIO', 'done', 'EIO', 'done']);
  });
});
