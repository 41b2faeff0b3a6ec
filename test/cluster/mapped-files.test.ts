// @module-tag kernel
// @module-tag long
import * as fs from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { command } from '../applications/processes.ts';
import { type LocalCluster, startLocalCluster, until } from '../demo/local-cluster.ts';
import { Probe } from '../posix/support/probe.ts';
import { describeAsyncIo } from './async-io.ts';

const PAGE = 4096;
const LOCK_EX = 2;
const LOCK_UN = 8;

describe('a file that hosts have mapped', () => {
  let cluster: LocalCluster;
  const pathOn = (host: number) => join(cluster.peer(host).mountPath, 'mapped', 'f');

  beforeAll(async () => {
    cluster = await startLocalCluster({ peers: 3 });
    await cluster.untilSettled();
    await cluster.volume('mapped');
  });
  afterAll(() => cluster?.close());

  async function mapUnderDelegation(host: number, pages = 3) {
    const probe = new Probe();
    onTestFinished(() => probe.close());
    const fd = await probe.call('open', pathOn(host), fs.constants.O_RDWR);
    const asked = () =>
      cluster.peer(host).mountMetric('holdfast_mount_request_seconds_count{op="getattr"}');
    await until('attributes that the kernel may keep', async () => {
      await probe.call('fstat', fd);
      const before = await asked();
      await probe.call('fstat', fd);
      return (await asked()) === before;
    });
    return { probe, fd, map: await probe.call('mmap', fd, pages * PAGE) };
  }

  it('keeps a store to what another host has appended, once it has asked for the size', async () => {
    await fs.promises.writeFile(pathOn(0), 'old');
    const probe = new Probe();
    onTestFinished(() => probe.close());
    const fd = await probe.call('open', pathOn(0), fs.constants.O_RDWR);
    const map = await probe.call('mmap', fd, PAGE);
    await fs.promises.appendFile(pathOn(1), ' more');
    await probe.call('fstat', fd);
    await probe.call('store', map, 4, Buffer.from('M'));
    await probe.call('msync', map);
    expect(await fs.promises.readFile(pathOn(2), 'utf8')).toBe('old More');
  });

  // Each write-back waits for the other host's recall, and that for the other's write-back.
  it('keeps what both store to the same pages while both cache it', async () => {
    await fs.promises.writeFile(pathOn(2), '.'.repeat(3 * PAGE));
    const hosts = [await mapUnderDelegation(0), await mapUnderDelegation(1)];
    for (const [host, { probe, map }] of hosts.entries())
      for (const page of [0, 1, 2])
        await probe.call('store', map, page * PAGE + host * 500, Buffer.from(String(host)));
    for (const { probe, map } of hosts) await probe.call('msync', map);
    const text = await fs.promises.readFile(pathOn(2), 'utf8');
    expect(text.replaceAll('.', '')).toBe('010101');
  });

  // Like mappings, it depends on what the kernel remembers of a file.
  describeAsyncIo(pathOn, (name) => cluster.volume(name, 0, '--size=1M'));

  const writes = () =>
    cluster.peer(0).mountMetric('holdfast_mount_request_seconds_count{op="write"}');

  it('shows the next owner of a lock what was stored before the unlock, with a hold and without', async () => {
    const { probe, fd, map } = await mapUnderDelegation(0);
    const storeLocked = async (text: string) => {
      await probe.call('flock', fd, LOCK_EX);
      await probe.call('store', map, 0, Buffer.from(text));
      await probe.call('flock', fd, LOCK_UN);
    };
    await storeLocked('shared');
    expect(await fs.promises.readFile(pathOn(2), 'utf8')).toMatch(/^shared/);
    let round = 0;
    await until('an unlock that writes nothing back', async () => {
      const before = await writes();
      await storeLocked(`held ${++round};`);
      return (await writes()) === before;
    });
    expect(await fs.promises.readFile(pathOn(2), 'utf8')).toContain(`held ${round};`);
  });

  it.each([
    ['linked', 'for name in 1 2 3 4; do ln d/f e/$name; done'],
    ['removed', 'rm d/f; rmdir d'],
    ['replaced', 'rm d/f; mv -T e d'],
  ])(
    'shows them also when the file leaves a held directory by being %s',
    async (volume, script) => {
      const own = join(await cluster.volume(volume), 'own');
      const beside = join(cluster.peer(1).mountPath, volume, 'beside');
      for (const path of [`${own}/d`, `${own}/e`, beside])
        await fs.promises.mkdir(path, { recursive: true });
      await fs.promises.writeFile(`${own}/d/f`, '.'.repeat(PAGE));
      const probe = new Probe();
      onTestFinished(() => probe.close());
      const elsewhere = join(cluster.peer(2).mountPath, volume, 'own/d/f');
      const next = await probe.call('open', elsewhere, fs.constants.O_RDWR);
      const fd = await probe.call('open', `${own}/d/f`, fs.constants.O_RDWR);
      const map = await probe.call('mmap', fd, PAGE);
      let [round, heldRounds, written] = [0, 0, 0];
      await until('unlocks that write nothing back, while another host makes changes', async () => {
        written = await writes();
        // So many that the directory is held, and not just the file.
        for (let step = 0; step < 20; step++)
          for (const path of [beside, own]) await fs.promises.utimes(path, step, step);
        await probe.call('flock', fd, LOCK_EX);
        await probe.call('store', map, 0, Buffer.from(`held ${++round};`));
        await probe.call('flock', fd, LOCK_UN);
        heldRounds = (await writes()) === written ? heldRounds + 1 : 0;
        return heldRounds === 6;
      });
      await command('sh', ['-ec', `cd "$0"; ${script}`, own]);
      // Already now: nothing obliges the next owner to recall the directory.
      expect(await writes()).toBeGreaterThan(written);
      await probe.call('flock', next, LOCK_EX);
      expect((await probe.call('read', next, 0, 20)).toString()).toContain(`held ${round};`);
    },
  );

  it('does not write thousands of stored pages back one by one for a recall', async () => {
    const pages = 2_048;
    await fs.promises.truncate(pathOn(0), pages * PAGE);
    const { probe, map } = await mapUnderDelegation(0, pages);
    const before = await writes();
    await probe.call('store', map, 0, Buffer.alloc(pages * PAGE, 's'));
    await fs.promises.appendFile(pathOn(2), '!');
    await until('the last page', async () =>
      (await fs.promises.readFile(pathOn(2), 'utf8')).endsWith('s!'),
    );
    expect((await writes()) - before).toBeLessThan(pages);
  });

  it('leaves the kernel nothing old when a daemon hands over, and gives up its hold', async () => {
    const { probe, map } = await mapUnderDelegation(0);
    const peer = cluster.peer(0);
    await until('a hold', async () => {
      await fs.promises.writeFile(pathOn(0), '.'.repeat(100), { flag: 'r+' });
      return (await peer.mountMetric('holdfast_mount_delegated_volumes')) > 0;
    });
    await probe.call('store', map, 0, Buffer.from('a'));
    const [keeper, daemon] = [peer.keeperPid, await peer.mountDaemonPid()];
    // So that the other host writes between two daemons.
    process.kill(keeper, 'SIGSTOP');
    try {
      process.kill(daemon, 'SIGTERM');
      await until('its end', () =>
        /State:\s+Z/.test(fs.readFileSync(`/proc/${daemon}/status`, 'utf8')),
      );
      await using other = await fs.promises.open(pathOn(2), 'r+');
      await other.write('B', 99);
    } finally {
      process.kill(keeper, 'SIGCONT');
    }
    await probe.call('msync', map);
    expect((await fs.promises.readFile(pathOn(2), 'utf8')).slice(0, 100)).toBe(
      `a${'.'.repeat(98)}B`,
    );
  });

  it('keeps what a program has stored when it is cut off', async () => {
    const { probe, map } = await mapUnderDelegation(0);
    await probe.call('store', map, 0, Buffer.from('last words'));
    await cluster.peer(0).stopMount();
    expect(await fs.promises.readFile(pathOn(2), 'utf8')).toMatch(/^last words/);
  });
});
