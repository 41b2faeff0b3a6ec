// @module-tag long
import { describe, expect, it } from 'vitest';
import { BASE, nextRelease } from '../guides/prepare.ts';
import { install, onFreshHosts, type Way } from '../guides/ways.ts';
import type { Host } from '../lab/host.ts';
import { leftoversOn } from '../lab/images.ts';
import type { Lab } from '../lab/lab.ts';
import { waitFor } from '../lab/processes.ts';
import { Writer } from '../upgrade/writer.ts';
import { createBlockVolume, expectBlockVolumeMoves } from './block-volume.ts';

const STEP_MS = 240_000;
const PATIENT = { timeoutMs: STEP_MS };

const INSTALL = 'docker run --rm -v /run/docker.sock:/run/docker.sock holdfast:0.2.0 install';
const AS_CONTAINER = {
  kill: 'docker restart -t 0 holdfast',
  stop: 'docker stop holdfast',
  upgrade: INSTALL,
};
/** What an operator, or a crash, does to Holdfast on one host. A plugin is not upgraded in place. */
const COMMANDS: Readonly<Record<Way, { kill: string; stop: string; upgrade?: string }>> = {
  container: AS_CONTAINER,
  stack: { kill: AS_CONTAINER.kill, stop: AS_CONTAINER.stop },
  systemd: {
    kill: 'systemctl kill -s KILL holdfast',
    stop: 'systemctl stop holdfast',
    upgrade: 'holdfast upgrade /opt/holdfast-0.2.0-linux-x64.tar.gz',
  },
  plugin: {
    kill: 'kill -KILL $(cut -d " " -f 1 /run/holdfast/plugin)',
    stop: 'docker plugin disable -f holdfast',
  },
};

async function expectUpgrade(lab: Lab, way: Way, command: string): Promise<void> {
  const host = lab.host(1);
  await nextRelease(lab, way === 'systemd' ? 'archive' : 'image');
  await createBlockVolume(host, `writer-${host.name}`);
  const writer = await Writer.start(host, BASE);
  await host.exec(['sh', '-c', command], PATIENT);
  await writer.goesOn();
  await writer.expectNothingLost(lab.host(2), { isBlock: true });
  expect(await leftoversOn(host)).toEqual([]);
}

/** Kills all of Holdfast under a container, and then stops it in order. */
async function expectRestarts([host, other]: readonly [Host, Host], way: Way): Promise<void> {
  await createBlockVolume(host, 'server');
  const script = 'echo start >>/data/starts; sync /data/starts; exec sleep 600';
  const options = ['-d', '--restart', 'always', '--name', 'server', '-v', 'server:/data'];
  await host.docker(['run', ...options, BASE, 'sh', '-ec', script], PATIENT);
  const hasStarted = (times: number) => async (): Promise<boolean> => {
    const read = ['exec', 'server', 'sh', '-c', 'sync /data/starts && cat /data/starts'];
    return (
      (await host.docker(read, { check: false, ...PATIENT })).stdout === 'start\n'.repeat(times)
    );
  };
  await waitFor('the server', hasStarted(1), STEP_MS);
  await host.exec(['sh', '-c', COMMANDS[way].kill], PATIENT);
  await waitFor('the server on a fresh mount', hasStarted(2), STEP_MS);

  await host.docker(['exec', 'server', 'sh', '-c', 'echo not synced >/data/last']);
  await host.exec(['sh', '-c', COMMANDS[way].stop], PATIENT);
  expect(await leftoversOn(host)).toEqual([]);
  await other.exec(['holdfast', 'volume', 'attach', 'server'], PATIENT);
  expect((await other.exec(['cat', '/mnt/cluster/server/last'])).stdout).toBe('not synced\n');
}

/** A service makes its volume, and takes it along when it is moved. */
async function expectServiceMoves(lab: Lab): Promise<void> {
  const manager = lab.host(1);
  const mount =
    'type=volume,volume-driver=holdfast,source=state,target=/data,volume-opt=type=block,volume-opt=size=1G';
  const how = ['-d', '--no-resolve-image', '--endpoint-mode=dnsrr', '--stop-grace-period=1s'];
  const program = [BASE, 'sh', '-c', 'echo start >>/data/starts; exec sleep 600'];
  const on = (host: Host): string => `node.hostname==${host.name}`;
  const hasStarts = (host: Host, times: number) => async (): Promise<boolean> =>
    (await host.exec(['cat', '/mnt/cluster/state/starts'], { check: false })).stdout ===
    'start\n'.repeat(times);
  const [from, to] = [lab.host(2), lab.host(3)];
  const own = ['--name', 'app', '--mount', mount, '--constraint', on(from)];
  await manager.docker(['service', 'create', ...how, ...own, ...program]);
  await waitFor('the service', hasStarts(from, 1), STEP_MS);
  const move = ['--constraint-rm', on(from), '--constraint-add', on(to)];
  await manager.docker(['service', 'update', '-d', '--no-resolve-image', ...move, 'app']);
  await waitFor('the service on its new host', hasStarts(to, 2), STEP_MS);
  await manager.docker(['service', 'rm', 'app']);
}

/** Has a container write 4 GiB, and read them back. */
async function expectMuchWritten(host: Host, name: string, ...limits: string[]): Promise<void> {
  await createBlockVolume(host, name, '6G');
  const script = `head -c 4194304 /dev/urandom >/tmp/part
    parts() { for i in $(seq 1024); do cat /tmp/part; done; }
    parts >/data/file; sync /data/file; [ "$(parts | cksum)" = "$(cksum </data/file)" ]`;
  const began = performance.now();
  const volume = ['-v', `${name}:/data`];
  await host.docker(['run', '--rm', ...limits, ...volume, BASE, 'sh', '-ec', script], {
    timeoutMs: 1_200_000,
  });
  console.log(`${name}: ${Math.round((performance.now() - began) / 1000)} s`);
  await host.docker(['volume', 'rm', name], PATIENT);
}

describe('block volumes', { timeout: 1_800_000 }, () => {
  it.each(['container', 'plugin', 'stack', 'systemd'] as const)(
    'work when installed as %s',
    (way) =>
      onFreshHosts(way, 3, async (lab) => {
        await install(lab, way);
        const [one, two] = [lab.host(1), lab.host(2)];
        const doctor = await one.exec(['holdfast', 'doctor'], { check: false, ...PATIENT });
        expect(doctor.stdout).toMatch(/^ok +block volumes/m);
        await expectBlockVolumeMoves([one, two], BASE);
        if (way === 'stack') await expectServiceMoves(lab);
        const { upgrade } = COMMANDS[way];
        if (upgrade !== undefined) await expectUpgrade(lab, way, upgrade);
        await expectRestarts([two, one], way);
      }),
  );

  it('take 4 GiB from a container of 256 MiB', () =>
    onFreshHosts('systemd', 3, async (lab) => {
      await install(lab, 'systemd');
      await expectMuchWritten(lab.host(2), 'small-container', '--memory=256m');
    }));

  it('take 4 GiB on a host of 1 GiB', () =>
    onFreshHosts('systemd', 3, async (lab) => {
      const host = lab.host(2);
      host.limitMemory(2 ** 30);
      // The default of such a host. One of the lab sees all memory of the machine.
      await host.exec(['mkdir', '-p', '/etc/holdfast']);
      await host.exec(['tee', '/etc/holdfast/holdfast.env'], { input: 'HOLDFAST_MEMORY=512M\n' });
      await install(lab, 'systemd');
      await expectMuchWritten(host, 'small-host');
    }));
});
