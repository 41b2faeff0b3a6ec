/**
 * `pnpm failover [ROUNDS]`: how long a database is away when its host loses its power, from then until the first new
 * commit, and whose share that is. Three rounds, unless it is told otherwise.
 *
 * Holdfast's share is the time in which Docker waits for its volume driver. Holdfast also serves the files that the database
 * reads as it starts; what that costs is seen beside the time that the same database needs on a local disk.
 */
import { join } from 'node:path';
import { follow } from '../guides/follow.ts';
import { buildImage, databaseImage, PREPARE_DATABASE } from '../guides/prepare.ts';
import type { Host } from '../lab/host.ts';
import { Lab } from '../lab/lab.ts';
import { waitFor } from '../lab/processes.ts';

const ROOT = new URL('../..', import.meta.url).pathname;
const rounds = Number(process.argv[2] ?? 3);
if (!Number.isInteger(rounds) || rounds < 1) throw new Error('ROUNDS is a whole number above 0');

/** Milliseconds for a database to answer. The Swarm alone takes half a minute to give up a host. */
const AWAY_MS = 300_000;

/** A database, and a client beside it that commits a row with the time as often as it can. */
const DATABASE = `
  ${PREPARE_DATABASE}
  (
    until psql -U postgres -qc 'create table if not exists log (n bigserial primary key, at timestamptz)'; do sleep 0.1; done
    while :; do psql -U postgres -qc 'insert into log (at) values (clock_timestamp())'; done
  ) >/dev/null 2>&1 &
  exec $as postgres`;

/** Where the service's container runs. */
interface Place {
  readonly host: Host;
  readonly container: string;
}

async function placeOf(hosts: readonly Host[]): Promise<Place | undefined> {
  for (const host of hosts.filter(({ isUp }) => isUp)) {
    const found = await host.docker(['ps', '-q', '--filter', 'name=database.'], { check: false });
    const [container = ''] = found.stdout.split('\n');
    if (container !== '') return { host, container };
  }
  return undefined;
}

async function query({ host, container }: Place, text: string): Promise<string> {
  const psql = ['exec', container, 'psql', '-U', 'postgres', '-tAqc', text];
  return (await host.docker(psql, { check: false })).stdout.trim();
}

/** When the first row after a moment was committed; both in milliseconds since the epoch. 0: there is none yet. */
async function commitAfter(place: Place, ms: number): Promise<number> {
  const first = `select extract(epoch from min(at)) * 1000 from log where at > to_timestamp(${ms / 1000})`;
  return Number(await query(place, first));
}

/** Waits until the service commits again, wherever that is. */
async function serviceAfter(ms: number): Promise<Place & { readonly atMs: number }> {
  let found: (Place & { atMs: number }) | undefined;
  await waitFor(
    'a new commit',
    async () => {
      const place = await placeOf(lab.hosts);
      const atMs = place === undefined ? 0 : await commitAfter(place, ms);
      if (place !== undefined && atMs > 0) found = { ...place, atMs };
      return found !== undefined;
    },
    AWAY_MS,
  );
  return found as Place & { atMs: number };
}

/** When the container's program was started. */
async function startOf({ host, container }: Place): Promise<number> {
  return Date.parse(
    (await host.docker(['inspect', '-f', '{{.State.StartedAt}}', container])).stdout.trim(),
  );
}

const METRICS = `require('http').get({ socketPath: '/run/docker/plugins/holdfast.sock', path: '/metrics' }, (answer) => answer.pipe(process.stdout))`;

/** Milliseconds that the engine of a host has waited for the volume driver since that was started. */
async function waitedFor(host: Host): Promise<number> {
  const { stdout } = await host.exec(['node', '-e', METRICS]);
  const sums = stdout.matchAll(/^holdfast_volume_driver_call_seconds_sum\{.*\} (\S+)$/gm);
  return sums.reduce((sum, [, seconds]) => sum + 1_000 * Number(seconds), 0);
}

/** Milliseconds until the database commits again after it was killed, on a local disk. */
async function onLocalDisk(host: Host): Promise<number> {
  const place = { host, container: 'local' };
  const mount = ['-v', 'local:/var/lib/postgresql'];
  await host.docker([
    'run',
    '-d',
    '--name',
    'local',
    ...mount,
    'postgres:18',
    'sh',
    '-ec',
    DATABASE,
  ]);
  const commit = async (ms: number): Promise<number> => {
    let atMs = 0;
    const isThere = async (): Promise<boolean> => {
      atMs = await commitAfter(place, ms);
      return atMs > 0;
    };
    await waitFor('a commit', isThere, AWAY_MS);
    return atMs;
  };
  await commit(0);
  await host.docker(['kill', 'local']);
  await host.docker(['start', 'local']);
  const startedMs = await startOf(place);
  const tookMs = (await commit(startedMs)) - startedMs;
  await host.docker(['rm', '-f', '-v', 'local']);
  return tookMs;
}

function seconds(ms: number): string {
  return (ms / 1000).toFixed(1);
}

const lab = await Lab.up({ hosts: 3 });
try {
  await buildImage(lab);
  await databaseImage(lab);
  await follow(lab, join(ROOT, 'docs/tutorials/first-cluster.md'));
  const [first] = lab.hosts as [Host];
  await first.docker(['volume', 'create', '-d', 'holdfast', '-o', 'access=single', 'database']);
  const mount =
    'type=volume,volume-driver=holdfast,source=database,target=/var/lib/postgresql,volume-opt=access=single';
  const service = ['-d', '--no-resolve-image', '--endpoint-mode', 'dnsrr', '--name', 'database'];
  const program = ['postgres:18', 'sh', '-ec', DATABASE];
  await first.docker(['service', 'create', ...service, '--mount', mount, ...program]);
  let place: Place = await serviceAfter(0);
  const localMs = await onLocalDisk(first);
  console.log('seconds from the power cut until the first new commit, by who needs them');
  for (let round = 0; round < rounds; round += 1) {
    const [count = '', last = ''] = (await query(place, 'select count(*), max(n) from log')).split(
      '|',
    );
    const lost = place.host;
    const others = lab.hosts.filter((host) => host !== lost);
    const before = new Map<Host, number>();
    for (const host of others) before.set(host, await waitedFor(host));
    await lost.powercut();
    const cutMs = Date.now();
    const next = await serviceAfter(cutMs);
    const startedMs = await startOf(next);
    const waitedMs = (await waitedFor(next.host)) - (before.get(next.host) ?? 0);
    const there = await query(next, `select count(*) from log where n <= ${last}`);
    if (there !== count) throw new Error(`${count} rows were committed, and ${there} are there`);
    console.log(
      `${lost.name} -> ${next.host.name}: Swarm and Docker ${seconds(startedMs - cutMs - waitedMs)}, Holdfast ${seconds(waitedMs)}, PostgreSQL ${seconds(next.atMs - startedMs)} (on a local disk ${seconds(localMs)}); all ${count} rows are there`,
    );
    await lost.start();
    await lab.ready();
    await next.host.exec(['holdfast', 'status', '--wait'], { timeoutMs: AWAY_MS });
    place = next;
  }
} finally {
  await lab.down();
}
