// @module-tag long
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import {
  POLICY_KEYS,
  type PolicyKey,
  policyField,
  type VolumePolicy,
  type VolumeRecord,
} from '@holdfast/protocol';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { callPlugin } from '../../packages/volume-driver/src/testing/plugin-client.ts';
import { restoreClaimed } from '../../packages/volume-jobs/src/restore/volume-restorer.ts';
import { connectToCluster } from '../../packages/volume-jobs/src/this-host.ts';
import { LAUNCHER } from '../demo/launcher.ts';
import { type LocalCluster, startLocalCluster, until } from '../demo/local-cluster.ts';

/** A value of each option that is not the default. The compiler asks for one when an option is added. */
const VALUES: Readonly<Record<PolicyKey, string>> = {
  type: 'file',
  quotaBytes: '10G',
  quotaInodes: '1000',
  replicas: '2',
  minReplicas: '1',
  access: 'single',
  consistency: 'close-to-open',
  class: 'hdd',
  iops: '5000',
  bytesPerSecond: '100M',
  trashMs: '30d',
  archiveAfterMs: 'none',
  erasure: 'none',
  uid: '999',
  gid: '998',
  mode: '2750',
  group: 'shop',
  snapshotSchedule: '@yearly',
  snapshotKeep: 'yearly=2',
  backupPeriodMs: '24h',
  backupRepository: 'nightly',
  backupSchedule: '@monthly',
  backupKeep: 'monthly=3',
};

describe('the options of a volume', () => {
  let cluster: LocalCluster;
  let driver: ChildProcess;
  let socket: string;
  beforeAll(async () => {
    cluster = await startLocalCluster({ peers: 1 });
    socket = join(cluster.root, 'driver.sock');
    const { dataDirectory, mountPath } = cluster.peer(0);
    const where = ['--mount-path', mountPath, '--socket', socket, '--engine', ''];
    driver = spawn(LAUNCHER, ['--data', dataDirectory, 'volume-driver', ...where], {
      stdio: 'ignore',
    });
    await until('the driver', () => existsSync(socket));
    process.env['HOLDFAST_BACKUP_PASSWORD'] = 'secret';
    const repository = ['nightly', '--repo', join(cluster.root, 'repository'), '--init'];
    await cluster.peer(0).holdfast('backup', 'repo', 'add', ...repository);
  });
  afterAll(async () => {
    driver?.kill('SIGTERM');
    await once(driver, 'exit');
    await cluster?.close();
  });

  const policyOf = async (name: string): Promise<VolumePolicy> => {
    const shown = await cluster.peer(0).holdfast('--json', 'volume', 'inspect', name);
    return (JSON.parse(shown) as VolumeRecord).policy;
  };

  it('mean the same for Docker, when a volume is made, and when it is changed', async () => {
    const options = POLICY_KEYS.map((key) => [policyField(key).option, VALUES[key]] as const);
    const made = options.flatMap(([option, value]) => [`--${option}`, value]);
    await cluster.peer(0).holdfast('volume', 'create', 'made', ...made);
    const { body } = await callPlugin(socket, '/VolumeDriver.Create', {
      Name: 'docker',
      Opts: Object.fromEntries(options),
    });
    expect(body).toEqual({});
    const isFixed = (key: PolicyKey): boolean => policyField(key).fixed !== undefined;
    const fixed = POLICY_KEYS.filter(isFixed).flatMap((key) => [
      `--${policyField(key).option}`,
      VALUES[key],
    ]);
    const settings = POLICY_KEYS.filter((key) => !isFixed(key)).map(
      (key) => `${policyField(key).option}=${VALUES[key]}`,
    );
    await cluster.peer(0).holdfast('volume', 'create', 'changed', ...fixed);
    await cluster.peer(0).holdfast('volume', 'set', 'changed', ...settings);

    const policy = await policyOf('made');
    // The other type refuses some of these options, and this one is not stored.
    expect([...Object.keys(policy), 'type'].sort()).toEqual([...POLICY_KEYS].sort());
    expect(await policyOf('docker')).toEqual(policy);
    expect(await policyOf('changed')).toEqual(policy);
  });

  it('leave nothing of an import that does not fit, and say why', async () => {
    const { dataDirectory, mountPath, name: host } = cluster.peer(0);
    const local = join(cluster.root, 'local');
    mkdirSync(local);
    writeFileSync(join(local, 'f'), Buffer.alloc(3 << 20, 1));
    const client = await connectToCluster(dataDirectory);
    onTestFinished(() => client.close());
    const restore = {
      source: { repository: '', volume: 'old', backup: '', host },
      withPolicy: false,
    };
    await client.volumes.createRestored('tight', restore, { quotaBytes: 2 << 20 });
    const { signal } = new AbortController();
    await restoreClaimed(client, 'tight', { report() {}, localVolume: async () => local, signal });
    // Not synchronously: the client in this process has to give the volume back.
    expect.soft(await readdir(join(mountPath, 'tight'))).toEqual([]);
    expect((await client.volumes.get('tight'))?.restore?.trouble).toMatch(/'tight' is full/);
  });
});
