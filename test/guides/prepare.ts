/** Hosts on which nothing of Holdfast is, but for its image on the first, as its reader has built it. */
import { copyFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { postgresBinaries } from '../applications/postgres.ts';
import type { Lab } from '../lab/lab.ts';
import { run } from '../lab/processes.ts';
import { packRootfs, type RootfsOptions } from '../lab/rootfs.ts';
import { changedArchive, changedImage, STAMPED } from '../upgrade/variants.ts';

/** This tree, and what `npm run package` makes in it. */
export const ROOT = new URL('../..', import.meta.url).pathname;
export const ARCHIVE = join(ROOT, `holdfast-linux-${process.arch}.tar.gz`);

/** Stands in for the images that guides name and no registry gives to the lab. */
export const BASE = 'holdfast-base:1';

/** Builds the image `holdfast` on the first host; all hosts get a base under the name that guides use. */
export async function buildImage(lab: Lab, tree = ROOT): Promise<void> {
  await baseImage(lab);
  await imageOf(lab, tree, 'holdfast');
}

/** Builds a tree's image on the first host, which has the base. */
export async function imageOf(lab: Lab, tree: string, name: string): Promise<void> {
  // A tree that is not from git has its commit in a file.
  const { stdout: commit } = await run(['git', 'rev-parse', 'HEAD'], { cwd: tree, check: false });
  const values = [`BASE_IMAGE=${BASE}`, `HOLDFAST_COMMIT=${commit.trim()}`];
  const how = [
    '-q',
    '-f',
    join(tree, 'docker/Dockerfile'),
    ...values.flatMap((one) => ['--build-arg', one]),
  ];
  await lab.host(1).docker(['build', ...how, '-t', name, tree], { timeoutMs: 280_000 });
}

/** Gives all hosts the base. */
export async function baseImage(lab: Lab): Promise<void> {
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
export async function makePackage(lab: Lab, tree = ROOT): Promise<void> {
  await baseImage(lab);
  const made = await packageOf(tree);
  if (made !== ARCHIVE) copyFileSync(made, ARCHIVE);
}

/** Makes a tree's archive, and resolves to its path. */
export async function packageOf(tree: string): Promise<string> {
  await run(['npm', 'run', 'package'], { cwd: tree, timeoutMs: 280_000 });
  return join(tree, basename(ARCHIVE));
}

/** Gives all hosts the next release, under the names that the guide to upgrading has. It is this build with another commit. */
export async function nextRelease(lab: Lab, kind: 'archive' | 'image'): Promise<void> {
  const first = lab.host(1);
  if (kind === 'image') {
    await changedImage(first, 'holdfast', 'holdfast:0.2.0', STAMPED);
    return lab.share('holdfast:0.2.0', first);
  }
  const archive = join(lab.root, 'holdfast-0.2.0-linux-x64.tar.gz');
  await changedArchive(ARCHIVE, archive, STAMPED);
  for (const host of lab.hosts) await host.exec(['cp', archive, '/opt']);
}

/** Makes a stand-in for an image on all hosts: busybox, these files of this machine, and more lines of a Dockerfile. */
export async function standInImage(
  lab: Lab,
  name: string,
  files: RootfsOptions,
  lines: string,
): Promise<void> {
  const [tar, first] = [join(lab.root, 'stand-in.tar'), lab.host(1)];
  await packRootfs(tar, files);
  await first.docker(['import', tar, 'stand-in:files'], { timeoutMs: 300_000 });
  const input = `FROM stand-in:files\n${lines}`;
  await first.docker(['build', '-t', name, '-'], { input, timeoutMs: 100_000 });
  if (lab.hosts.length > 1) await lab.share(name, first);
}

/** What a container of PostgreSQL does before it starts the server, as `$as postgres`. For a shell. */
export const PREPARE_DATABASE =
  "mkdir -p $PGDATA; chown 999:999 $PGDATA; chmod 700 $PGDATA; as='/usr/bin/setpriv --reuid 999 --regid 999 --clear-groups'; [ -e $PGDATA/PG_VERSION ] || $as initdb -U postgres -A trust --locale C -E UTF8 $(test -z $POSTGRES_PASSWORD_FILE || echo --pwfile $POSTGRES_PASSWORD_FILE)";

/** What the official image of PostgreSQL 18 does, as far as guides need it. */
const databaseFile = (
  binaries: string,
): string => `RUN echo postgres:x:999:999::/:/bin/sh >>/etc/passwd && echo postgres:x:999: >>/etc/group && mkdir -p /var/run/postgresql && chown 999:999 /var/run/postgresql
RUN mkdir -p -m 1777 /var/lib/postgresql && chown 999:999 /var/lib/postgresql
VOLUME /var/lib/postgresql
ENV PATH=${binaries}:/bin:/usr/bin PGDATA=/var/lib/postgresql/18/docker
CMD ["sh", "-ec", "${PREPARE_DATABASE}; echo host all all all scram-sha-256 >>$PGDATA/pg_hba.conf; exec $as postgres -h 0.0.0.0"]
`;

/** Makes a stand-in for the image `postgres:18` on all hosts, of the PostgreSQL in `binaries`, which may be older. */
export async function databaseImage(lab: Lab, binaries = postgresBinaries()): Promise<void> {
  const pathOf = (name: string): string => join(binaries, name);
  const programs = [
    ...['postgres', 'initdb', 'psql', 'pg_isready'].map(pathOf),
    '/usr/bin/setpriv',
  ];
  const { stdout } = await run([pathOf('pg_config'), '--pkglibdir', '--sharedir']);
  const folders = [...stdout.trim().split('\n'), '/usr/share/zoneinfo/Etc'];
  await standInImage(lab, 'postgres:18', { programs, folders }, databaseFile(binaries));
}
