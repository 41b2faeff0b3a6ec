/** What Docker is told, and how soon, while a part of Holdfast is away. Times are printed, not judged. */
import { setTimeout as delay } from 'node:timers/promises';
import type { Way } from '../guides/ways.ts';
import type { Host } from '../lab/host.ts';
import type { Lab } from '../lab/lab.ts';

const READ = ['run', '--rm', '--network', 'none', '-v', 'idle:/data', 'alpine', 'cat', '/data/f'];

/** Runs a command of Docker, which must print this; returns its words and its time. */
async function timed(host: Host, args: readonly string[], wanted: RegExp): Promise<string> {
  const began = performance.now();
  const { stdout, stderr } = await host.docker(args, { check: false });
  const took = ((performance.now() - began) / 1000).toFixed(1);
  if (!wanted.test(stdout + stderr))
    throw new Error(`'docker ${args.join(' ')}' does not say ${wanted}:\n${stdout}${stderr}`);
  return `${args === READ ? 'run' : args[1]} ${took} s`;
}

/** Signals the one process of a host whose command line is so. The host sees no processes but its own. */
async function signal(host: Host, name: 'STOP' | 'KILL', line: RegExp): Promise<void> {
  const { stdout } = await host.exec(['ps', '-eww', '-o', 'pid=,args=']);
  const found = stdout.split('\n').filter((one) => /^ *\d+ \S*node /.test(one) && line.test(one));
  if (found.length !== 1) throw new Error(`not one process is ${line}:\n${stdout}`);
  await host.exec(['kill', `-${name}`, String(Number.parseInt(found.join(), 10))]);
}

/** Commands that take all of Holdfast away from a host, and bring it back. Docker cannot pause a plugin, and asks none that is disabled. */
function absences(way: Way): Readonly<Record<string, readonly [string, string]>> {
  if (way === 'plugin') return {};
  if (way !== 'systemd')
    return {
      paused: ['docker pause holdfast', 'docker unpause holdfast'],
      stopped: ['docker stop holdfast', 'docker start holdfast'],
    };
  return {
    paused: ['systemctl kill -s STOP holdfast', 'systemctl kill -s CONT holdfast'],
    stopped: ['systemctl stop holdfast', 'systemctl start holdfast'],
  };
}

async function showAbsences(host: Host, way: Way): Promise<void> {
  const away = /Holdfast is stopped or paused/;
  for (const [what, [leave, comeBack]] of Object.entries(absences(way))) {
    await host.exec(['sh', '-c', leave], { timeoutMs: 300_000 });
    const answers = [
      await timed(host, ['volume', 'create', '-d', 'holdfast', 'new'], away),
      await timed(host, ['volume', 'ls'], /holdfast\S* +idle/),
      await timed(host, READ, away),
    ];
    console.log(`all of Holdfast is ${what}: ${answers.join(', ')}`);
    await host.exec(['sh', '-c', comeBack]);
    await host.exec(['holdfast', 'status', '--wait'], { timeoutMs: 300_000 });
    console.log(`and back: ${await timed(host, READ, /^kept/)}`);
  }
}

/** Milliseconds for which a majority stands still, as on a machine that is too busy. */
const STALL_MS = 3_000;

/** The host whose peer leads the shard that has the list of volumes, once all peers run. */
async function leader(lab: Lab): Promise<Host> {
  const ask = ['holdfast', '--json', 'status', '--wait'];
  let stdout = '';
  // One that has just ended is not missed yet by the others.
  for (const host of lab.hosts) ({ stdout } = await host.exec(ask, { timeoutMs: 300_000 }));
  const { shards, nodes } = JSON.parse(stdout) as {
    shards: { leader: number }[];
    nodes: { number: number; name: string }[];
  };
  return lab.host(nodes.find(({ number }) => number === shards[0]?.leader)?.name ?? '');
}

/** While a majority lives, volumes are made and removed. */
async function showElections(lab: Lab): Promise<void> {
  const change = async (host: Host): Promise<string> => {
    const made = await timed(host, ['volume', 'create', '-d', 'holdfast', 'brief'], /^brief\n$/);
    return `${made}, ${await timed(host, ['volume', 'rm', 'brief'], /^brief\n$/)}`;
  };
  const besides = (host: Host): [Host, Host] =>
    lab.hosts.filter((other) => other !== host) as [Host, Host];

  const killed = await leader(lab);
  await signal(killed, 'KILL', / node --host-note/);
  console.log(`the leader was killed: ${await change(besides(killed)[0])}`);

  const cutOff = await leader(lab);
  await lab.partition(cutOff);
  console.log(`the leader was cut off: ${await change(besides(cutOff)[0])}`);
  await lab.heal();

  const stalled = await leader(lab);
  const [asking, third] = besides(stalled);
  await Promise.all([stalled.stall(), third.stall()]);
  const thawed = delay(STALL_MS).then(() => Promise.all([stalled.thaw(), third.thaw()]));
  const [took] = await Promise.all([change(asking), thawed]);
  console.log(`the leader and another host stand still for ${STALL_MS / 1000} s: ${took}`);
  await leader(lab);
}

/** Throws when an answer is wrong. The cluster is well again afterwards. */
export async function showAnswers(lab: Lab, way: Way): Promise<void> {
  const host = lab.host(1);
  await host.docker(['volume', 'create', '-d', 'holdfast', 'idle']);
  await host.exec(['sh', '-c', 'echo kept >/mnt/cluster/idle/f']);
  const questions = async (): Promise<string> => {
    const list = await timed(host, ['volume', 'ls'], /holdfast\S* +idle/);
    return `${list}, ${await timed(host, ['volume', 'inspect', 'idle'], /"Name": "idle"/)}`;
  };
  const read = (): Promise<string> => timed(host, READ, /^kept/);
  console.log(`all is well: ${await questions()}, ${await read()}`);

  await signal(host, 'STOP', / volume-driver /);
  console.log(`the driver is frozen: ${await questions()}, ${await read()}`);
  await signal(host, 'STOP', / volume-driver /);
  console.log(`it is frozen again: ${await read()}`);

  await signal(host, 'KILL', /fuse-mount\/src\/main/);
  console.log(`the mount daemon was killed: ${await read()}`);

  await showAbsences(host, way);
  await showElections(lab);

  await lab.partition(host);
  const missing = /no quorum: h[23], h[23] cannot be reached/;
  const create = (): Promise<string> =>
    timed(host, ['volume', 'create', '-d', 'holdfast', 'new'], missing);
  console.log(`the quorum was lost this moment: ${await create()}, ${await questions()}`);
  const refusals = [
    await create(),
    await timed(host, ['volume', 'rm', 'idle'], missing),
    await timed(host, READ, missing),
  ];
  console.log(`no quorum: ${await questions()}, ${refusals.join(', ')}`);
  await lab.heal();
  await host.exec(['holdfast', 'status', '--wait'], { timeoutMs: 300_000 });
  await lab.ready();
}
