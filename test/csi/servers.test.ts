/** Real database servers in namespaces of their own, as pods have them, on targets of one volume. */
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';
import { postgresBinaries } from '../applications/postgres.ts';
import { type LocalCluster, startLocalCluster } from '../demo/local-cluster.ts';
import { capability, LocalDriver, MIB } from './driver.ts';

const REFUSAL = /holdfast: this .* server was refused: .* stop-first.* Recreate/;
/** As the entry point of the official image does it. */
const POSTGRES = `[ -s pg/PG_VERSION ] || initdb -D pg -A trust -N --locale C
exec postgres -D pg -h '' -k "$SOCKETS"`;
const REDIS = 'exec redis-server --port 0 --unixsocket "$SOCKETS/redis"';

let cluster: LocalCluster;
let driver: LocalDriver;
/** Has the sockets, and the place at which containers find their volume. */
const work = mkdtempSync(join(tmpdir(), 'holdfast-servers-'));
const containers: Container[] = [];
const published: object[] = [];

/** A script that runs in a target as nobody, and as process 1 of its own mount, pid and IPC namespaces. */
class Container {
  output = '';
  readonly ended: Promise<unknown>;
  readonly sockets = mkdtempSync(join(work, 'sockets-'));
  readonly #child: ChildProcess;

  constructor(target: string, script: string) {
    chmodSync(this.sockets, 0o777);
    const data = join(work, 'data');
    const enter = `mount --bind ${target} ${data} && cd ${data} && exec setpriv --reuid 65534 --regid 65534 --clear-groups sh -ec "$0"`;
    // Through a pipe, as under an engine. Node.js would give it a socket.
    const run = 'unshare -mpif --mount-proc --propagation slave sh -c "$0" "$1" 2>&1 | cat';
    const env = {
      PATH: `${work}:${postgresBinaries()}:${process.env['PATH']}`,
      SOCKETS: this.sockets,
    };
    this.#child = spawn('sh', ['-c', run, enter, script], { env, cwd: '/' });
    this.#child.stdout?.on('data', (part: Buffer) => {
      this.output += part.toString();
    });
    this.ended = once(this.#child, 'close');
    containers.push(this);
  }

  get hasEnded(): boolean {
    return this.#child.exitCode !== null;
  }

  async stop(signal: NodeJS.Signals): Promise<void> {
    const firstChild = (pid: unknown): number =>
      Number.parseInt(readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8'), 10);
    if (!this.hasEnded) process.kill(firstChild(firstChild(this.#child.pid)), signal);
    await this.ended;
  }

  /** The answer of its PostgreSQL. */
  sql(text: string): Promise<string> {
    const server = ['-h', this.sockets, '-U', 'nobody', '-d', 'postgres'];
    return answerOf(join(postgresBinaries(), 'psql'), [...server, '-qAtc', text]);
  }

  /** The answer of its Redis. */
  redis(...command: string[]): Promise<string> {
    return answerOf('redis-cli', ['-s', join(this.sockets, 'redis'), ...command]);
  }
}

async function answerOf(program: string, args: string[]): Promise<string> {
  return (await promisify(execFile)(program, args)).stdout.trim();
}

/** Resolves to the targets of two pods. */
async function volumeOfTwoPods(name: string, type: string): Promise<[string, string]> {
  const capacityRange = { requiredBytes: 256 * MIB };
  const { volumeId } = await driver.create(name, { parameters: { type }, capacityRange });
  const publish = async (pod: string): Promise<string> => {
    const request = { volumeId, targetPath: join(driver.kubelet, 'pods', pod, 'mount') };
    const volumeCapability = capability('SINGLE_NODE_MULTI_WRITER');
    published.push(request);
    await driver.call('NodePublishVolume', { ...request, volumeCapability });
    chmodSync(request.targetPath, 0o777);
    return request.targetPath;
  };
  return [await publish('old'), await publish('new')];
}

async function expectRefused(container: Container): Promise<void> {
  await expect.poll(() => container.output).toMatch(REFUSAL);
  await container.ended;
}

beforeAll(async () => {
  chmodSync(work, 0o755);
  mkdirSync(join(work, 'data'));
  // Debian's package redis-server adds only this link, and a service.
  symlinkSync('/usr/bin/redis-check-rdb', join(work, 'redis-server'));
  cluster = await startLocalCluster({ peers: 1, mounts: false });
  driver = new LocalDriver(cluster.peer(0));
  await Promise.all([cluster.peer(0).startMount('--volumes', driver.volumesPath), driver.start()]);
});

afterEach(async ({ task }) => {
  if (task.result?.state === 'fail')
    console.error(driver.log, ...containers.map(({ output }) => output));
  await Promise.all(containers.splice(0).map((container) => container.stop('SIGKILL')));
  for (const request of published.splice(0)) await driver.call('NodeUnpublishVolume', request);
});

afterAll(async () => {
  await driver?.stop();
  await cluster?.close();
  rmSync(work, { recursive: true });
});

it.each(['file', 'block'])(
  'lets one PostgreSQL at a time work in a %s volume, also while the daemons restart',
  async (type) => {
    const [one, other] = await volumeOfTwoPods(`postgres-${type}`, type);
    const first = new Container(one, POSTGRES);
    // A second replica on the empty volume, which starts its server while the first still makes the database.
    const early = `until [ -d pg/base/4 ]; do sleep 0.05; done; ${POSTGRES}`;
    await expectRefused(new Container(other, early));
    await expect.poll(() => first.sql('create table rows (n int)')).toBe('');
    await first.sql('insert into rows values (1)');

    const shell = new Container(other, 'cd pg; cat PG_VERSION postmaster.pid; exec sleep 1000');
    await expect.poll(() => shell.output).toContain('ready');
    await expectRefused(new Container(other, POSTGRES));
    await first.sql('insert into rows values (2)');

    // A kubelet starts a container again without the driver.
    await driver.stop('SIGKILL');
    process.kill(await cluster.peer(0).mountDaemonPid(), 'SIGKILL');
    const unasked = new Container(other, `echo starting; ${POSTGRES}`);
    await expect.poll(() => unasked.output).toContain('starting');
    await first.sql('insert into rows values (3); checkpoint');
    await driver.start();
    await expectRefused(unasked);
    await first.sql('insert into rows values (4)');

    await first.stop('SIGKILL');
    const next = new Container(other, POSTGRES);
    await expect.poll(() => next.sql('select n from rows')).toBe('1\n2\n3\n4');
    expect(shell.hasEnded).toBe(false);
  },
);

it.each([
  ['file', 'no'],
  ['block', 'yes'],
])('lets one Redis at a time work in a %s volume, with appendonly %s', async (type, appends) => {
  const [one, other] = await volumeOfTwoPods(`redis-${type}`, type);
  const server = `${REDIS} --appendonly ${appends}`;
  const first = new Container(one, server);
  await expect.poll(() => first.redis('set', 'a', '1')).toBe('OK');
  await expectRefused(new Container(other, server));
  expect(await first.redis('save')).toBe('OK');
  const second = new Container(other, server);
  await expectRefused(second);
  expect(second.output).not.toMatch(/ready to accept/i);
  const reminder = async () =>
    (await cluster.peer(0).status()).reminders.find(
      ({ subject }) => subject.name === `redis-${type}`,
    );
  await expect.poll(async () => (await reminder())?.fix).toContain('--update-order stop-first');

  const beside = new Container(other, `mkdir own; cd own; ${server}`);
  await expect.poll(() => beside.redis('ping')).toBe('PONG');
  await first.redis('set', 'b', '2');
  await first.stop('SIGTERM');
  const next = new Container(other, server);
  await expect.poll(() => next.redis('mget', 'a', 'b')).toBe('1\n2');
  expect(beside.hasEnded).toBe(false);
  await expect.poll(reminder).toBeUndefined();
});
