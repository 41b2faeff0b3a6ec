/**
 * Records the writes and flushes of a workload once, and then mounts each state that a power cut could have left.
 * The method is that of CrashMonkey (Mohan et al., OSDI 2018).
 */
import { execFile } from 'node:child_process';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { orThrow } from '../../../packages/linux/src/libc.ts';
import { openLoopDevice } from '../../../packages/linux/src/loop-devices.ts';
import { mount, UMOUNT_FLAG, umountInThread } from '../../../packages/linux/src/mounts.ts';
import { type Facts, type Step, type Workload, wrongFacts } from './history.ts';
import { type CutPoint, cutPointsOf } from './trace.ts';
import { SEED, VolatileDisk } from './volatile-disk.ts';
import { type Flush, WORKLOADS } from './workloads.ts';
import { type DiskWrite, survivors } from './write-cache.ts';

const WORKLOAD = join(import.meta.dirname, 'workload.main.ts');
/** With less, no second copies are kept. */
const DISK_MEBIBYTES = 2048;

/** What was wrong after one power cut. */
export interface Outcome {
  readonly cut: string;
  readonly wrong: readonly string[];
}

/** Cuts at each flush: once so that all unflushed writes are lost, and `seeds` times so that some are. */
export async function* cutAtEachFlush(
  name: string,
  { seeds, without }: { readonly seeds: number; readonly without?: Flush },
): AsyncGenerator<Outcome> {
  using root = fs.mkdtempDisposableSync(join(tmpdir(), 'holdfast-flushes-'));
  const { steps, points } = await record(root.path, name, without);
  const workload = await WORKLOADS[name]!.load();
  let nextSeed = SEED;
  for (const [at, { position, flushed, unflushed }] of points.entries()) {
    const drawn = Array.from({ length: unflushed.length > 0 ? seeds : 0 }, () => nextSeed++);
    for (const seed of [0, ...drawn]) {
      const writes = [...flushed, ...survivors(unflushed, seed)];
      const found = await recoverFrom(root.path, writes, workload);
      const cut = `flush ${at + 1} of ${points.length}, seed ${seed}`;
      yield { cut, wrong: wrongFacts(steps, position, found) };
    }
  }
}

async function record(
  root: string,
  name: string,
  without: Flush | undefined,
): Promise<{ steps: Step[]; points: CutPoint[] }> {
  const trace = join(root, 'trace');
  const disk = new VolatileDisk(join(root, 'disk'), DISK_MEBIBYTES, trace);
  try {
    const start = fs.statSync(trace).size;
    const args = [WORKLOAD, name, disk.path, trace, ...(without ? [JSON.stringify(without)] : [])];
    const { stdout } = await promisify(execFile)(process.execPath, args);
    const points = cutPointsOf(fs.readFileSync(trace)).filter(({ position }) => position >= start);
    return { steps: JSON.parse(stdout) as Step[], points: [...points] };
  } finally {
    disk.unmount();
  }
}

async function recoverFrom(
  root: string,
  writes: readonly DiskWrite[],
  workload: Workload,
): Promise<Facts> {
  const directory = fs.mkdtempSync(join(root, 'boot-'));
  await using image = await fs.promises.open(`${directory}.image`, 'w+');
  fs.rmSync(`${directory}.image`);
  fs.ftruncateSync(image.fd, DISK_MEBIBYTES * 2 ** 20);
  for (const { offset, bytes } of writes) fs.writeSync(image.fd, bytes, 0, bytes.length, offset);
  const loop = await openLoopDevice(image.fd);
  await using _ = loop.handle;
  // This copy is thrown away, so its flushes would only take time.
  orThrow(mount(loop.path, directory, { type: 'ext4', flags: 0, data: 'nobarrier,noinit_itable' }));
  try {
    return await workload.recover(directory);
  } catch (error) {
    return { 'the error of the recovery': String(error) };
  } finally {
    await umountInThread(directory, UMOUNT_FLAG.detach);
  }
}
