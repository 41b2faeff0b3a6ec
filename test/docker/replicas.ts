/** Containers on several hosts that get the same new volume, with no option chosen. */
import { expect } from 'vitest';
import { postgresBinaries, postgresPaths } from '../applications/postgres.ts';
import type { Host } from '../lab/host.ts';
import type { Lab } from '../lab/lab.ts';
import { waitFor } from '../lab/processes.ts';

const FILES = 1_500;

/** Makes the image `site:1` on all hosts, with {@link FILES} files in /site. */
async function makeSiteImage(lab: Lab, base: string): Promise<void> {
  const host = lab.host(1);
  const fill = `for d in $(seq 30); do mkdir -p /site/$d; for f in $(seq ${FILES / 30}); do echo $f >/site/$d/$f; done; done`;
  await host.docker(['run', '--name', 'site', base, 'sh', '-c', fill]);
  await host.docker(['commit', 'site', 'site:1']);
  await host.docker(['rm', 'site']);
  await lab.share('site:1', host);
}

/** Two containers on one host and one on another start together on an empty volume. Each finds all files of the image. */
export async function expectReplicasFindAllFiles(lab: Lab, base: string): Promise<void> {
  await makeSiteImage(lab, base);
  await lab.host(1).docker(['volume', 'create', '-d', 'holdfast', 'site']);
  const mount = 'type=volume,volume-driver=holdfast,source=site,target=/site';
  // The directory that is copied last comes first, so that the copy cannot finish while the files are counted.
  const count = 'test -e /site/9/9 && find /site -type f -size +0 | wc -l';
  const run = ['run', '--rm', '--mount', mount, 'site:1', 'sh', '-c', count];
  const results = await Promise.all(
    [1, 2, 2].map((number) => lab.host(number).docker(run, { check: false, timeoutMs: 120_000 })),
  );
  expect(results.map(({ stdout, stderr }) => stdout + stderr)).toEqual(Array(3).fill(`${FILES}\n`));
  await lab.host(1).docker(['volume', 'rm', 'site']);
}

/** A host loses power while its engine copies the files of an image. No container starts on that part of them. */
export async function expectPartialCopyRefused(lab: Lab, base: string): Promise<void> {
  const [dying, other] = [lab.host(3), lab.host(1)];
  const fill = 'mkdir /many; cd /many; seq 20000 | xargs touch';
  await dying.docker(['run', '--name', 'many', base, 'sh', '-c', fill]);
  await dying.docker(['commit', 'many', 'many:1']);
  await other.docker(['volume', 'create', '-d', 'holdfast', 'part']);
  const create = ['create', '--volume-driver', 'holdfast', '-v', 'part:/many', 'many:1', 'true'];
  const copying = dying.docker(create, { check: false }).catch(() => {});
  // Seen from another host, the mark is stored.
  const mark = ['getfattr', '-n', 'trusted.holdfast.copying', '/mnt/cluster/part'];
  await waitFor(
    'the mark',
    async () => (await other.exec(mark, { check: false })).status === 0,
    120_000,
  );
  await dying.powercut();
  await copying;
  const run = ['run', '--rm', '--volume-driver', 'holdfast', '-v', 'part:/many', base, 'true'];
  const { stderr } = await other.docker(run, { check: false, timeoutMs: 120_000 });
  expect(stderr).toMatch(/has not finished copying .* remove the volume/);
  await other.exec(['setfattr', '-x', ...mark.slice(2)]);
  await other.docker(run, { timeoutMs: 120_000 });
  await dying.start();
}

/** Runs the machine's PostgreSQL as its official image does: it makes a database in /data/18/docker unless there is one. */
function runPostgres(host: Host, base: string): ReturnType<Host['docker']> {
  const script = `[ -s $PGDATA/PG_VERSION ] || initdb -A trust -N; exec postgres -h '' -k /tmp`;
  const binds = postgresPaths().flatMap((path) => ['-v', `${path}:${path}:ro`]);
  const env = ['-e', 'PGDATA=/data/18/docker', '-e', `PATH=${postgresBinaries()}:/bin`];
  const options = ['-d', '--name', 'pg', '-u', '65534', '-v', 'pg:/data', ...binds, ...env];
  return host.docker(['run', ...options, base, 'sh', '-c', script], { check: false });
}

/** PostgreSQL starts on an empty volume. A second host is refused, and gets the volume with all rows when the first has ended. */
export async function expectDatabaseKeptToOneHost(lab: Lab, base: string): Promise<void> {
  const [first, second] = [lab.host(2), lab.host(1)];
  const query = (host: Host, sql: string, check = true): ReturnType<Host['docker']> =>
    host.docker(['exec', 'pg', 'psql', '-h', '/tmp', '-d', 'postgres', '-qAtc', sql], { check });
  const ready = (host: Host): Promise<void> =>
    waitFor('PostgreSQL', async () => (await query(host, 'select', false)).status === 0, 120_000);
  const create = ['volume', 'create', '-d', 'holdfast', '-o', 'mode=0777', 'pg'];
  await first.docker(create);
  expect((await runPostgres(first, base)).stderr).toBe('');
  await ready(first);
  await query(first, 'create table notes (n int); insert into notes values (1)');

  await second.docker(create);
  const why = /because PostgreSQL .*'holdfast volume set pg access=many'/;
  const { stderr } = await runPostgres(second, base);
  expect(stderr).toMatch(/'pg' is in use on h2/);
  expect(stderr).toMatch(why);
  expect((await second.docker(['volume', 'inspect', 'pg'])).stdout).toMatch(why);
  expect((await second.exec(['holdfast', 'volume', 'inspect', 'pg'])).stdout).toMatch(why);
  await query(first, 'insert into notes values (2); checkpoint');

  await first.docker(['exec', 'pg', 'kill', '-INT', '1']);
  await first.docker(['wait', 'pg']);
  await second.docker(['start', 'pg']);
  await ready(second);
  expect((await query(second, 'select n from notes')).stdout).toBe('1\n2\n');
  for (const host of [first, second]) await host.docker(['rm', '-f', 'pg']);
  await second.docker(['volume', 'rm', 'pg']);
}
