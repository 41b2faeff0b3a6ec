/** Workloads on many files that `holdfast bench` leaves out, to be short. */
import fs from 'node:fs';
import { join } from 'node:path';
import { type Figure, operationsPerSecond, timed } from '@holdfast/host/bench/figures';
import { type Repeated, repeat } from '@holdfast/host/bench/repeat';
import type { Figures } from '@holdfast/host/bench/workloads';
import { command } from '../applications/processes.ts';
import type { Scale } from './scale.ts';

const PAGE = Buffer.alloc(4096, 'y');
/** How often calls go through files that they have seen. */
const WARM_PASSES = 20;
/** About as long a program does. */
const WARM_SECONDS = 0.25;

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

/** Makes files in several ways, then goes through them. */
export async function manyFiles(directory: string, scale: Scale): Promise<Figures> {
  const tree = join(directory, 'many');
  fs.mkdirSync(tree);
  const each = async (step: (i: number) => void): Promise<Figure> => {
    const figure = rate(await repeat(scale.smallFiles, scale, step));
    syncDirectory(directory); // or the next part would pay for it
    return figure;
  };
  const made = {
    'create 4 KiB files': await each((i) => fs.writeFileSync(join(directory, `plain-${i}`), PAGE)),
    'create 4 KiB files with fsync': await each((i) =>
      fs.writeFileSync(join(directory, `synced-${i}`), PAGE, { flush: true }),
    ),
    mkdir: await each((i) => fs.mkdirSync(join(directory, `made-${i}`))),
    'create 4 KiB files in 4 processes': operationsPerSecond(
      scale.smallFiles,
      await createAtOnce(tree, 4, scale.smallFiles),
    ),
  };
  return { ...made, ...(await goThrough(tree, scale)) };
}

/** Looks at the files of a tree, cold and warm, and removes it. */
async function goThrough(tree: string, scale: Scale): Promise<Figures> {
  const paths = fs
    .readdirSync(tree, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name));
  // The kernel does not drop what it has not written yet.
  syncDirectory(tree);
  await command('sync', []);
  const cold = scale.dropCaches() ? 'cold' : 'first';
  const calls = async (name: string, act: (path: string) => void): Promise<Figures> => {
    scale.dropCaches();
    const first = await repeat(paths.length, scale, (i) => act(paths[i] ?? ''));
    const seen = first.times; // a slow system has not come to the others
    const again = await repeat(WARM_PASSES * seen, scale, (i) => act(paths[i % seen] ?? ''));
    return { [`${name}, ${cold},`]: rate(first), [`${name}, warm,`]: rate(again) };
  };
  const program = async (line: string, passes = 1): Promise<Figure> => {
    const ms = await shellMs(line, Array(passes).fill(tree));
    return operationsPerSecond(passes * paths.length, ms);
  };
  const coldProgram = async (line: string): Promise<Figure> => {
    scale.dropCaches();
    await shellMs(line, [import.meta.dirname]); // the programs themselves are not to be cold
    return program(line);
  };
  // Many passes by one process, since a warm one takes no longer than starting it.
  const warmProgram = async (line: string): Promise<Figure> => {
    const passesPerSecond = (await program(line)).value / paths.length;
    return program(line, Math.ceil(passesPerSecond * WARM_SECONDS));
  };
  return {
    ...(await calls('stat', (path) => fs.statSync(path))),
    [`\`ls -l\`, ${cold}, entries`]: await coldProgram('ls -lR "$@"'),
    '`ls -l`, warm, entries': await warmProgram('ls -lR "$@"'),
    ...(await calls('read 4 KiB files', (path) => fs.readFileSync(path))),
    [`find and md5sum, ${cold}, files`]: await coldProgram('find "$@" -type f -exec md5sum {} +'),
    '`rm -rf`, files': await program('rm -rf "$@"'),
  };
}

/** Milliseconds of a line of bash, by its own clock: Node.js takes several to start a process. */
async function shellMs(line: string, args: readonly string[]): Promise<number> {
  const now = 'echo "$EPOCHREALTIME"';
  const script = `${now} && ${line} >/dev/null && ${now}`;
  const times = await command('env', ['LC_ALL=C', 'bash', '-c', script, 'bench', ...args]);
  const [began, ended] = times.split('\n');
  return (Number(ended) - Number(began)) * 1000;
}

function rate({ times, ms }: Repeated): Figure {
  return operationsPerSecond(times, ms);
}
