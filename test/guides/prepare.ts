/** Hosts on which nothing of Holdfast is, but for its image on the first, as its reader has built it. */
import { rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Lab } from '../lab/lab.ts';
import { run } from '../lab/processes.ts';
import { packRootfs } from '../lab/rootfs.ts';

const ROOT = new URL('../..', import.meta.url).pathname;

/** Stands in for the images that guides name and no registry gives to the lab. */
const BASE = 'holdfast-base:1';

/** Builds the image `holdfast` on the first host; all hosts get a base under the name that guides use. */
export async function buildImage(lab: Lab): Promise<void> {
  await baseImage(lab);
  const how = ['-q', '-f', join(ROOT, 'docker/Dockerfile'), '--build-arg', `BASE_IMAGE=${BASE}`];
  await lab.host(1).docker(['build', ...how, '-t', 'holdfast', ROOT], { timeoutMs: 280_000 });
}

async function baseImage(lab: Lab): Promise<void> {
  const tar = join(tmpdir(), `holdfast-rootfs-${process.pid}.tar`);
  try {
    await packRootfs(tar, { node: 'program' });
    await lab.image(BASE, tar);
  } finally {
    rmSync(tar, { force: true });
  }
  await Promise.all(lab.hosts.map((host) => host.docker(['tag', BASE, 'alpine'])));
}

/** Makes the archive, as its reader has. */
export async function makePackage(lab: Lab): Promise<void> {
  await baseImage(lab);
  await run(['npm', 'run', 'package'], { cwd: ROOT, timeoutMs: 280_000 });
}

/** What a container of PostgreSQL does before it starts the server, as `$as postgres`. For a shell. */
export const PREPARE_DATABASE =
  "mkdir -p $PGDATA; chown 999:999 $PGDATA; chmod 700 $PGDATA; as='/usr/bin/setpriv --reuid 999 --regid 999 --clear-groups'; [ -e $PGDATA/PG_VERSION ] || $as initdb -U postgres -A trust --locale C -E UTF8";

/** What the official image of PostgreSQL does, as far as guides need it. */
const DATABASE = `FROM holdfast-postgres:files
RUN echo postgres:x:999:999::/:/bin/sh >>/etc/passwd && echo postgres:x:999: >>/etc/group && mkdir -p /var/run/postgresql && chown 999:999 /var/run/postgresql
ENV PATH=/usr/lib/postgresql/15/bin:/bin:/usr/bin PGDATA=/var/lib/postgresql/data
CMD ["sh", "-ec", "${PREPARE_DATABASE}; exec $as postgres"]
`;

/** Makes the image `postgres:15` on all hosts, of the PostgreSQL that this machine has. */
export async function databaseImage(lab: Lab): Promise<void> {
  const tar = join(tmpdir(), `holdfast-postgres-${process.pid}.tar`);
  const folder = '/usr/lib/postgresql/15';
  const names = ['postgres', 'initdb', 'psql', 'pg_isready'].map((name) => `${folder}/bin/${name}`);
  try {
    await packRootfs(tar, { programs: [...names, '/usr/bin/setpriv'] });
    const more = [`${folder}/lib`, '/usr/share/postgresql/15', '/usr/share/zoneinfo/Etc'];
    const append = [
      '--exclude=*.bc',
      '--exclude=llvmjit*',
      '-rf',
      tar,
      ...more.map((path) => path.slice(1)),
    ];
    await run(['tar', '-C', '/', ...append]);
    const first = lab.host(1);
    await first.docker(['import', tar, 'holdfast-postgres:files'], { timeoutMs: 300_000 });
    await first.docker(['build', '-t', 'postgres:15', '-'], {
      input: DATABASE,
      timeoutMs: 100_000,
    });
    await lab.share('postgres:15', first);
  } finally {
    rmSync(tar, { force: true });
  }
}
