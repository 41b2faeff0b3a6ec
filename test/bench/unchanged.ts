/** What a backup and a stream cost when nothing in the volume has changed since the last one. */
import fs from 'node:fs';
import { join } from 'node:path';
import { latency, timed } from '@holdfast/host/bench/figures';
import type { Figures } from '@holdfast/host/bench/workloads';
import { command } from '../applications/processes.ts';
import type { LocalCluster } from '../demo/local-cluster.ts';
import { attachBlockVolume } from './block-volume.ts';
import { createAtOnce, syncDirectory } from './many-files.ts';

/** Fills a volume of each type with so many small files and a large one, and times the second backup and the next stream. */
export async function measureUnchanged(
  cluster: LocalCluster,
  files: number,
  mebibytes: number,
): Promise<Figures> {
  const holdfast = (...words: string[]) => cluster.peer(0).holdfast(...words);
  const time = async (...words: string[]) =>
    latency(
      await timed(async () => {
        await holdfast(...words);
      }),
    );
  const password = join(cluster.root, 'password');
  fs.writeFileSync(password, 'benchmark', { mode: 0o600 });
  const repository = [
    '--repo',
    join(cluster.root, `repository-${files}`),
    '--password-file',
    password,
  ];
  await holdfast('backup', 'repo', 'init', ...repository);
  const measure = async (type: string, path: string): Promise<Figures> => {
    const name = `${type}-${files}`;
    await createAtOnce(path, 4, files);
    const large = [`of=${join(path, 'large')}`, 'bs=1M', `count=${mebibytes}`, 'conv=fsync'];
    await command('dd', ['if=/dev/urandom', ...large]);
    syncDirectory(path);
    const backUp = () => time('backup', 'create', name, ...repository);
    const first = await backUp();
    const second = await backUp();
    for (const snapshot of ['one', 'two'])
      await holdfast('snapshot', 'create', `${name}@${snapshot}`);
    const stream = join(cluster.root, `${name}.stream`);
    return {
      [`${type} volume, first backup`]: first,
      [`${type} volume, unchanged backup`]: second,
      [`${type} volume, unchanged stream`]: await time(
        'volume',
        'send',
        `${name}@two`,
        '--from',
        'one',
        '-o',
        stream,
      ),
    };
  };
  const ofFile = await measure('file', await cluster.volume(`file-${files}`));
  const attached = await attachBlockVolume(cluster.peer(0), `block-${files}`);
  try {
    return { ...ofFile, ...(await measure('block', attached)) };
  } finally {
    await holdfast('volume', 'detach', `block-${files}`);
  }
}
