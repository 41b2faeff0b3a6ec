/** Cold data as parts beside the same as copies: writing it, reading it, and mending a lost disk. */
import { randomBytes, randomInt } from 'node:crypto';
import fs from 'node:fs';
import { join } from 'node:path';
import { percentile, timed } from '@holdfast/host/bench/figures';
import type { TierBytes } from '@holdfast/protocol';
import { CodedCluster } from '../cluster/coded-cluster.ts';
import { callAdmin } from '../demo/call-api.ts';
import { until } from '../demo/local-cluster.ts';
import { nextSample, untilIdle } from './against/deferred-work.ts';

const MIB = 2 ** 20;
const ROUNDS = 5;
const SMALL_READS = 300;
const PATIENCE_MS = 900_000;

/** A table in Markdown, for three hosts and for six. Each column has a cluster of its own. */
export async function erasureTable(mebibytes: number): Promise<string> {
  const columns: Record<string, Record<string, number>> = {
    '3 hosts, copies': await measure(3, 'none', mebibytes),
    '3 hosts, 2+1': await measure(3, '1', mebibytes),
    '6 hosts, copies': await measure(6, 'none', mebibytes),
    '6 hosts, 4+2': await measure(6, '2', mebibytes),
  };
  const all = Object.values(columns);
  const rows = Object.keys(all[0] ?? {}).map((name) => [
    name,
    ...all.map((figures) => Number(figures[name]?.toPrecision(3))),
  ]);
  return [[`${mebibytes} MiB`, ...Object.keys(columns)], Array(5).fill('---'), ...rows]
    .map((cells) => `| ${cells.join(' | ')} |`)
    .join('\n');
}

async function measure(peers: number, erasure: string, mebibytes: number) {
  // Nothing is converted while it is written, as with the default of a week.
  const site = await CodedCluster.start(peers, { HOLDFAST_COMPRESS_AFTER: '20s' });
  const { cluster } = site;
  try {
    const resting = await nextSample();
    // A wider table is being shared out, or replaced copies are compacted.
    const rest = () => untilIdle(nextSample, resting, 3);
    const path = join(await cluster.volume('cold', 0, '--erasure', erasure), 'film');
    const rate = (ms: number): number => (1_000 * mebibytes) / ms;
    await cluster.untilSettled();
    await rest();
    const writeMs = await timed(() => write(path, mebibytes));
    const times = async (): Promise<number> => {
      const tiers = await callAdmin<TierBytes>(cluster.peer(0), 'GET', '/v1/volumes/cold/tiers');
      return (tiers.ssd + tiers.hdd) / (mebibytes * MIB);
    };
    const isWhole = async () => Math.abs((await times()) - (erasure === 'none' ? 3 : 1.5)) < 0.02;
    await until('the conversion', isWhole, PATIENCE_MS);
    const read = async (): Promise<number> => {
      await rest();
      const rates = [];
      for (let round = 0; round < ROUNDS; round++) {
        await site.remount();
        rates.push(rate(await timed(() => readAll(path))));
      }
      return percentile(rates, 0.5);
    };
    const allUp = await read();
    await site.remount();
    const smallMs = await timed(() => readPages(path, mebibytes));
    const lost = cluster.peer(1);
    await lost.killNode();
    await until('the loss', async () => (await cluster.peer(0).status()).health !== 'ok');
    const oneDown = await read();
    await cluster.rejoin(lost);
    const isMended = async () => (await cluster.settled()) && (await isWhole());
    const repairMs = await timed(() => until('the repair', isMended, PATIENCE_MS));
    const figures = {
      'write with fsync, MiB/s': rate(writeMs),
      'read, MiB/s': allUp,
      'read with a host down, MiB/s': oneDown,
      'random 4 KiB read, ms': smallMs / SMALL_READS,
      'repair of a lost disk, s': repairMs / 1_000,
    };
    console.error(JSON.stringify({ peers, erasure, ...figures }));
    return figures;
  } finally {
    await cluster.close();
  }
}

function write(path: string, mebibytes: number): void {
  const [file, noise] = [fs.openSync(path, 'w'), randomBytes(MIB)];
  for (let done = 0; done < mebibytes; done++) fs.writeSync(file, noise);
  fs.fsyncSync(file);
  fs.closeSync(file);
}

function readAll(path: string): void {
  const [file, buffer] = [fs.openSync(path, 'r'), Buffer.alloc(MIB)];
  while (fs.readSync(file, buffer) > 0);
  fs.closeSync(file);
}

function readPages(path: string, mebibytes: number): void {
  const [file, page] = [fs.openSync(path, 'r'), Buffer.alloc(4_096)];
  for (let done = 0; done < SMALL_READS; done++)
    fs.readSync(file, page, 0, page.length, randomInt(mebibytes * 256) * page.length);
  fs.closeSync(file);
}
