import { existsSync } from 'node:fs';
import type { ArchiveCounts } from '@holdfast/archive';
import {
  ARCHIVE_FORMATS,
  type ArchiveFormat,
  formatOfName,
  IMPORT_FORMATS,
  type ImportFormat,
} from '@holdfast/archive/format';
import type { ClusterClient } from '@holdfast/client';
import { hostMounts } from '@holdfast/host/mounts/host-mounts';
import { stopReason } from '@holdfast/host/stop-signal';
import { bytesText, HoldfastError } from '@holdfast/protocol';
import {
  checkOutput,
  checkReadable,
  outputOf,
  STANDARD_STREAM,
} from '@holdfast/volume-jobs/archive-files';
import type { ExportRequest, TransferReport } from '@holdfast/volume-jobs/archive-volume';
import { connectToCluster } from '@holdfast/volume-jobs/this-host';
import { type Command, Option } from 'commander';
import { contextOf } from '../context.ts';
import { EXIT } from '../failures.ts';
import type { Output } from '../output.ts';
import { policyAsked, policyOption } from '../policy-options.ts';
import { filesText } from '../progress.ts';
import { parseCount, parseSize } from '../sizes.ts';
import { Warnings } from '../warnings.ts';

/** Milliseconds between two lines of progress. */
const PROGRESS_MS = 2_000;

interface ExportCommandOptions {
  readonly output?: string;
  readonly offline?: readonly string[];
  readonly keepDamaged?: boolean;
  readonly type?: string;
  readonly sparse?: boolean;
  readonly format?: ArchiveFormat;
}

interface ImportCommandOptions {
  readonly format?: ImportFormat;
  readonly stripComponents?: number;
  readonly codePage?: string;
  readonly maxEntries?: number;
  readonly maxBytes?: number;
  readonly maxRatio?: number;
}

function formatOption(formats: readonly string[], how: string): Option {
  return new Option('--format <format>', how).choices(formats);
}

/** `holdfast volume export` and `holdfast volume import` */
export function addVolumeArchive(volume: Command): void {
  addExport(volume);
  addImport(volume);
}

const ABOUT_OFFLINE = `
With --offline it needs no cluster, and changes nothing in the directories. Without a volume it lists the volumes and snapshots
that they have. Without -o it writes a tar archive to standard output. What cannot be read is named, and the exit status is then 1.`;

function addExport(volume: Command): void {
  volume
    .command('export [volume[@snapshot]]')
    .description('write a volume as it is now, or a snapshot, into a tar or zip archive')
    .option(
      '-o, --output <file>',
      'the archive (.tar, .tar.gz, .tar.zst or .zip), - for standard output',
      outputOf,
    )
    .addOption(
      formatOption(ARCHIVE_FORMATS, 'format of the archive, if the name of the file does not tell'),
    )
    .option(
      '--sparse',
      'leave holes out of a tar archive; the tar of BusyBox, Alpine and npm damages such files',
    )
    .option('--no-sparse', 'write holes as zeros, which is the default')
    .option('--offline <directory...>', 'read the data directories of stopped peers')
    .option('--keep-damaged', 'with --offline: include damaged files, with zeros for what is lost')
    .addOption(
      policyOption(
        'type',
        'with --offline: block exports the files in the image of a block volume',
      ),
    )
    .addHelpText('after', ABOUT_OFFLINE)
    .action(async (name: string | undefined, options: ExportCommandOptions, command: Command) => {
      const { dataDirectory, output } = contextOf(command);
      if (options.offline !== undefined) return runOffline(name, options.offline, options, output);
      if (name === undefined) command.error("missing required argument 'volume[@snapshot]'");
      if (options.output === undefined)
        command.error("required option '-o, --output <file>' not specified");
      if (options.keepDamaged) command.error("option '--keep-damaged' needs '--offline'");
      if (options.type !== undefined) command.error("option '--type' needs '--offline'");
      const request = await exportRequest(name, options.output, options);
      const { exportVolume } = await import('@holdfast/volume-jobs/archive-volume');
      const counts = await transfer(dataDirectory, output, (client, report) =>
        exportVolume(client, request, report),
      );
      printExport(output, request, counts);
    });
}

async function exportRequest(
  name: string,
  output: string,
  {
    format = formatOfName(output),
    sparse = false,
  }: Pick<ExportCommandOptions, 'format' | 'sparse'>,
): Promise<ExportRequest> {
  if (format === undefined)
    throw new HoldfastError(
      'BAD_REQUEST',
      `'${output}' does not show the format; add --format with one of ${ARCHIVE_FORMATS.join(', ')}`,
    );
  await checkOutput(output);
  return { name, output, format, sparse };
}

function printExport(
  output: Output,
  { name, format, output: archive }: ExportRequest,
  counts: ArchiveCounts,
  losses: { readonly facts: object; readonly lines: readonly string[] } = { facts: {}, lines: [] },
): void {
  const lines = [summary('exported', name, counts), ...losses.lines];
  // Standard output may be the archive: then the result goes where progress goes.
  if (archive === STANDARD_STREAM) for (const line of lines) output.progress(line);
  else output.result({ volume: name, format, ...counts, ...losses.facts }, () => lines);
}

async function runOffline(
  name: string | undefined,
  directories: readonly string[],
  options: ExportCommandOptions,
  output: Output,
): Promise<void> {
  const { exportFromDirectories, listOffline, lossesOf } = await import('./volume-offline.ts');
  return reporting(output, async (report) => {
    const reading = { directories, output, signal: report.signal };
    if (name === undefined && options.output === undefined) return listOffline(reading);
    if (name === undefined)
      throw new HoldfastError('BAD_REQUEST', 'name the volume, before --offline');
    const { output: file = STANDARD_STREAM, keepDamaged: keepsDamaged = false } = options;
    const defaults = file === STANDARD_STREAM ? ({ format: 'tar' } as const) : {};
    const request = await exportRequest(name, file, { ...defaults, ...options });
    const how = { keepsDamaged, isBlock: options.type === 'block' };
    const result = await exportFromDirectories(reading, { ...request, ...how }, report);
    const losses = lossesOf(result);
    printExport(output, request, result.counts, losses);
    if (losses.lines.length > 0) process.exitCode = EXIT.failure;
  });
}

function addImport(volume: Command): void {
  volume
    .command('import <name> <file>')
    .description(
      'fill a new or empty volume from a tar or zip archive (- for standard input), completely or not at all',
    )
    .addOption(
      formatOption(IMPORT_FORMATS, 'format of the archive; by default its first bytes tell'),
    )
    .option(
      '--strip-components <count>',
      'take so many leading directories off each path, as tar does',
      parseCount('--strip-components', 0, 4_096),
    )
    .option(
      '--code-page <name>',
      'code page of the names in a zip archive that are not UTF-8, such as 850, 866, 932 or 936',
    )
    .addOption(policyOption('type', 'type of the volume if it is made: file, or block with --size'))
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
      'refuse an archive that unpacks to more than this many times its size (default 1000 for tar archives, from 256 MiB on, without runs of zeros)',
      parseCount('--max-ratio', 1, 1_000_000),
    )
    .action(
      async (name: string, input: string, options: ImportCommandOptions, command: Command) => {
        const { dataDirectory, output } = contextOf(command);
        if (input !== STANDARD_STREAM) await checkArchive(name, input);
        const { format, stripComponents, codePage, maxEntries, maxBytes, maxRatio } = options;
        const request = {
          name,
          input,
          format,
          stripComponents,
          codePage,
          limits: given({ entriesMax: maxEntries, bytesMax: maxBytes, ratioMax: maxRatio }),
          policy: policyAsked(options),
          mounts: hostMounts(dataDirectory),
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
  { inodes, bytes, archiveBytes }: ArchiveCounts,
): string {
  return `volume ${name} ${what}: ${filesText(inodes)}, ${bytesText(bytes)} of files, ${bytesText(archiveBytes)} of archive`;
}

/** Runs a transfer with a client of its own. */
async function transfer(
  dataDirectory: string,
  output: Output,
  run: (client: ClusterClient, report: TransferReport) => Promise<ArchiveCounts>,
): Promise<ArchiveCounts> {
  const client = await connectToCluster(dataDirectory);
  try {
    return await reporting(output, (report) => run(client, report));
  } finally {
    await client.close();
  }
}

/** Runs work that prints its progress and warnings; SIGINT, SIGTERM and SIGHUP stop it in order. */
async function reporting<T>(
  output: Output,
  run: (report: TransferReport) => Promise<T>,
): Promise<T> {
  const warnings = new Warnings(output);
  let nextMs = performance.now() + PROGRESS_MS;
  try {
    return await run({
      signal: stopReason((signal) => `stopped by ${signal}; nothing is left behind`),
      onWarning: (path, text) => warnings.add(path, text),
      onProgress: ({ inodes, bytes }) => {
        if (performance.now() < nextMs) return;
        nextMs = performance.now() + PROGRESS_MS;
        output.progress(`${filesText(inodes)}, ${bytesText(bytes)}`);
      },
    });
  } finally {
    warnings.end();
  }
}
