import { watchFile } from 'node:fs';
import { join } from 'node:path';
import { DATA_NAMES } from '@holdfast/data-directory/names';
import { UnsupervisedMounts } from '@holdfast/host/mounts/unsupervised-mounts';
import { receivePartReports } from '@holdfast/host/part-reports';
import { endSoon, stopSignal } from '@holdfast/host/stop-signal';
import type { RunningPeer } from '@holdfast/node';
import { type Command, Option } from 'commander';
import { buildLines } from '../build-lines.ts';
import { contextOf } from '../context.ts';
import { awaitKey } from '../key-options.ts';
import { runsForLong } from '../memory.ts';
import { nodeLines } from '../status/peer-lines.ts';
import { addDrain, findPeer } from './node-drain.ts';
import { addReplace } from './node-replace.ts';

/** Flags of the peer that are handed to its configuration as they are. */
const FLAGS = {
  '--config <file>': 'configuration file (default: /etc/holdfast/holdfast.yaml if there)',
  '--bind <ip>': 'IP address to listen on (default: all)',
  '--probe-bind <ip>':
    'IP address of /healthz, /readyz and /metrics in plain HTTP (default: 127.0.0.1)',
  '--log-level <level>': 'error, warn, info (default), debug, trace or silent',
  '--down-after <duration>': 'silence after which a peer is down (default: 5s)',
  '--out-after <duration>': 'time down after which its data is copied elsewhere (default: 10m)',
  '--capacity <size>': 'bytes that chunks may take (default: all of the disk)',
  '--repair-interval <duration>':
    'time between comparisons of chunks with other peers (default: 10s; up to 1m while idle)',
  '--repair-rate <size>':
    'bytes per second that repair copies at most (default: 100M; 0: no limit)',
  '--orphan-age <duration>':
    'time after which chunks of uncommitted writes are freed (default: 1d)',
  '--warm-after <duration>': 'time after which a second read moves data to an SSD (default: 2m)',
  '--compress-after <duration>':
    'time after which cold data is compressed or erasure-coded (default: 7d)',
  '--seeds <host[:port],...>': 'where to look for peers when the known addresses do not answer',
  '--no-discovery': 'do not use kad-dht; find peers only by the addresses on disk',
} as const;

/** Has the peer note on this host that it is a member (see node/src/membership/empty-disk-guard.ts). */
export const HOST_NOTE_FLAG = '--host-note';
/** Milliseconds between two looks whether other peers have come or gone. */
const MAP_LOOK_MS = 60_000;

/** `holdfast node`: alone it runs the peer; its sub-commands ask about peers. */
export function addNode(program: Command): void {
  const node = program
    .command('node')
    .description('run the storage peer of this host in the foreground');
  for (const [flags, description] of Object.entries(FLAGS)) node.option(flags, description);
  node.addOption(new Option(HOST_NOTE_FLAG).hideHelp());
  node.action(async (options: Record<string, unknown>, command: Command) => {
    const { dataDirectory } = contextOf(command);
    const supervised = receivePartReports();
    await runsForLong();
    const { loadConfig, refuseLostMember, startPeer } = await import('@holdfast/node');
    await awaitKey(dataDirectory);
    await refuseLostMember(dataDirectory);
    // Before anything is served: from then on the host has something to lose.
    if (options['hostNote'] === true) await keepHostNote(dataDirectory);
    // What peers keep (state of the system shard: passwords of repositories) is for root alone.
    process.umask(0o077);
    const config = loadConfig({
      flags: { ...flagsOf(options), data: dataDirectory },
      environment: process.env,
      ...(typeof options['config'] === 'string' ? { file: options['config'] } : {}),
    });
    const mounts = new UnsupervisedMounts(dataDirectory);
    const hostParts = () => [...mounts.down, ...supervised()];
    await runPeer(async () => {
      const peer = await startPeer(config, { hostParts });
      peer.core.teardown.add('unsupervised mounts', mounts.watch(peer.core.workers));
      return peer;
    });
  });
  node
    .command('ls')
    .description('list the peers, and the version of every part of every host')
    .action(async (_options: unknown, command: Command) => {
      const { admin, output } = contextOf(command);
      const { nodes, builds } = await admin('GET /v1/status');
      const withBuilds = nodes.map((peer) => ({
        ...peer,
        builds: builds.filter(({ host }) => host === peer.name),
      }));
      output.result(withBuilds, () => [...nodeLines(nodes), ...buildLines(builds)]);
    });
  addDrain(node);
  addReplace(node);
  node
    .command('rm <peer>')
    .description(
      'remove a peer permanently: its data is copied elsewhere, and its certificates are revoked',
    )
    .option('--force', 'even when it is up, or has data that others do not have yet')
    .action(async (peer: string, options: { force?: boolean }, command: Command) => {
      const context = contextOf(command);
      const { admin, output } = context;
      const found = await findPeer(context, peer);
      await admin('DELETE /v1/nodes/{number}', { number: found.number, force: options.force });
      output.result({ removed: found.name, number: found.number }, () => [
        `peer ${found.name} is removed; volumes are no longer in use there`,
        'if that host is still there, stop Holdfast on it: the cluster refuses it from now on',
      ]);
    });
}

/** Runs the peer until a signal says to stop. It restarts within this process, since nothing may supervise it. */
async function runPeer(start: () => Promise<RunningPeer>): Promise<void> {
  let stopped: Promise<'stop'> | undefined;
  for (;;) {
    const peer = await start();
    stopped ??= stopSignal().then(() => 'stop');
    const end = await Promise.race([stopped, peer.failed, peer.mustRestart.then(() => 'restart')]);
    await peer.close();
    if (end === 'restart') continue;
    endSoon();
    if (end === 'stop') return;
    throw end;
  }
}

/** Notes the membership now, and whenever the cluster has changed. */
async function keepHostNote(dataDirectory: string): Promise<void> {
  const { noteMembership } = await import('@holdfast/node');
  const { createLog } = await import('@holdfast/runtime/create-log');
  const log = createLog('info');
  const note = (): Promise<void> =>
    noteMembership(dataDirectory).catch((error: unknown) =>
      log.warn({ event: 'membership.not-noted', reason: String(error) }),
    );
  await note();
  const look = { interval: MAP_LOOK_MS, persistent: false };
  watchFile(join(dataDirectory, DATA_NAMES.map), look, () => void note());
}

/** Commander's names back to the configuration's; `--no-discovery` is `discovery: false`. */
function flagsOf(options: Record<string, unknown>): Record<string, unknown> {
  const { config: _config, hostNote: _note, discovery, ...rest } = options;
  const flags = Object.entries(rest).map(([name, value]) => [
    name.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`),
    value,
  ]);
  return { ...Object.fromEntries(flags), ...(discovery === false ? { discovery: false } : {}) };
}
