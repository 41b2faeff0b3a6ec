/** What becomes of containers when their host or its Holdfast starts again. The volume 'data' exists. */
import { expect } from 'vitest';
import type { Host } from '../lab/host.ts';
import { waitFor } from '../lab/processes.ts';

/** Cuts the host's power. */
export async function expectStartsAtBoot(booting: Host, image: string): Promise<void> {
  const use = ['-v', 'data:/data', image, 'sleep', '600'];
  await booting.docker(['run', '-d', '--restart', 'always', '--name', 'resident', ...use]);
  await booting.exec(['sync']);
  const before = booting.engine.log.length;
  await booting.powercut();
  await booting.start();
  const isUp = async (): Promise<boolean> =>
    (await booting.docker(['top', 'resident'], { check: false })).status === 0;
  await waitFor('the container', isUp, 120_000);
  // What the engine says when it waits: 15 s for each volume.
  expect(booting.engine.log.slice(before)).not.toMatch(/Unable to locate plugin: holdfast/);
  await booting.docker(['rm', '-f', 'resident']);
}

/** Kills the container of Holdfast, and starts it again. */
export async function expectStrandedFound(host: Host, image: string): Promise<void> {
  const use = ['-v', 'data:/data', image, 'sleep', '600'];
  const { stdout: id } = await host.docker(['run', '-d', '--name', 'by-hand', ...use]);
  // It has the other's files in /etc, and must not be taken for it.
  const beside = ['--network', 'container:by-hand', ...use];
  await host.docker(['run', '-d', '--restart', 'always', '--name', 'server', ...beside]);
  await host.docker(['restart', '-t', '0', 'holdfast']);
  const exec = (...command: string[]): ReturnType<Host['docker']> =>
    host.docker(['exec', ...command], { check: false });
  const works = async (): Promise<boolean> => (await exec('server', 'touch', '/data')).status === 0;
  await waitFor('the server to have its volume again', works, 90_000);
  expect((await exec('by-hand', 'touch', '/data')).stderr).toMatch(/not connected/);
  const doctor = await exec('holdfast', 'holdfast', 'doctor');
  expect(doctor.stdout).toContain(`'docker restart ${id.slice(0, 12)}'`);
  await host.docker(['rm', '-f', 'by-hand', 'server']);
}
