import { existsSync } from 'node:fs';
import type { ArchiveCounts } from '@holdfast/archive';
import { ARCHIVE_FORMATS, type ArchiveFormat, formatOfName } from '@holdfast/archive/format';
import type { ClusterClient } from '@holdfast/client';
import { stopReason } from '@holdfast/host/stop-signal';
import { bytesText, countText, HoldfastError } from '@holdfast/protocol';
import {
  checkOutput,
  checkReadable,
  outputOf,
  STANDARD_STREAM,
} from '@holdfast/volume-jobs/archive-files';
import type { TransferReport } from '@holdfast/volume-jobs/archive-volume';
import { connectToCluster } from '@holdfast/volume-jobs/this-host';
import { type Command, Option } from 'commander';
import { contextOf } from '../context.ts';
import type { Output } from '../output.ts';
import { policyAsked, policyOption } from '../policy-options.ts';
import { parseCount, parseSize } from '../sizes.ts';
import { Warnings } from '../warnings.ts';

/** Milliseconds between two lines of progress. */
const PROGRESS_MS = 2_000;

interface ExportCommandOptions {
  readonly output: string;
  readonly sparse: boolean;
  readonly format?: ArchiveFormat;
}

interface ImportCommandOptions {
  readonly format?: ArchiveFormat;
  readonly maxEntries?: number;
  readonly maxBytes?: number;
  readonly maxRatio?: number;
}

function formatOption(how: string): Option {
  return new Option('--format <format>', how).choices([...ARCHIVE_FORMATS]);
}

/** `holdfast volume export` and `holdfast volume import` */
export function addVolumeArchive(volume: Command): void {
  addExport(volume);
  addImport(volume);
}

function addExport(volume: Command): void {
  volume
    .command('export <volume[@snapshot]>')
    .description('write a volume as it is now, or a snapshot, into a tar or zip archive')
    .requiredOption(
      '-o, --output <file>',
      'the archive (.tar, .tar.gz, .tar.zst or .zip), - for standard output',
      outputOf,
    )
    .addOption(formatOption('format of the archive, if the name of the file does not tell'))
    .option('--no-sparse', 'write holes as zeros; needed for the tar of BusyBox and Alpine')
    .action(async (name: string, options: ExportCommandOptions, command: Command) => {
      const { dataDirectory, output } = contextOf(command);
      const format = options.format ?? formatOfName(options.output);
      if (format === undefined)
        throw new HoldfastError(
          'BAD_REQUEST',
          `'${options.output}' does not show the format; add --format with one of ${ARCHIVE_FORMATS.join(', ')}`,
        );
      await checkOutput(options.output);
      const request = { name, output: options.output, format, sparse: options.sparse };
      const { exportVolume } = await import('@holdfast/volume-jobs/archive-volume');
      const counts = await transfer(dataDirectory, output, (client, report) =>
        exportVolume(client, request, report),
      );
      const facts = { volume: name, format, ...counts };
      // Standard output may be the archive: then the result goes where progress goes.
      if (options.output === STANDARD_STREAM) output.progress(summary('exported', name, counts));
      else output.result(facts, () => [summary('exported', name, counts)]);
    });
}

function addImport(volume: Command): void {
  volume
    .command('import <name> <file>')
    .description(
      'fill a new or empty volume from an archive (tar, tar.gz, tar.zst or zip; - for standard input), completely or not at all',
    )
    .addOption(formatOption('format of the archive; by default its first bytes tell'))
    .addOption(policyOption('quotaBytes', 'quota of the volume if it is made, such as 10G'))
    .addOption(policyOption('replicas', 'copies of its data if it is made, 1 to 7'))
    .option(
      '--max-entries <count>',
      'refuse an archive of more entries',
      parseCount('--max-entries', 1, Number.MAX_SAFE_INTEGER),
    )
    .option('--max-bytes <size>', 'refuse an archive that unpacks to more', parseSize)
    .option(
      '--max-ratio <times>',
      'refuse an archive that unpacks to more than this many times its size (default 1000 for tar archives, from 256 MiB on)',
      parseCount('--max-ratio', 1, 1_000_000),
    )
    .action(
      async (name: string, input: string, options: ImportCommandOptions, command: Command) => {
        const { dataDirectory, output } = contextOf(command);
        if (input !== STANDARD_STREAM) await checkArchive(name, input);
        const { format, maxEntries, maxBytes, maxRatio } = options;
        const request = {
          name,
          input,
          format,
          limits: given({ entriesMax: maxEntries, bytesMax: maxBytes, ratioMax: maxRatio }),
          policy: policyAsked(options),
        };
        const { importVolume } = await import('@holdfast/volume-jobs/archive-volume');
        const counts = await transfer(dataDirectory, output, (client, report) =>
          importVolume(client, request, report),
        );
        output.result({ volume: name, ...counts }, () => [summary('imported', name, counts)]);
      },
    );
}

/** As {@link checkReadable}; BAD_REQUEST when volume and archive seem to be swapped. */
async function checkArchive(name: string, input: string): Promise<void> {
  if (formatOfName(name) !== undefined && formatOfName(input) === undefined && !existsSync(input))
    throw new HoldfastError(
      'BAD_REQUEST',
      `there is no file ${input}; the archive comes last: 'holdfast volume import ${input} ${name}'`,
    );
  await checkReadable(input);
}

function given(options: Record<string, number | undefined>): Record<string, number> {
  return Object.fromEntries(
    Object.entries(options).filter((entry): entry is [string, number] => entry[1] !== undefined),
  );
}

function summary(
  what: string,
  name: string,
  { entries, bytes, archiveBytes }: ArchiveCounts,
): string {
  return `volume ${name} ${what}: ${countText(entries, 'entry', 'entries')}, ${bytesText(bytes)} of files, ${bytesText(archiveBytes)} of archive`;
}

/** Runs a transfer with a client of its own; SIGINT, SIGTERM and SIGHUP stop it in order. */
async function transfer(
  dataDirectory: string,
  output: Output,
  run: (client: ClusterClient, report: TransferReport) => Promise<ArchiveCounts>,
): Promise<ArchiveCounts> {
  const warnings = new Warnings(output);
  let nextMs = performance.now() + PROGRESS_MS;
  const client = await connectToCluster(dataDirectory);
  try {
    return await run(client, {
      signal: stopReason((signal) => `stopped by ${signal}; nothing is left behind`),
      onWarning: (path, text) => warnings.add(path, text),
      onProgress: ({ entries, bytes }) => {
        if (performance.now() < nextMs) return;
        nextMs = performance.now() + PROGRESS_MS;
        output.progress(`${countText(entries, 'entry', 'entries')}, ${bytesText(bytes)}`);
      },
    });
  } finally {
    warnings.end();
    await client.close();
  }
}
