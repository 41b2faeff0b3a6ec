/** Two containers of one host that both start PostgreSQL on one volume, with no option chosen. */
import { expect } from 'vitest';
import { postgresBinaries, postgresPaths } from '../applications/postgres.ts';
import type { Host } from '../lab/host.ts';
import { waitFor } from '../lab/processes.ts';

const STEP_MS = 240_000;
const REFUSAL = /holdfast: this PostgreSQL server was refused: container \w{12} .* stop-first/;
/** As the official image does it. */
const SERVER = `[ -s $PGDATA/PG_VERSION ] || initdb -A trust -N --locale C; exec postgres -h '' -k /tmp`;
const PSQL = ['psql', '-h', '/tmp', '-d', 'postgres', '-qAtc'];

/** A new volume on a host, and the rows that any server on it has acknowledged. */
class Database {
  /** For `docker run` and `docker service create`: the machine's PostgreSQL, and the volume. */
  readonly options: readonly string[];
  readonly #host: Host;
  readonly #acknowledged: number[] = [];
  #next = 0;

  constructor(host: Host, volume: string, type: string) {
    this.#host = host;
    const policy = [`type=${type}`, 'size=1G', 'mode=0777'].map((one) => `volume-opt=${one}`);
    const mounts = [
      `type=volume,volume-driver=holdfast,source=${volume},target=/data,${policy.join()}`,
      ...postgresPaths().map((path) => `type=bind,src=${path},dst=${path},ro`),
    ];
    const variables = ['-e', 'PGDATA=/data/18/docker', '-e', `PATH=${postgresBinaries()}:/bin`];
    const volumes = mounts.flatMap((mount) => ['--mount', mount]);
    this.options = [...volumes, ...variables, '-u', '65534', '--stop-signal', 'SIGINT'];
  }

  /** Whether the server of a container has acknowledged another row. */
  async insert(container: string): Promise<boolean> {
    const row = this.#next++;
    const sql = `create table if not exists rows (n int); insert into rows values (${row})`;
    const { status } = await this.#host.docker(['exec', container, ...PSQL, sql], { check: false });
    if (status === 0) this.#acknowledged.push(row);
    return status === 0;
  }

  /** The acknowledged rows that the server of a container does not have, once it serves. */
  async lostRows(container: string): Promise<number[]> {
    await waitFor('a row', () => this.insert(container), STEP_MS);
    const { stdout } = await this.#host.docker(['exec', container, ...PSQL, 'select n from rows']);
    const rows = stdout.split('\n');
    return this.#acknowledged.filter((row) => !rows.includes(String(row)));
  }
}

/** A second `docker run` is refused, other programs of the same image are not, and the server starts again beside them. */
export async function expectSecondRunRefused(
  host: Host,
  base: string,
  type: string,
): Promise<void> {
  const database = new Database(host, 'twice', type);
  const run = (name: string, script: string, ...more: string[]): ReturnType<Host['docker']> =>
    host.docker(['run', '--name', name, ...more, ...database.options, base, 'sh', '-c', script], {
      check: false,
    });
  await run('first', SERVER, '-d');
  expect(await database.lostRows('first')).toEqual([]);
  const second = await run('second', SERVER);
  expect(second.stderr).toMatch(REFUSAL);
  await run('shell', 'cd $PGDATA; exec sleep 600', '-d');
  const backup = await run('backup', 'cd $PGDATA; tar -c PG_VERSION postmaster.pid | tar -t');
  expect(backup.stdout).toBe('PG_VERSION\npostmaster.pid\n');
  expect(await database.lostRows('first')).toEqual([]);
  await host.docker(['kill', 'first']);
  await host.docker(['start', 'second']);
  expect(await database.lostRows('second')).toEqual([]);
  await host.docker(['exec', 'shell', 'true']);
  await host.docker(['rm', '-f', 'first', 'second', 'shell', 'backup']);
  await host.docker(['volume', 'rm', 'twice']);
}

/** A service on one manager, whose tasks all get rows as long as a test waits for something. */
class Service {
  readonly database: Database;
  readonly #host: Host;
  readonly #name: string;

  constructor(host: Host, name: string, type: string) {
    this.#host = host;
    this.#name = name;
    this.database = new Database(host, name, type);
  }

  async create(base: string, ...options: string[]): Promise<void> {
    const how = ['-d', '--no-resolve-image', '--endpoint-mode=dnsrr', '--restart-delay=1s'];
    const where = ['--name', this.#name, '--constraint', `node.hostname==${this.#host.name}`];
    const all = [...how, ...where, ...this.database.options, ...options];
    await this.#host.docker(['service', 'create', ...all, base, 'sh', '-c', SERVER]);
  }

  /** The containers that acknowledge a row now. */
  async serving(): Promise<string[]> {
    const running = await this.#containers();
    const answers = await Promise.all(running.map((id) => this.database.insert(id)));
    return running.filter((_, index) => answers[index]);
  }

  /** Resolves to the only container that serves, once there is one that is not `old`. */
  async server(old?: string): Promise<string> {
    let serving: string[] = [];
    const others = async (): Promise<string[]> => {
      serving = await this.serving();
      return serving.filter((id) => id !== old);
    };
    await waitFor('a server', async () => (await others()).length === 1, STEP_MS);
    return serving.find((id) => id !== old) ?? '';
  }

  async untilRefusal(): Promise<void> {
    const logs = async (): Promise<string> => {
      await this.serving();
      const all = await this.#containers('-a');
      const each = all.map((id) => this.#host.docker(['logs', id], { check: false }));
      return (await Promise.all(each)).map(({ stderr }) => stderr).join();
    };
    await waitFor('a refusal', async () => REFUSAL.test(await logs()), STEP_MS);
  }

  async update(...options: string[]): Promise<void> {
    const how = ['-d', '--no-resolve-image', '--force', ...options];
    await this.#host.docker(['service', 'update', ...how, this.#name]);
  }

  async remove(): Promise<void> {
    await this.#host.docker(['service', 'rm', this.#name]);
    await waitFor('its end', async () => (await this.#containers('-a')).length === 0, STEP_MS);
  }

  async #containers(...options: string[]): Promise<string[]> {
    const filter = `label=com.docker.swarm.service.name=${this.#name}`;
    const { stdout } = await this.#host.docker(['ps', '-q', '--filter', filter, ...options]);
    return stdout.split('\n').filter((id) => id !== '');
  }
}

/** With a health check, `start-first` is refused and the old server goes on. Without one, the new server takes over. */
export async function expectUpdatesLoseNoRow(
  host: Host,
  base: string,
  type: string,
): Promise<void> {
  const service = new Service(host, `updated-${type}`, type);
  const check = ['--health-cmd=pg_isready -h /tmp', '--health-interval=1s', '--health-retries=300'];
  await service.create(base, '--update-order=start-first', ...check);
  const old = await service.server();
  const state = ['service', 'ps', '--format', '{{.CurrentState}}', `updated-${type}`];
  await expect.poll(async () => (await host.docker(state)).stdout).toMatch(/^Running/);
  await service.update('--update-failure-action=rollback');
  await service.untilRefusal();
  expect(await service.database.lostRows(old)).toEqual([]);
  await service.update('--no-healthcheck', '--update-failure-action=continue');
  expect(await service.database.lostRows(await service.server(old))).toEqual([]);
  await service.remove();
}

/** Of two replicas that start together on an empty volume, one serves. */
export async function expectOneReplicaServes(
  host: Host,
  base: string,
  type: string,
): Promise<void> {
  const service = new Service(host, `doubled-${type}`, type);
  await service.create(base, '--replicas=2');
  const server = await service.server();
  await service.untilRefusal();
  expect(await service.serving()).toEqual([server]);
  expect(await service.database.lostRows(server)).toEqual([]);
  await service.remove();
}
