// @module-tag long
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { condaPrograms, lacksConda } from '../../scripts/conda-programs.ts';
import { until } from '../demo/local-cluster.ts';
import { follow } from '../guides/follow.ts';
import { standInImage } from '../guides/prepare.ts';
import { onFreshHosts, pathOf } from '../guides/ways.ts';
import type { Lab } from '../lab/lab.ts';
import { run } from '../lab/processes.ts';
import { MINIO } from '../object-stores/real-stores.ts';

const SETTINGS =
  '{version: 0.1, http: {addr: ":5000"}, storage: {filesystem: {rootdirectory: /var/lib/registry}}}';

/** Makes the image `registry:2`, of the registry that this machine has. */
async function registryImage(lab: Lab): Promise<void> {
  const program = (await run(['sh', '-c', 'command -v docker-registry'])).stdout.trim();
  const lines = `RUN echo '${SETTINGS}' >/config.yml\nCMD ["${program}", "serve", "/config.yml"]\n`;
  await standInImage(lab, 'registry:2', { programs: [program] }, lines);
}

it('the guide to an image registry works, and an archived image needs the bucket', {
  timeout: 900_000,
}, async (context) => {
  const lack = lacksConda(MINIO.conda);
  context.skip(lack !== undefined, lack);
  const programs = await condaPrograms(MINIO.conda);
  await onFreshHosts('container', 1, async (lab) => {
    const host = lab.host(1);
    const { line, env = {} } = MINIO.prepare({
      programs,
      root: join(lab.root, 'store'),
      port: 9000,
    });
    const keys = `AWS_ACCESS_KEY_ID=${env['MINIO_ROOT_USER']} AWS_SECRET_ACCESS_KEY=${env['MINIO_ROOT_PASSWORD']}`;
    const works = async (command: string): Promise<boolean> =>
      (await host.exec(['sh', '-ec', command], { check: false, timeoutMs: 200_000 })).status === 0;
    const eventually = (command: string) => until(command, () => works(command));
    const startStore = () => host.spawn(line, join(lab.root, 'store.txt'), env);
    startStore();
    await registryImage(lab);
    await eventually('docker run --rm -v /run/docker.sock:/run/docker.sock holdfast install');
    await eventually('holdfast init');
    await eventually(`${keys} holdfast bucket set s3:http://127.0.0.1:9000/holdfast`);

    await follow(lab, pathOf('image-registry'));

    // Docker has the image, and would not fetch its layer again. After a boot, no cache has it.
    const blobs = '/mnt/cluster/images/docker/registry/v2/blobs/sha256';
    const digest = (
      await host.exec(['sh', '-c', `basename $(dirname $(ls -S ${blobs}/*/*/data | head -n 1))`])
    ).stdout.trim();
    const download = `busybox wget -qO- http://127.0.0.1:5000/v2/alpine/blobs/sha256:${digest} | sha256sum | grep ${digest}`;
    await host.kill();
    await host.start();
    await eventually('busybox wget -qO- http://127.0.0.1:5000/v2/alpine/tags/list | grep latest');
    expect(await works(download)).toBe(false);
    startStore();
    await eventually(download);
  });
});
