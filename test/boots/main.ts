/**
 * `pnpm boots [WAY...]`: hosts boot in every order, with containers and a Swarm service that write to volumes. Each time they come
 * back by themselves with all that they had written, and nothing lies beneath a mount that was absent.
 * In a container Holdfast starts after the engine, as a plugin with it, and by systemd before it.
 */
import { install, onFreshHosts, WAYS, type Way } from '../guides/ways.ts';
import type { Host } from '../lab/host.ts';
import type { Lab } from '../lab/lab.ts';
import { waitFor } from '../lab/processes.ts';
import { showAnswers } from './answers.ts';

/** Milliseconds until everything must run again. A busy machine is no failure. */
const BACK_MS = 400_000;

/** Counts on from what it finds, each number synced before the next; a new line for each start. */
const COUNTER =
  'n=$(tail -n 1 /data/log 2>/dev/null || echo 0); while :; do n=$((n+1)); echo $n >>/data/log && sync /data/log || exit 1; sleep 0.2; done';

const VOLUMES = ['h1', 'h2', 'h3', 'service'];

/** The last number that a volume has, read where it is mounted; 0 when it cannot be read. */
async function count(reader: Host, volume: string): Promise<number> {
  const read = ['timeout', '5', 'tail', '-n', '1', `/mnt/cluster/${volume}/log`];
  return Number((await reader.exec(read, { check: false, timeoutMs: BACK_MS })).stdout);
}

/** Each line is one more than the one before it: nothing was lost, and no second writer began anew. */
async function requireWhole(reader: Host, volume: string): Promise<void> {
  const check = `awk 'NR>1 && $1!=last+1 {print "after " last " comes " $1; exit 1} {last=$1}' /mnt/cluster/${volume}/log`;
  await reader.exec(['sh', '-c', check]);
}

/** What lies on the host's own disk where the mounts belong. */
async function beneath(host: Host): Promise<string> {
  const look =
    'd=$(mktemp -d); for p in /mnt /run; do mount --bind $p $d; find $d/cluster $d/holdfast/mnt $d/holdfast/volumes/mnt_cluster -mindepth 1 -type f 2>/dev/null; umount $d; done; rmdir $d';
  return (await host.exec(['unshare', '-m', 'sh', '-c', look])).stdout;
}

async function requireBack(lab: Lab, what: string, volumes: readonly string[]): Promise<void> {
  const began = performance.now();
  const reader = lab.host(1);
  const before = new Map<string, number>();
  for (const volume of volumes) {
    await waitFor(
      `${volume} to be written after: ${what}`,
      async () => {
        const now = await count(reader, volume);
        const first = before.get(volume) ?? now;
        if (now > 0) before.set(volume, first);
        return now > first;
      },
      BACK_MS,
    );
    await requireWhole(reader, volume);
  }
  for (const host of lab.hosts.filter(({ isUp }) => isUp)) {
    const left = await beneath(host);
    if (left !== '')
      throw new Error(`after: ${what}: written beneath a mount of ${host.name}:\n${left}`);
  }
  console.log(
    `${what}: all write again after ${((performance.now() - began) / 1000).toFixed(0)} s`,
  );
}

async function cut(...hosts: readonly Host[]): Promise<void> {
  // The engine's notes about running containers reach the disk late; those of a host that has run for a while are there.
  await Promise.all(hosts.map((host) => host.exec(['sync'])));
  await Promise.all(hosts.map((host) => host.powercut()));
}

async function boot(...hosts: readonly Host[]): Promise<void> {
  const began = performance.now();
  await Promise.all(hosts.map((host) => host.start()));
  const seconds = ((performance.now() - began) / 1000).toFixed(0);
  const starts = hosts.map(({ name, engine }) => `${name} ${(engine.startMs / 1000).toFixed(1)} s`);
  console.log(
    `  Docker answers ${seconds} s after the power is back; its start without the Swarm: ${starts.join(', ')}`,
  );
}

async function startWriters(lab: Lab): Promise<void> {
  for (const host of lab.hosts) {
    await host.docker(['volume', 'create', '-d', 'holdfast', host.name]);
    const options = ['-d', '--restart', 'always', '--name', 'counter', '-v', `${host.name}:/data`];
    await host.docker(['run', ...options, 'alpine', 'sh', '-c', COUNTER]);
  }
  const mount = 'type=volume,volume-driver=holdfast,source=service,target=/data';
  const service = ['-d', '--no-resolve-image', '--endpoint-mode', 'dnsrr', '--name', 'counter'];
  await lab
    .host(1)
    .docker(['service', 'create', ...service, '--mount', mount, 'alpine', 'sh', '-c', COUNTER]);
  await requireBack(lab, 'the first start', VOLUMES);
}

async function bootInEveryOrder(lab: Lab): Promise<void> {
  const [h1, h2, h3] = lab.hosts as [Host, Host, Host];
  await cut(h3);
  await boot(h3);
  await requireBack(lab, 'one host lost its power', VOLUMES);

  await cut(h1, h2, h3);
  await boot(h1, h2, h3);
  await requireBack(lab, 'all hosts lost their power, and booted at once', VOLUMES);

  await cut(h1, h2, h3);
  await boot(h1);
  await waitFor(
    'the host that is alone to have tried',
    async () =>
      /majority|quorum|missing/.test(
        (await h1.docker(['inspect', '-f', '{{.State.Error}}', 'counter'])).stdout,
      ),
    BACK_MS,
  );
  if ((await beneath(h1)) !== '')
    throw new Error('the host that is alone wrote beneath its mounts');
  await boot(h2);
  await requireBack(lab, 'one host was alone, until a second one came', ['h1', 'h2']);
  await boot(h3);
  await requireBack(lab, 'the third one came, too', VOLUMES);
}

const ways = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(WAYS);
const unknown = ways.find((way) => !(way in WAYS));
if (unknown !== undefined) throw new Error(`no way '${unknown}': ${Object.keys(WAYS).join(', ')}`);

for (const way of ways as Way[]) {
  console.log(`== ${way}`);
  await onFreshHosts(way, 3, async (lab) => {
    await install(lab, way);
    // The hosts of a stack join by themselves, each in its own time.
    for (const host of lab.hosts) {
      const hasMount = async (): Promise<boolean> =>
        (await host.exec(['mountpoint', '/mnt/cluster/'], { check: false })).status === 0;
      await waitFor(`the mount of ${host.name}`, hasMount, BACK_MS);
      await host.exec(['holdfast', 'status', '--wait'], { timeoutMs: BACK_MS });
    }
    await showAnswers(lab, way);
    await startWriters(lab);
    await bootInEveryOrder(lab);
  });
}
