// @module-tag kernel
import { execFile, spawn } from 'node:child_process';
import fs from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import {
  type LocalCluster,
  LocalPeer,
  startLocalCluster,
  until,
} from '../../demo/local-cluster.ts';
import { isLinuxFrom } from '../../posix/support/linux-version.ts';
import { SEED, seeded } from '../../posix/support/random-use.ts';
import { FarNetwork } from '../far-network.ts';
import { Inotifywait } from './inotifywait.ts';

const run = promisify(execFile);

let cluster: LocalCluster;
/** The host whose programs watch. The peer's own mount is the other host. */
let host: LocalPeer;
let volumes = 0;

beforeAll(async () => {
  cluster = await startLocalCluster({ peers: 1 });
  host = anotherHost(2);
  await host.startMount();
});
afterAll(async () => {
  await host?.stopMount();
  await cluster?.close();
});

function anotherHost(index: number): LocalPeer {
  const { port, dataDirectory } = cluster.peer(0);
  return new LocalPeer(cluster.root, index, { port, discovery: false, dataDirectory });
}

/** A new volume, in which the other host has run a script. */
async function volumeWith(script = ':') {
  const name = `v${++volumes}`;
  const there = join(cluster.peer(0).mountPath, name);
  fs.mkdirSync(there);
  const elsewhere = (commands: string) => run('sh', ['-ec', commands], { cwd: there });
  await elsewhere(script);
  return { name, there, here: join(host.mountPath, name), elsewhere };
}

/** The replayers of a host's mount daemon. */
async function replayersOf(peer: LocalPeer): Promise<number[]> {
  const daemon = await peer.mountDaemonPid();
  const children = fs.readFileSync(`/proc/${daemon}/task/${daemon}/children`, 'utf8').split(' ');
  const isReplayer = (pid: string) =>
    fs.readFileSync(`/proc/${pid}/comm`, 'utf8') === 'holdfast-notify\n';
  return children.filter((pid) => pid !== '' && isReplayer(pid)).map(Number);
}

/** Runs `work` while no event can be raised. */
async function beforeEvents(work: () => Promise<void>): Promise<void> {
  const [replayer] = await replayersOf(host);
  process.kill(replayer as number, 'SIGSTOP');
  try {
    await work();
  } finally {
    process.kill(replayer as number, 'SIGCONT');
  }
}

/** Watches a volume, and resolves when its events are known to arrive. */
async function watching({ here, elsewhere }: Awaited<ReturnType<typeof volumeWith>>) {
  const watcher = await Inotifywait.start(here);
  await elsewhere('ln -s nothing first');
  await watcher.take('CREATE first');
  return watcher;
}

describe('inotify, for the changes of another host', () => {
  it('needs no replayer while one host has its volumes to itself', async () => {
    await volumeWith('mkdir d; echo 1 >d/f; cat d/f; mv d e; ls -lR');
    expect(await replayersOf(cluster.peer(0))).toEqual([]);
  });

  it('reports each kind of change with its name, also in directories that are new or moved', async () => {
    const { here, elsewhere } = await volumeWith('mkdir sub; echo old >config');
    const watcher = await Inotifywait.start(here);
    const steps: readonly (readonly [string, ...string[]])[] = [
      ['echo 1 >new', 'CREATE new', 'MODIFY new', 'CLOSE_WRITE new'],
      ['echo 2 >>new', 'MODIFY new', 'CLOSE_WRITE new'],
      ['chmod 755 new', 'ATTRIB new'],
      ['truncate -s 1 new', 'MODIFY new', 'CLOSE_WRITE new'],
      ['mv new sub/other', 'MOVED_FROM new', 'MOVED_TO sub/other'],
      ['mv sub/other config', 'MOVED_FROM sub/other', 'MOVED_TO config'],
      ['ln config "hard é"', 'CREATE hard é'],
      ['mkdir d', 'CREATE,ISDIR d'],
      ['mv d sub/e', 'MOVED_FROM,ISDIR d', 'MOVED_TO,ISDIR sub/e', 'MOVE_SELF sub/e'],
      ['mkfifo sub/e/pipe', 'CREATE sub/e/pipe'],
      ['rm sub/e/pipe', 'DELETE sub/e/pipe'],
      ['rmdir sub/e', 'DELETE,ISDIR sub/e', 'DELETE_SELF sub/e'],
      ['chmod 700 .', 'ATTRIB,ISDIR .'],
    ];
    for (const [script, ...events] of steps) {
      await elsewhere(script);
      expect([...new Set(await watcher.take(...events))], script).toEqual(events);
      // inotifywait adds the watch of a new directory only after it has reported it.
      if (script === 'mkdir d') await until('the watch of d', () => watcher.watches === 3);
    }
  });

  it('reports a close only when the writer has closed the file', async () => {
    const volume = await volumeWith();
    const watcher = await watching(volume);
    const file = fs.openSync(join(volume.there, 'upload'), 'w');
    fs.writeSync(file, 'half');
    await volume.elsewhere(': >other');
    expect(await watcher.take('MODIFY upload', 'CLOSE_WRITE other')).not.toContain(
      'CLOSE_WRITE upload',
    );
    fs.closeSync(file);
    expect(await watcher.take('CLOSE_WRITE upload')).toEqual(['CLOSE_WRITE upload']);
  });

  it('holds the close back also if a reader here has opened the file before its event', async () => {
    const volume = await volumeWith();
    const watcher = await watching(volume);
    const files: number[] = [];
    await beforeEvents(async () => {
      files.push(fs.openSync(join(volume.there, 'upload'), 'w'));
      fs.writeSync(files[0] as number, 'half');
      fs.fsyncSync(files[0] as number);
      files.push(fs.openSync(join(volume.here, 'upload'), 'r'));
    });
    const early = await watcher.take('MODIFY upload');
    await volume.elsewhere(': >other');
    early.push(...(await watcher.take('CLOSE_WRITE other')));
    for (const file of files) fs.closeSync(file);
    expect(early).not.toContain('CLOSE_WRITE upload');
    await watcher.take('CLOSE_WRITE upload');
  });

  it('reports the close of a file that was being written when the watch began, and of no other', async () => {
    const volume = await volumeWith('echo 1 >done');
    const file = fs.openSync(join(volume.there, 'upload'), 'w');
    fs.writeSync(file, 'all');
    fs.fsyncSync(file);
    const watcher = await watching(volume);
    fs.closeSync(file);
    expect(await watcher.take('CLOSE_WRITE upload')).not.toContain('CLOSE_WRITE done');
  });

  it("does not repeat the events of this host's own changes, and changes nothing itself", async () => {
    const volume = await volumeWith('mkdir -m 750 d; echo 1 >f');
    const watcher = await watching(volume);
    await run('sh', ['-ec', 'echo 1 >own; mv own d/own; chmod 600 d/own; rm f'], {
      cwd: volume.here,
    });
    await watcher.take('DELETE f');
    await volume.elsewhere('echo 1 >last; chmod 640 last');
    const made = fs.statSync(join(volume.there, 'last'), { bigint: true });
    const events = await watcher.take('ATTRIB last', 'CLOSE_WRITE last');
    expect(events.filter((event) => !event.endsWith(' last'))).toEqual([]);
    expect(fs.statSync(join(volume.here, 'last'), { bigint: true })).toEqual({
      ...made,
      dev: expect.anything(),
    });
  });

  it('tells the watcher of one file of its changes, its move and its end', async () => {
    const { here, elsewhere } = await volumeWith('echo 1 >f');
    const watcher = await Inotifywait.start(join(here, 'f'));
    await elsewhere('echo 2 >>f');
    await watcher.take('MODIFY .', 'CLOSE_WRITE .');
    await elsewhere('mv f g');
    await watcher.take('MOVE_SELF .');
    await elsewhere('echo 3 >new; mv new g');
    await watcher.take('DELETE_SELF .');
    expect(fs.readFileSync(join(here, 'g'), 'utf8')).toBe('3\n');
    const next = await Inotifywait.start(join(here, 'g'));
    await elsewhere('echo 4 >new; mv new g');
    await next.take('DELETE_SELF .');
  });

  it('reaches fs.watch of Node.js, which finds the new content at the first event', async () => {
    const { here, elsewhere } = await volumeWith('mkdir a; echo old >a/config');
    const contents: string[] = [];
    const watcher = fs.watch(join(here, 'a'), (_event, name) => {
      if (name === 'config') contents.push(fs.readFileSync(join(here, 'a/config'), 'utf8'));
    });
    onTestFinished(() => watcher.close());
    await elsewhere('echo new >a/tmp; sync a/tmp; mv a/tmp a/config');
    await until('an event', () => contents.length > 0);
    expect(contents[0]).toBe('new\n');
  });

  it('finds a watch that was added from the cache of the kernel, and a directory whose name it has dropped', async () => {
    const { here, elsewhere } = await volumeWith('mkdir -p a/b; touch a/b/gone');
    const requests = () => host.mountMetric('holdfast_mount_request_seconds_count');
    await until('a cached path', async () => {
      const before = await requests();
      fs.statSync(join(here, 'a/b'));
      return (await requests()) === before;
    });
    const watcher = await Inotifywait.start(join(here, 'a/b'));
    // Remounting drops the unused names of this file system only.
    await run('mount', ['-i', '-o', 'remount', host.mountPath]);
    await elsewhere('rm a/b/gone');
    await watcher.take('DELETE gone');
  });

  it('reports each name of a tree that is removed, though the kernel has dropped them all', async () => {
    const names = Array.from({ length: 200 }, (_, index) => `${index % 20}/${index}`);
    const volume = await volumeWith(`mkdir -p ${names.join(' ')}`);
    const watcher = await watching(volume);
    await run('mount', ['-i', '-o', 'remount', host.mountPath]);
    await volume.elsewhere('rm -r *');
    const events = await watcher.take(
      ...names.map((name) => `DELETE,ISDIR ${name}`),
      'DELETE first',
    );
    expect(new Set(events).size).toBe(events.length);
  });

  it('keeps the names that programs have found before their event, with open files and mounts', async (context) => {
    if (!isLinuxFrom('6.2')) context.skip('any recall unmounts before Linux 6.2');
    const volume = await volumeWith('mkdir -p old/inner');
    const { here, elsewhere } = volume;
    const watcher = await watching(volume);
    const container = spawn('unshare', ['-m', 'sh', '-e'], { cwd: here });
    onTestFinished(() => void container.kill());
    let output = '';
    container.stdout.on('data', (bytes: Buffer) => (output += bytes.toString()));
    const inContainer = async (script: string): Promise<string> => {
      output = '';
      container.stdin.write(`${script}; echo .\n`);
      await until(script, () => output.endsWith('.\n') || container.exitCode !== null);
      return output.slice(0, -2);
    };
    await inContainer('mount -t tmpfs none old/inner; touch old/inner/one');
    await beforeEvents(async () => {
      await elsewhere('mkdir cache seen; echo 1 >open; echo 1 >read; mv old new');
      await inContainer(
        'mount -t tmpfs none cache; touch cache/two; exec 5<open; cat read; ls seen',
      );
    });
    const events = await watcher.take(
      'MOVED_TO,ISDIR new',
      'CREATE,ISDIR seen',
      'CREATE read',
      'ATTRIB,ISDIR cache',
      'CLOSE_WRITE open',
    );
    expect(events).not.toContain('CREATE open');
    const kept = await inContainer(
      'ls cache new/inner | grep -v : | grep .; readlink /proc/$$/fd/5',
    );
    expect(kept).toBe(`two\none\n${here}/open\n`);
  });

  it('leaves the writer its delegation', async () => {
    const writer = cluster.peer(0);
    const delegated = () => writer.mountMetric('holdfast_mount_delegated_volumes');
    const others = await delegated();
    const volume = await volumeWith();
    const watcher = await watching(volume);
    let files = 0;
    const write = async (): Promise<void> => {
      await volume.elsewhere(`echo 1 >${++files}`);
      await watcher.take(`CLOSE_WRITE ${files}`);
    };
    await until('a write delegation', async () => {
      await write();
      return (await delegated()) > others;
    });
    const recalls = await writer.mountMetric('holdfast_mount_recalls_total');
    for (let more = 0; more < 3; more++) await write();
    expect(await writer.mountMetric('holdfast_mount_recalls_total')).toBe(recalls);
  });

  it('reports what happened while the daemon was dead, and the close of a file that was open then', async () => {
    const volume = await volumeWith('touch removed moved');
    const watcher = await watching(volume);
    const file = fs.openSync(join(volume.there, 'open'), 'w');
    await watcher.take('CREATE open');
    const daemon = await host.mountDaemonPid();
    process.kill(daemon, 'SIGKILL');
    await volume.elsewhere('rm removed; mv moved arrived; echo 1 >made');
    fs.closeSync(file);
    await watcher.take('DELETE removed', 'MOVED_TO arrived', 'CREATE made', 'CLOSE_WRITE open');
  });

  it('reports what a rollback has changed', async () => {
    const volume = await volumeWith('echo 1 >kept; touch removed');
    await cluster.peer(0).holdfast('snapshot', 'create', `${volume.name}@before`);
    const watcher = await watching(volume);
    await volume.elsewhere('echo 2 >kept; rm removed');
    await watcher.take('DELETE removed', 'CLOSE_WRITE kept');
    await cluster.peer(0).holdfast('snapshot', 'rollback', `${volume.name}@before`, '--force');
    await watcher.take('DELETE first', 'CREATE removed', 'MODIFY kept');
  });

  it('reports the last state after an outage in which more has changed than the shard remembers', {
    tags: 'long',
  }, async () => {
    const volume = await volumeWith(
      'mkdir watched busy; cd watched; touch removed moved written same',
    );
    const far = anotherHost(3);
    const network = await FarNetwork.make([far.port, far.port + 1]);
    far.through = network.command;
    onTestFinished(async () => {
      network.mend();
      await far.stopMount();
      await network.close();
    });
    await far.startMount();
    const watcher = await Inotifywait.start(join(far.mountPath, volume.name, 'watched'));
    await volume.elsewhere('mkfifo watched/first');
    await watcher.take('CREATE first');
    network.cut();
    await volume.elsewhere(
      'cd watched; rm removed; mv moved arrived; echo 1 >>written; touch made',
    );
    for (let i = 0; i < 17_000; i++) fs.symlinkSync('x', join(volume.there, 'busy', String(i)));
    await volume.elsewhere('sync busy');
    network.mend();
    const events = await watcher.take(
      'DELETE removed',
      'MOVED_FROM moved',
      'MOVED_TO arrived',
      'CLOSE_WRITE written',
      'CREATE made',
    );
    expect(events.filter((event) => event.endsWith(' same'))).toEqual([]);
  });

  it.each([
    ['', 300, 0],
    [', and its daemon is killed', 1_500, 300],
  ])(
    `leads a watcher to the truth while both hosts change names at random%s (seed ${SEED})`,
    { tags: 'long' },
    async (_, steps, killEvery) => {
      const { here, there } = await volumeWith('mkdir a b');
      const random = seeded(SEED);
      const names = ['a/1', 'a/2', 'a/3', 'a/4', 'b/1', 'b/2'];
      const stateOf = (root: string, name: string): string => {
        const found = fs.lstatSync(join(root, name), { throwIfNoEntry: false });
        return found === undefined
          ? ''
          : `${found.isFile() ? found.size : 'directory'} ${found.mode}`;
      };
      const known = new Map(names.map((name) => [name, '']));
      await Inotifywait.start(here, (name) => known.set(name, stateOf(here, name)));
      const model = fs.mkdtempSync(join(cluster.root, 'model-'));
      for (const directory of ['a', 'b']) fs.mkdirSync(join(model, directory));
      for (let step = 1; step <= steps; step++) {
        const [one, two] = [names[random(6)] as string, names[random(6)] as string];
        const mode = 0o700 + random(64);
        const acts = [
          (root: string) => fs.appendFileSync(join(root, one), 'x'),
          (root: string) => fs.renameSync(join(root, one), join(root, two)),
          (root: string) => fs.rmSync(join(root, one), { recursive: true }),
          (root: string) => fs.mkdirSync(join(root, one)),
          (root: string) => fs.chmodSync(join(root, one), mode),
        ];
        const act = acts[random(acts.length)] as (root: string) => void;
        const outcome = (root: string) =>
          Promise.try(act, root).then(
            () => 'done',
            (error) => error.code,
          );
        expect(await outcome(random(4) === 0 ? here : there), `step ${step}`).toBe(
          await outcome(model),
        );
        for (const name of [one, two].filter(() => random(3) === 0))
          expect(stateOf(here, name)).toBe(stateOf(model, name));
        await new Promise((resolve) => setTimeout(resolve, random(30)));
        if (step % killEvery === 0) process.kill(await host.mountDaemonPid(), 'SIGKILL');
        if (step % 25 === 0)
          await until(`the events of step ${step}`, () =>
            names.every((name) => known.get(name) === stateOf(model, name)),
          );
      }
    },
  );
});
