import { open } from 'node:fs/promises';
import { resolve } from 'node:path';
import type { Figure } from '@holdfast/host/bench/figures';
import {
  filesThatFit,
  makeScratchDirectory,
  removeScratchDirectory,
} from '@holdfast/host/bench/scratch-directory';
import { FILE_WORKLOADS, type Figures, type Plan } from '@holdfast/host/bench/workloads';
import { stopReason } from '@holdfast/host/stop-signal';
import { dropCachedPages } from '@holdfast/linux/page-cache';
import { HoldfastError } from '@holdfast/protocol';
import type { Command } from 'commander';
import { contextOf } from '../context.ts';
import { table } from '../output.ts';
import { parseCount, parseSize } from '../sizes.ts';

/** How much is done, unless time or space run out before. */
const FILE_BYTES = 256 * 2 ** 20;
const SMALL_FILES = 5_000;
const RANDOM_OPERATIONS = 2_000;
/** Milliseconds for each part: some 20 s for all of them on a slow file system. */
const PART_MS_MAX = 2_500;
const FILE_BYTES_MIN = 2 ** 20;
const SMALL_FILES_MIN = 20;

const ABOUT = `
Each part ends after ${PART_MS_MAX / 1_000} s, unless --size or --files says how much it has to do: all takes up to 20 s or so.
"cold" is what the kernel of this host does not have in memory, "warm" what it has. "p50" is what half
of the calls took at most, and "p99" 99 of 100.

Examples:
  holdfast bench /mnt/cluster/photos             a volume
  holdfast bench /var/tmp                        a local disk, to compare with
  holdfast bench /mnt/cluster/photos --size 4G   a file that does not fit into memory`;

interface BenchOptions {
  readonly size?: number;
  readonly files?: number;
}

/** One row of the result. */
interface Row extends Pick<Figure, 'value' | 'unit'> {
  readonly figure: string;
}

/** `holdfast bench` */
export function addBench(program: Command): void {
  program
    .command('bench <dir>')
    .description(
      'measure how fast files are written, read, made and removed in a directory, and leave nothing there',
    )
    .option('--size <size>', 'of the large file, such as 1G (default: up to 256M)', parseFileSize)
    .option(
      '--files <count>',
      'how many small files (default: up to 5000)',
      parseCount('--files', 1, 1_000_000),
    )
    .addHelpText('after', ABOUT)
    .action(async (directory: string, options: BenchOptions, command: Command) => {
      const { output } = contextOf(command);
      const { size, files } = options;
      const least = { fileBytes: size ?? FILE_BYTES_MIN, smallFiles: files ?? SMALL_FILES_MIN };
      const most = { fileBytes: size ?? FILE_BYTES, smallFiles: files ?? SMALL_FILES };
      const signal = stopReason((name) => `stopped by ${name}; nothing is left behind`);
      const rows: Row[] = [];
      const scratch = makeScratchDirectory(directory, least);
      try {
        const plan: Plan = {
          ...filesThatFit(scratch, least, most),
          randomOperations: RANDOM_OPERATIONS,
          dropCaches,
          signal,
        };
        for (const [name, workload] of Object.entries(FILE_WORKLOADS)) {
          output.progress(`${name.replace('-', ' ')} …`);
          const amount = { sequential: size, 'small-files': files }[name];
          const partMsMax = amount === undefined ? PART_MS_MAX : undefined;
          rows.push(...rowsOf(await workload(scratch, { ...plan, partMsMax })));
        }
      } finally {
        output.progress(`removing ${scratch} …`);
        removeScratchDirectory(scratch);
      }
      output.result({ directory: resolve(directory), figures: rows }, () => benchLines(rows));
    });
}

function parseFileSize(text: string): number {
  const bytes = parseSize(text);
  if (bytes >= FILE_BYTES_MIN) return bytes;
  throw new HoldfastError('BAD_REQUEST', `--size must be 1M or more, not '${text}'`);
}

/** Of this file alone: what others read on this host is not to become slow. */
async function dropCaches(path: string): Promise<boolean> {
  const file = await open(path);
  try {
    await dropCachedPages(file);
    return true;
  } finally {
    await file.close();
  }
}

function rowsOf(figures: Figures): Row[] {
  return Object.entries(figures).map(([figure, { value, unit }]) => {
    return { figure, value: Number(value.toPrecision(3)), unit };
  });
}

/** What `holdfast bench` prints. */
function benchLines(rows: readonly Row[]): string[] {
  const cells = rows.map(({ figure, value, unit }) => [
    figure,
    `${value.toLocaleString('en', { maximumFractionDigits: 3 })} ${unit}`,
  ]);
  return table(['WHAT', 'RESULT'], cells);
}
