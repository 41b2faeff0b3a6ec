/** What a backup and a stream cost when little or nothing in the volume has changed since the last one. */
import fs from 'node:fs';
import { join } from 'node:path';
import { latency, timed } from '@holdfast/host/bench/figures';
import type { Figures } from '@holdfast/host/bench/workloads';
import { command } from '../applications/processes.ts';
import { AttachingHost } from '../cluster/attaching-host.ts';
import type { LocalCluster } from '../demo/local-cluster.ts';
import { createAtOnce, syncDirectory } from './many-files.ts';

/** Small files for each MiB of the large one. */
const FILES_PER_MIB = 100;

/** Yields the figures of ever larger volumes. They are mounted as for a container: without a driver, nobody freezes a block volume. */
export async function* byVolumeSize(
  cluster: LocalCluster,
  type: 'file' | 'block',
  filesMax: number,
): AsyncIterable<readonly [string, Figures]> {
  const host = new AttachingHost(cluster.peer(0));
  await host.peer.stopMount();
  await host.start();
  try {
    for (let files = 1_000; files <= filesMax; files *= 10) {
      const use = { Name: `files-${files}`, ID: 'benchmark' };
      await host.peer.holdfast('volume', 'create', use.Name, '--type', type, '--size', '20G');
      const path = await host.docker('Mount', use);
      try {
        await fill(path, files);
        yield [
          `${files.toLocaleString('en')} files and ${(files / FILES_PER_MIB).toLocaleString('en')} MiB`,
          await measure(cluster, use.Name, path),
        ];
      } finally {
        await host.docker('Unmount', use);
      }
    }
  } finally {
    await host.close();
  }
}

async function fill(path: string, files: number): Promise<void> {
  await createAtOnce(path, 4, files);
  const large = [`of=${join(path, 'large')}`, 'bs=1M', `count=${files / FILES_PER_MIB}`];
  await command('dd', ['if=/dev/urandom', ...large, 'conv=fsync']);
  syncDirectory(path);
}

async function measure(cluster: LocalCluster, name: string, path: string): Promise<Figures> {
  const holdfast = async (...words: string[]): Promise<void> => {
    await cluster.peer(0).holdfast(...words);
  };
  const time = async (...words: string[]) => latency(await timed(() => holdfast(...words)));
  const password = join(cluster.root, 'password');
  fs.writeFileSync(password, 'benchmark', { mode: 0o600 });
  const repository = ['--repo', join(cluster.root, name), '--password-file', password];
  await holdfast('backup', 'repo', 'init', ...repository);
  const first = await time('backup', 'create', name, ...repository);
  const second = await time('backup', 'create', name, ...repository);
  const [file] = fs.globSync('*/*', { cwd: path });
  fs.appendFileSync(join(path, file as string), 'changed', { flush: true });
  const third = await time('backup', 'create', name, ...repository);
  for (const snapshot of ['one', 'two'])
    await holdfast('snapshot', 'create', `${name}@${snapshot}`);
  const send = ['volume', 'send', `${name}@two`, '--from', 'one'];
  const stream = await time(...send, '-o', join(cluster.root, `${name}.stream`));
  return {
    'first backup': first,
    'unchanged backup': second,
    'backup of one changed file': third,
    'unchanged stream': stream,
  };
}
