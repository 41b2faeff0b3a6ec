// @module-tag long
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { condaPrograms, lacksConda } from '../../scripts/conda-programs.ts';
import { BUCKET_ADDRESS, follow } from '../guides/follow.ts';
import { databaseImage, standInImage } from '../guides/prepare.ts';
import { install, onFreshHosts, pathOf } from '../guides/ways.ts';
import type { Host } from '../lab/host.ts';
import type { Lab } from '../lab/lab.ts';
import { MINIO } from '../object-stores/real-stores.ts';
import { SLOWLY } from './one-host.ts';

const POSTGRES = 'postgresql=18';

/** What the official image has, as far as the tutorial needs it. */
const NGINX = `RUN echo nginx:x:101:101::/:/bin/false >>/etc/passwd && echo nginx:x:101: >>/etc/group
RUN mkdir -p /etc/nginx/conf.d /var/lib/nginx /var/log/nginx
RUN echo 'user nginx; events {} http { include /etc/nginx/conf.d/*.conf; }' >/etc/nginx/nginx.conf
CMD ["/usr/sbin/nginx", "-g", "daemon off;"]
`;

/** Starts MinIO on the first host, and puts its keys where the tutorial expects them. */
async function serveBucket(lab: Lab): Promise<void> {
  const site = {
    programs: await condaPrograms(MINIO.conda),
    root: join(lab.root, 's3'),
    port: 9000,
  };
  const { line, env = {} } = MINIO.prepare(site);
  const reachable = line.map((word) => word.replace('127.0.0.1:9000', BUCKET_ADDRESS));
  lab.host(1).spawn(reachable, join(lab.root, 's3.txt'), env);
  const input = `AWS_ACCESS_KEY_ID=${env['MINIO_ROOT_USER']}\nAWS_SECRET_ACCESS_KEY=${env['MINIO_ROOT_PASSWORD']}\n`;
  await lab.host(1).exec(['sh', '-c', 'umask 077; cat >/etc/holdfast/s3.keys'], { input });
}

async function printed(host: Host, script: string): Promise<string> {
  return (await host.exec(['sh', '-c', script], { check: false })).stdout.trim();
}

it('the tutorial of a first stack works, and its data outlives the host of the database', {
  timeout: 1_200_000,
}, async (context) => {
  const lack = lacksConda(POSTGRES, MINIO.conda);
  context.skip(lack !== undefined, lack);
  await onFreshHosts('stack', 3, async (lab) => {
    await databaseImage(lab, await condaPrograms(POSTGRES));
    await standInImage(lab, 'nginx', { programs: ['/usr/sbin/nginx'] }, NGINX);
    await install(lab, 'stack');
    await printed(lab.host(1), 'docker service rm clock');
    await serveBucket(lab);

    await follow(lab, pathOf('first-stack'));

    await lab.host(1).exec(['sh', '/opt/sql', "insert into photos values ('dog.jpg')"]);
    const tasks = "docker service ps shop_db -f desired-state=running --format '{{.Node}}'";
    const name = await printed(lab.host(1), tasks);
    const [lost, left] = [lab.host(Number(name.slice(1))), lab.host(name === 'h1' ? 2 : 1)];
    const input = await printed(lab.host(1), 'cat /opt/shop-password');
    await left.exec(['tee', '/opt/shop-password'], { input });
    await left.exec(['tee', '/opt/sql'], { input: await printed(lab.host(1), 'cat /opt/sql') });
    expect(await printed(lost, 'cat /mnt/cluster/shop_db/18/docker/PG_VERSION')).toBe('18');
    await lost.powercut();
    await expect
      .poll(() => printed(left, "sh /opt/sql 'select name from photos order by 1'"), SLOWLY)
      .toBe('cat.jpg\ndog.jpg');
    expect(await printed(left, `curl -fs http://${left.address}:8080/cat.jpg`)).toBe('picture');
  });
});
