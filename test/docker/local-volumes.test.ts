/** Local volumes of a real engine that have, or would get, the name of a volume of the cluster. */
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import type { ClusterStatus } from '../../packages/control/src/health/status.ts';
import { LAUNCHER } from '../demo/launcher.ts';
import { Lab } from '../lab/lab.ts';
import { waitFor } from '../lab/processes.ts';

const PATIENT = { timeoutMs: 120_000 };

it('names a local volume that hides ours, and lets Docker make none while Holdfast is stopped', async () => {
  const lab = await Lab.up({ hosts: 1, kind: 'engine' });
  onTestFinished(() => lab.down());
  const host = lab.host(1);
  const holdfast = (...args: string[]) =>
    host.exec([LAUNCHER, ...args], { ...PATIENT, check: false });
  const docker = (...args: string[]) => host.docker(args, { ...PATIENT, check: false });
  const errors = async (): Promise<string> => {
    const { reasons } = JSON.parse((await holdfast('--json', 'status')).stdout) as ClusterStatus;
    return JSON.stringify(reasons.filter(({ severity }) => severity === 'error'));
  };
  await docker('volume', 'create', 'db');
  await holdfast('init', '--address', host.address);
  const run = host.spawn([LAUNCHER, 'run', '--no-ui', '--no-backups'], join(lab.root, 'run.txt'));
  // Not through Docker, as if another host made them.
  for (const name of ['web', 'db']) {
    const isMade = async () => (await holdfast('volume', 'create', name)).status === 0;
    await waitFor(`volume ${name}`, isMade, PATIENT.timeoutMs);
  }

  await expect
    .poll(errors, { timeout: PATIENT.timeoutMs, interval: 1_000 })
    .toMatch(/volume\.hidden.*hides volume 'db' on host 'h1'.*'docker volume rm db'/);
  await docker('volume', 'rm', 'db');
  await expect.poll(errors, { timeout: PATIENT.timeoutMs, interval: 1_000 }).toBe('[]');

  run.signal('SIGKILL');
  await run.ended;
  // Without a driver, as for 'docker run -v web:/data'.
  expect((await docker('volume', 'create', '--driver=', 'web')).stderr).toMatch(
    /found reference to volume 'web' in driver 'holdfast'/,
  );
}, 480_000);
