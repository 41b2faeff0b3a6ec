/** PostgreSQL on a volume, with one connection that commits all the time and is never made again. */
import { expect } from 'vitest';
import type { Host } from '../lab/host.ts';

const PSQL = ['psql', '-U', 'postgres', '-h', 'localhost', '-v', 'ON_ERROR_STOP=1', '-qAt'];

/** Prints each number once it is committed. The checkpoints write and sync the table's own files. */
const CLIENT = `i=0; until [ -e /tmp/stop ]; do i=$((i+1))
  echo "insert into numbers values ($i, repeat('x', 1000)) returning n;"
  [ $((i % 40)) != 0 ] || echo 'checkpoint;'; sleep 0.05
done | ${PSQL.join(' ')}`;

/** Resolves when the server answers. The host has the image of `databaseImage`. */
async function startServer(host: Host): Promise<void> {
  const volume = ['--volume-driver', 'holdfast', '-v', 'db:/var/lib/postgresql'];
  await host.docker(['run', '-d', '--name', 'db', ...volume, 'postgres:18']);
  const ask = ['exec', 'db', 'pg_isready', '-U', 'postgres', '-h', 'localhost'];
  const answers = async (): Promise<unknown> => (await host.docker(ask, { check: false })).status;
  await expect.poll(answers, { interval: 500 }).toBe(0);
}

/** Starts the server and its client. */
export async function startDatabase(host: Host): Promise<void> {
  await host.docker(['volume', 'create', '-d', 'holdfast', '-o', 'access=single', 'db']);
  await startServer(host);
  await host.docker([
    'exec',
    'db',
    ...PSQL,
    '-c',
    'create table numbers (n int primary key, t text)',
  ]);
  const beside = ['--name', 'db-client', '--network', 'container:db'];
  await host.docker(['run', '-d', ...beside, 'postgres:18', 'sh', '-c', CLIENT]);
}

/** Expects that neither has met an error, and that a server on another host has all that was committed. Resolves to that count. */
export async function expectDatabaseWhole(host: Host, other: Host): Promise<number> {
  await host.docker(['exec', 'db-client', 'touch', '/tmp/stop']);
  expect((await host.docker(['wait', 'db-client'])).stdout).toBe('0\n');
  const client = await host.docker(['logs', 'db-client']);
  expect(client.stderr).toBe('');
  const committed = client.stdout.trim().split('\n').length;
  const { stderr: log } = await host.docker(['logs', 'db']);
  expect(
    log.slice(log.indexOf('ready to accept')).match(/(WARNING|ERROR|FATAL|PANIC).*/g),
  ).toBeNull();
  expect(log.match(/ready to accept/g)).toHaveLength(1);
  await host.docker(['stop', 'db']);
  await startServer(other);
  const query = 'select count(*), max(n) from numbers';
  const { stdout } = await other.docker(['exec', 'db', ...PSQL, '-c', query]);
  expect(stdout).toBe(`${committed}|${committed}\n`);
  return committed;
}
