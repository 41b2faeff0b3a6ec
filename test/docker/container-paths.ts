/** The host's `holdfast` command, which runs in the container, and the paths that it is given. */
import { expect } from 'vitest';
import type { Host } from '../lab/host.ts';

/** The host has the volume `data`. */
export async function expectOnlyHostPathsWritten(host: Host): Promise<void> {
  const env = { ...process.env, HOLDFAST_BACKUP_PASSWORD: 'secret', AWS_CA_BUNDLE: '/no/such.pem' };
  const shell = (line: string): ReturnType<Host['exec']> =>
    host.exec(['sh', '-c', line], { env, check: false });
  expect(await shell('holdfast volume export data -o data.tar')).toMatchObject({
    status: 2,
    stderr: expect.stringMatching(/\/data.tar is not on the host.*-o - >FILE/),
  });
  const made = await shell('holdfast backup repo init --repo /mnt/backups && ls /mnt/backups');
  expect(made).toMatchObject({ status: 0, stdout: expect.stringContaining('config') });
  await host.docker(['exec', 'holdfast', 'mv', '/mnt/backups', '/old']);
  expect(await shell('holdfast backup create data --repo /old')).toMatchObject({ status: 2 });
  expect(await shell('holdfast backup ls --repo /old')).toMatchObject({ status: 0 });
}
