/**
 * `npm run demo [-- --once]`: three peers on this machine, a real tree copied in, one peer killed,
 * every file read back elsewhere, the peer brought back. With --once it cleans up and exits.
 */
import { join } from 'node:path';
import { parseArgs, styleText } from 'node:util';
import { type LocalCluster, startLocalCluster, until } from './local-cluster.ts';
import {
  appendLines,
  type CopyProgress,
  copyTree,
  type FileList,
  listFiles,
  type Manifest,
  verifyTree,
} from './tree-copy.ts';

const TREES = ['include', 'share/doc'];
/** Files that are copied at a time. */
const WIDTH = 24;
// Before the first file call: its threads are made then.
process.env['UV_THREADPOOL_SIZE'] = String(WIDTH);

const flag = { type: 'boolean', default: false } as const;
const { values: options } = parseArgs({ options: { once: flag, help: flag } });
if (options.help) {
  console.log('npm run demo [-- --once]: three peers on this machine; --once cleans up and exits');
  process.exit(0);
}
const started = performance.now();
let stopping = false;

function say(line: string): void {
  const seconds = ((performance.now() - started) / 1000).toFixed(1).padStart(5);
  console.log(`${styleText('dim', `${seconds} s`)}  ${line}`);
}

/** One line that is rewritten on a terminal, and said in steps elsewhere. */
function bar(label: string): CopyProgress {
  let said = 0;
  return (done, total) => {
    if (stopping) return;
    const percent = Math.floor((100 * done) / total);
    if (process.stdout.isTTY)
      process.stdout.write(
        `\r         ${label}: ${done} of ${total} files (${percent} %)${done === total ? '\n' : ''}`,
      );
    else if (percent >= said + 25) {
      said = percent - (percent % 25);
      say(`${label}: ${said} %`);
    }
  };
}

async function check(cluster: LocalCluster, peer: number, manifest: Manifest): Promise<void> {
  const { name, mountPath } = cluster.peer(peer);
  const progress = bar(`reading back on ${name}`);
  const wrong = await verifyTree(join(mountPath, 'demo'), manifest, progress);
  if (wrong.length > 0)
    throw new Error(`${wrong.length} files differ on ${name}, first: ${wrong[0]}`);
  say(styleText('green', `every file reads with the right checksum on ${name}`));
}

async function demo(cluster: LocalCluster, files: FileList): Promise<void> {
  say(
    `copying /usr/include and /usr/share/doc: ${files.paths.length} files, ${Math.round(files.bytes / 2 ** 20)} MiB`,
  );
  // In plain HTTP, since only this machine can connect.
  for (const peer of cluster.peers) peer.startDashboard('--ui-http');
  const onFirst = await cluster.volume('demo');
  const manifest = await copyTree('/usr', onFirst, files, WIDTH, bar(`copying into ${onFirst}`));

  const victim = cluster.peer(2);
  await victim.killNode();
  say(`peer ${victim.name} killed with SIGKILL`);
  for (const survivor of [0, 1]) await check(cluster, survivor, manifest);
  await appendLines(join(onFirst, 'while-down'), 20);
  say('writes go on with one peer down');

  if (stopping) return;
  victim.startNode();
  await victim.ready();
  say(`peer ${victim.name} is back; waiting until it has caught up`);
  await until('catching up', async () => (await statusOf(cluster)).caughtUp);
  say(styleText('green', `peer ${victim.name} has caught up`));
}

async function statusOf(cluster: LocalCluster): Promise<{ caughtUp: boolean }> {
  const status = JSON.parse(await cluster.peer(2).holdfast('--json', 'status')) as {
    nodes: { state: string }[];
    shards: { leader: number; commit: number; applied: number }[];
    health: string;
  };
  const up = status.nodes.every((node) => node.state === 'up');
  return {
    caughtUp:
      up &&
      status.health === 'ok' &&
      status.shards.every((s) => s.leader !== 0 && s.applied === s.commit),
  };
}

say('starting three peers, each with its own data directory and mount');
const [cluster, files] = await Promise.all([
  startLocalCluster({ peers: 3, discovery: true, report: say }),
  listFiles('/usr', TREES),
]);
async function stop(status: number): Promise<void> {
  if (stopping) return;
  stopping = true;
  say('stopping and cleaning up');
  await cluster.close();
  say(`${status === 0 ? 'done' : 'stopped'}, and nothing is left behind`);
  process.exitCode = status;
}

// Not `once`: a signal to the process group comes again from the parent.
const interrupted = new Promise<true>((resolve) => {
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => resolve(true));
});

try {
  if (await Promise.race([demo(cluster, files), interrupted])) {
    await stop(1);
    process.exit(); // The demo may still be waiting for a peer.
  }
  const link = await cluster.peer(0).dashboardLink();
  const sayLink = (): void => say(`the dashboard: ${styleText('bold', link)}`);
  if (options.once) {
    sayLink();
    await stop(0);
  } else {
    cluster.peer(0).startBackupWorker();
    say(
      `the cluster stays up; each host's /mnt/cluster is here: ${cluster.peers.map((peer) => peer.mountPath).join(', ')}`,
    );
    say(
      `and: bin/holdfast --data ${cluster.peer(0).dataDirectory} status   (Ctrl-C ends it and cleans up)`,
    );
    say(`metrics: curl 127.0.0.1:${cluster.peer(0).port + 4}/metrics`);
    sayLink();
    await interrupted;
    await stop(0);
  }
} catch (error) {
  console.error(
    styleText('red', `demo failed: ${error instanceof Error ? error.message : String(error)}`),
  );
  for (const peer of cluster.peers)
    console.error(`--- last lines of ${peer.name}\n${peer.log('node')}\n${peer.log('mount')}`);
  await stop(1);
}
