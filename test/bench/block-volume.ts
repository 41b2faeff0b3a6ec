/** Block volumes for the benchmarks, and how one behaves when random writes have scattered its image. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { timed } from '@holdfast/host/bench/figures';
import type { LocalPeer } from '../demo/local-cluster.ts';
import { withCluster } from './cluster.ts';

const SIZES = {
  quick: { fileMiB: 128, seconds: 5 },
  full: { fileMiB: 10_240, seconds: 300 },
};

/** Makes a block volume of 20 GiB and attaches it. Resolves to its folder. */
export async function attachBlockVolume(peer: LocalPeer, name: string): Promise<string> {
  await peer.holdfast('volume', 'create', name, '--type', 'block', '--size', '20G');
  await peer.holdfast('volume', 'attach', name);
  return join(peer.mountPath, name);
}

/** What fio says of its reads or writes. */
interface FioSide {
  readonly bw_bytes: number;
  readonly iops: number;
  readonly total_ios: number;
  readonly clat_ns: { readonly percentile?: Readonly<Record<string, number>> };
}

/** Fills a file, overwrites it at random, and reads it before and after. Returns a table in Markdown. */
export function measureFragmented(isQuick: boolean): Promise<string> {
  const { fileMiB, seconds } = SIZES[isQuick ? 'quick' : 'full'];
  return withCluster(3, async (cluster) => {
    const peer = cluster.peer(0);
    const path = join(await attachBlockVolume(peer, 'scattered'), 'file');
    const lines = [`| a file of ${fileMiB} MiB | |`, '|---|--:|'];
    const note = (what: string, value: number): void => {
      lines.push(`| ${what} | ${value.toLocaleString('en', { maximumSignificantDigits: 3 })} |`);
      console.error(lines.at(-1));
    };
    const inOrder = async (what: string, way: 'read' | 'write'): Promise<void> =>
      note(`${what}, MiB/s`, (await fio(path, fileMiB, way, '--bs=1M')).bw_bytes / 2 ** 20);
    const atRandom = async (way: 'randread' | 'randwrite', time: number): Promise<void> => {
      const how = ['--bs=8k', '--iodepth=16', '--time_based', `--runtime=${time}`];
      const { iops, total_ios: count, clat_ns: waits } = await fio(path, fileMiB, way, ...how);
      const what = `random ${way.slice(4)}s of 8 KiB`;
      note(`${count} ${what}, 16 at a time, per second`, iops);
      note(`${what}, p99, ms`, (waits.percentile?.['99.000000'] ?? Number.NaN) / 1e6);
    };
    const command = async (...words: readonly string[]): Promise<void> =>
      note(
        `${words.slice(0, 2).join(' ')}, ms`,
        await timed(async () => {
          await peer.holdfast(...words);
        }),
      );
    try {
      await inOrder('write in order', 'write');
      await inOrder('read in order', 'read');
      await atRandom('randwrite', seconds);
      await command('snapshot', 'create', 'scattered');
      await command('volume', 'detach', 'scattered');
      await command('volume', 'attach', 'scattered');
      await inOrder('read in order afterwards', 'read');
      await atRandom('randread', Math.ceil(seconds / 10));
      return lines.join('\n');
    } finally {
      await peer.holdfast('volume', 'detach', 'scattered');
    }
  });
}

/** Runs one job past the page cache, and syncs at its end. */
async function fio(path: string, mib: number, way: string, ...more: string[]): Promise<FioSide> {
  const job = ['--name=job', `--filename=${path}`, `--size=${mib}M`, `--rw=${way}`, ...more];
  const how = ['--direct=1', '--ioengine=libaio', '--end_fsync=1', '--output-format=json'];
  const { stdout } = await promisify(execFile)('fio', [...job, ...how]);
  const { jobs } = JSON.parse(stdout) as { jobs: [Record<'read' | 'write', FioSide>] };
  return jobs[0][way.endsWith('read') ? 'read' : 'write'];
}
