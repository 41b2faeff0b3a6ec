/** Workloads on many files that `holdfast bench` leaves out, to be short. */
import fs from 'node:fs';
import { join } from 'node:path';
import { type Figure, operationsPerSecond, timed } from '@holdfast/host/bench/figures';
import { repeat } from '@holdfast/host/bench/repeat';
import type { Figures } from '@holdfast/host/bench/workloads';
import { command } from '../applications/processes.ts';
import type { Scale } from './scale.ts';

const PAGE = Buffer.alloc(4096, 'y');

/** On Holdfast this waits for all that was done to the volume. */
export function syncDirectory(path: string): void {
  const directory = fs.openSync(path, 'r');
  fs.fsyncSync(directory);
  fs.closeSync(directory);
}

/** Milliseconds in which processes make so many files of 4 KiB together, each in a new directory. */
export function createAtOnce(directory: string, processes: number, files: number): Promise<number> {
  const bytes = Math.ceil(files / processes) * PAGE.length;
  const line = `mkdir "$0" && cd "$0" && head -c ${bytes} /dev/urandom | split -a 5 -b ${PAGE.length}`;
  const places = Array.from({ length: processes }, (_, i) => join(directory, `process-${i}`));
  return timed(async () => {
    await Promise.all(places.map((place) => command('sh', ['-c', line, place])));
  });
}

/** Makes files in several ways, then has the usual programs go through them. */
export async function manyFiles(directory: string, scale: Scale): Promise<Figures> {
  const { smallFiles } = scale;
  const tree = join(directory, 'many');
  fs.mkdirSync(tree);
  const each = async (step: (i: number) => void): Promise<Figure> => {
    const { times, ms } = await repeat(smallFiles, scale, step);
    return operationsPerSecond(times, ms);
  };
  const through = async (line: string): Promise<Figure> => {
    const ms = await timed(
      async () => void (await command('sh', ['-c', `${line} >/dev/null`, tree])),
    );
    return operationsPerSecond(smallFiles, ms);
  };
  return {
    'create 4 KiB files with fsync': await each((i) =>
      fs.writeFileSync(join(directory, `synced-${i}`), PAGE, { flush: true }),
    ),
    mkdir: await each((i) => fs.mkdirSync(join(directory, `made-${i}`))),
    'create 4 KiB files in 4 processes': operationsPerSecond(
      smallFiles,
      await createAtOnce(tree, 4, smallFiles),
    ),
    '`ls -l`, entries': await through('ls -lR "$0"'),
    'find and md5sum, files': await through('find "$0" -type f -exec md5sum {} +'),
    '`rm -rf`, files': await through('rm -rf "$0"'),
  };
}
