/**
 * `pnpm fencing [--block] [--rounds N] [FAULT...]`: a database on a volume with access=single, whose host suffers a fault.
 * Another host takes over, and the first comes back with its container. All that either has acknowledged must be there, and the
 * old container must never write after the new one. They are plain containers with a restart policy: no Swarm helps by ending
 * the old one.
 * With --block it is a block volume. The old host must then keep no mount or loop device, and the file system must check clean.
 */
import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { databaseImage, PREPARE_DATABASE } from '../guides/prepare.ts';
import { install, onFreshHosts } from '../guides/ways.ts';
import type { Host } from '../lab/host.ts';
import { leftoversOn } from '../lab/images.ts';
import type { Lab } from '../lab/lab.ts';
import { type RunResult, run, waitFor } from '../lab/processes.ts';
import { judgeHistory } from './history.ts';

/** Milliseconds for each step. A busy machine is no failure. */
const STEP_MS = 120_000;
const KINDS = ['rows', 'lines'] as const;
const WRITER = `${PREPARE_DATABASE}\n${readFileSync(join(import.meta.dirname, 'writer.sh'), 'utf8')}`;

interface Fault {
  begin(lab: Lab, old: Host, next: Host): Promise<void>;
  end(lab: Lab, old: Host, next: Host): Promise<void>;
  /** The new container has ended when the old host returns, so that the volume is free for the old container. */
  readonly isLeft?: boolean;
}

const partition: Fault = { begin: (lab, old) => lab.partition(old), end: (lab) => lab.heal() };
const freeze: Fault = { begin: (_, old) => old.stall(), end: (_, old) => old.thaw() };
const FAULTS: Readonly<Record<string, Fault>> = {
  partition,
  'partition-left': { ...partition, isLeft: true },
  freeze,
  'freeze-left': { ...freeze, isLeft: true },
  'power-cut': {
    async begin(_, old) {
      await old.exec(['sync', '-f', '/var/lib/docker']); // so that the engine remembers its container
      await old.powercut();
    },
    end: (_, old) => old.start(),
  },
  // By the others' clocks the lease has long ended; by its own the holder has it for long.
  clock: {
    async begin(lab, old, next) {
      for (const host of lab.hosts) await setClock(lab, host, host === old ? -1_800 : 7_200);
      await requireRefused(lab, next, old);
      await untilWritten(lab, old);
      await lab.partition(old);
      await setClock(lab, old, -3_000);
    },
    async end(lab) {
      for (const host of lab.hosts) await setClock(lab, host, 0);
      await lab.heal();
    },
  },
};

/** Has Holdfast on each host read the time of day through libfaketime: the machine's own clock is never set. */
async function giveClocks(lab: Lab): Promise<void> {
  const { stdout } = await run(['dpkg', '-L', 'libfaketime']);
  for (const host of lab.hosts) {
    writeFileSync(clockOf(lab, host), '+0');
    const input = `LD_PRELOAD=${/^.*libfaketimeMT\.so\.1$/m.exec(stdout)?.[0]}
FAKETIME_TIMESTAMP_FILE=${clockOf(lab, host)}
FAKETIME_CACHE_DURATION=1
FAKETIME_DONT_FAKE_MONOTONIC=1
FAKETIME_FORCE_MONOTONIC_FIX=0
NO_FAKE_STAT=1
`;
    await host.exec(['tee', '/etc/holdfast/holdfast.env'], { input });
  }
}

function clockOf(lab: Lab, host: Host): string {
  return join(lab.root, host.name, 'clock');
}

/** Resolves when the host's peer tells that time. */
async function setClock(lab: Lab, host: Host, aheadSeconds: number): Promise<void> {
  const path = clockOf(lab, host);
  writeFileSync(`${path}.new`, `${aheadSeconds < 0 ? '' : '+'}${aheadSeconds}`);
  renameSync(`${path}.new`, path);
  const hasJumped = async (): Promise<boolean> => {
    const { stderr } = await host.exec([
      'busybox',
      'wget',
      '-SO-',
      'http://127.0.0.1:7404/healthz',
    ]);
    const toldMs = Date.parse(/Date: (.*)/.exec(stderr)?.[1] ?? '');
    return Math.abs((toldMs - Date.now()) / 1000 - aheadSeconds) < 60;
  };
  await waitFor(`the clock of ${host.name} to jump`, hasJumped, STEP_MS);
}

function startDatabase(lab: Lab, host: Host, check = true): Promise<RunResult> {
  const volumes = ['-v', 'db:/var/lib/postgresql', '-v', `${join(lab.root, 'history')}:/history`];
  const options = ['-d', '--name', 'db', '-h', host.name, '--restart', 'always', ...volumes];
  return host.docker(['run', ...options, 'postgres:18', 'sh', '-ec', WRITER], {
    check,
    timeoutMs: STEP_MS,
  });
}

async function requireRefused(lab: Lab, host: Host, holder: Host): Promise<void> {
  const { status, stderr } = await startDatabase(lab, host, false);
  if (status === 0 || !stderr.includes(`in use on ${holder.name}`))
    throw new Error(`a second server is not told that ${holder.name} has the volume: ${stderr}`);
  await host.docker(['rm', '-f', 'db'], { check: false });
}

function linesOf(text: string): string[] {
  return text.split('\n').slice(0, -1);
}

function acknowledged(lab: Lab, kind: string): string[] {
  return linesOf(readFileSync(join(lab.root, 'history', kind), 'utf8'));
}

/** Waits for twenty more entries of each kind from a host. */
async function untilWritten(lab: Lab, host: Host): Promise<void> {
  for (const kind of KINDS) {
    const count = (): number =>
      acknowledged(lab, kind).filter((entry) => entry.startsWith(host.name)).length;
    const wanted = count() + 20;
    await waitFor(`${kind} from ${host.name}`, () => count() >= wanted, STEP_MS);
  }
}

async function judge(lab: Lab, holder: Host): Promise<void> {
  const read = {
    rows: ['psql', '-U', 'postgres', '-Atc', 'select entry from log order by n'],
    lines: ['cat', '/var/lib/postgresql/lines'],
  };
  for (const kind of KINDS) {
    const told = acknowledged(lab, kind);
    const { stdout } = await holder.docker(['exec', 'db', ...read[kind]]);
    const lives = judgeHistory(told, linesOf(stdout)).slice(-3);
    console.log(
      `  all ${told.length} acknowledged ${kind} are there; the last writers: ${lives.join(', then ')}`,
    );
  }
}

async function stateOf(
  host: Host,
): Promise<{ Running: boolean; StartedAt: string; Error: string }> {
  const { stdout } = await host.docker(['inspect', '-f', '{{json .State}}', 'db']);
  return JSON.parse(stdout) as Awaited<ReturnType<typeof stateOf>>;
}

/** Resolves to the host that has the database afterwards. */
async function suffer(lab: Lab, fault: Fault, old: Host): Promise<Host> {
  const next = lab.host((old.number % 3) + 1);
  const before = await stateOf(old);
  await fault.begin(lab, old, next);
  let began = performance.now();
  const took = (): string => `${((performance.now() - began) / 1000).toFixed(1)} s`;
  await startDatabase(lab, next);
  console.log(`  ${next.name} has the volume of ${old.name} after ${took()}`);
  await untilWritten(lab, next);
  const isLeft = fault.isLeft === true;
  if (isLeft) await next.docker(['rm', '-f', 'db']);
  await fault.end(lab, old, next);
  began = performance.now();
  const outcome = isLeft ? 'started anew' : `stopped, and told of ${next.name}`;
  const isSo = async (): Promise<boolean> => {
    const state = await stateOf(old);
    return isLeft
      ? state.StartedAt !== before.StartedAt
      : !state.Running && state.Error.includes(`on ${next.name}`);
  };
  await waitFor(`the old container to be ${outcome}`, isSo, STEP_MS);
  console.log(`  ${took()} after its host is back, the old container is ${outcome}`);
  if (!isLeft) await old.docker(['rm', 'db']);
  return isLeft ? old : next;
}

/** Resolves to a function that says whether the loop device has ended that is now under the database's volume. */
async function loopDeviceOn(host: Host): Promise<() => boolean> {
  const [, device] = /^\/dev\/(loop\d+)/.exec((await leftoversOn(host))[0] ?? '') ?? [];
  const count = (): string => readFileSync(`/sys/block/${device}/diskseq`, 'utf8');
  const use = count();
  return () => count() !== use;
}

/** Stops the database, has e2fsck look at all of its file system, and starts it again. */
async function checkFileSystem(lab: Lab, holder: Host): Promise<void> {
  await holder.docker(['rm', '-f', 'db'], { timeoutMs: STEP_MS });
  for (const host of lab.hosts)
    await waitFor(
      `no mount on ${host.name}`,
      async () => (await leftoversOn(host)).length === 0,
      STEP_MS,
    );
  const { stdout } = await holder.exec(['holdfast', '--json', 'volume', 'inspect', 'db']);
  const image = `/mnt/cluster/.block-${(JSON.parse(stdout) as { number: number }).number}/image`;
  await holder.exec(['e2fsck', '-fn', image], { timeoutMs: STEP_MS });
  console.log('  the old host has no mount or loop device left, and the file system is clean');
  await startDatabase(lab, holder);
  await untilWritten(lab, holder);
}

const { values, positionals } = parseArgs({
  options: { block: { type: 'boolean' }, rounds: { type: 'string', default: '1' } },
  allowPositionals: true,
});
const rounds = Number(values.rounds);
if (!Number.isInteger(rounds) || rounds < 1) throw new Error('--rounds is a whole number above 0');
const names = positionals.length > 0 ? positionals : Object.keys(FAULTS);
const faults = names.map((name) => {
  const fault = FAULTS[name];
  if (fault === undefined) throw new Error(`no fault '${name}': ${Object.keys(FAULTS).join(', ')}`);
  return { name, fault };
});

await onFreshHosts('systemd', 3, async (lab) => {
  if (names.includes('clock')) await giveClocks(lab);
  await install(lab, 'systemd');
  await databaseImage(lab);
  // On the machine, where no fault of a host reaches it.
  mkdirSync(join(lab.root, 'history'));
  for (const kind of KINDS) writeFileSync(join(lab.root, 'history', kind), '');
  let holder = lab.host(1);
  const options = values.block ? ['-o', 'type=block', '-o', 'size=2G'] : ['-o', 'access=single'];
  await holder.docker(['volume', 'create', '-d', 'holdfast', ...options, 'db']);
  await startDatabase(lab, holder);
  await untilWritten(lab, holder);
  await requireRefused(lab, lab.host(2), holder);
  const all = Array.from({ length: rounds }, (_, round) =>
    faults.map((one) => ({ ...one, round })),
  );
  for (const { name, fault, round } of all.flat()) {
    console.log(rounds > 1 ? `${name}, round ${round + 1}` : name);
    const hasEnded = values.block ? await loopDeviceOn(holder) : undefined;
    holder = await suffer(lab, fault, holder);
    await untilWritten(lab, holder);
    await judge(lab, holder);
    if (hasEnded !== undefined) {
      await waitFor('the end of the old loop device', hasEnded, STEP_MS);
      await checkFileSystem(lab, holder);
    }
    await holder.exec(['holdfast', 'status', '--wait'], { timeoutMs: STEP_MS });
  }
});
