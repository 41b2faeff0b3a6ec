import { hostMounts } from '@holdfast/host/mounts/host-mounts';
import { stopReason } from '@holdfast/host/stop-signal';
import { bytesText, codeOf, durationText, HoldfastError } from '@holdfast/protocol';
import { ENGINE_SOCKET, EngineApi } from '@holdfast/volume-driver/engine-api';
import type { MovedIn, MoveRequest } from '@holdfast/volume-jobs/move-in/move-in';
import { connectToCluster } from '@holdfast/volume-jobs/this-host';
import type { Command } from 'commander';
import { contextOf } from '../context.ts';
import { EXIT } from '../failures.ts';
import { policyAsked, policyOption } from '../policy-options.ts';
import { filesText, ProgressLine } from '../progress.ts';
import { Warnings } from '../warnings.ts';
import { collected } from './backup-keep.ts';

interface MoveInOptions {
  readonly engine: string;
  readonly finish?: boolean;
  readonly checksum?: boolean;
  readonly exclude?: readonly string[];
}

const ABOUT = `
The source is a directory of this host, such as a mount of NFS, GlusterFS or CephFS, or the name of a local Docker volume. It is only read.
Run the command while programs use the source, as often as you like: it copies what has changed, and says how long the last pass will take.
Then stop the programs, and run it with --finish. The exit status is 1 if a pass could not copy an entry, and 5 if the last one finds differences.`;

/** `holdfast volume move-in` */
export function addVolumeMoveIn(volume: Command): void {
  volume
    .command('move-in <name> <source>')
    .description(
      'copy a directory or a local Docker volume into a new or empty volume, in passes, while it is used',
    )
    .option(
      '--finish',
      'the last pass: check that both sides are equal, and make the volume usable',
    )
    .option(
      '--checksum',
      'compare every byte, also of files whose times say that they have not changed',
    )
    .option(
      '--exclude <pattern>',
      "leave out what matches, as 'backup restore' does, in later passes too; '' forgets earlier patterns",
      collected,
    )
    .addOption(policyOption('type', 'type of the volume if it is made: file, or block with --size'))
    .addOption(policyOption('quotaBytes', 'quota of the volume if it is made, such as 10G'))
    .addOption(policyOption('replicas', 'copies of its data if it is made, 1 to 7'))
    .addOption(
      policyOption('access', 'hosts that may use it at a time if it is made: single or many'),
    )
    .option('--engine <path>', "the Docker engine's socket, '' for none", ENGINE_SOCKET)
    .addHelpText('after', ABOUT)
    .action(async (name: string, source: string, options: MoveInOptions, command: Command) => {
      const { dataDirectory, output } = contextOf(command);
      if (name.includes('/'))
        throw new HoldfastError(
          'BAD_REQUEST',
          `the volume comes first: 'holdfast volume move-in ${source} ${name}'`,
        );
      const request = {
        name,
        ...(await sourceOf(source, options.engine)),
        policy: policyAsked(options),
        mounts: hostMounts(dataDirectory),
        isLast: options.finish === true,
        comparesAll: options.checksum === true,
        exclude: options.exclude ?? [],
      };
      const { moveIn } = await import('@holdfast/volume-jobs/move-in/move-in');
      let line: ProgressLine | undefined;
      const warnings = new Warnings(output, () => line?.end());
      const client = await connectToCluster(dataDirectory);
      const moved = await moveIn(client, request, {
        signal: stopReason((signal) => `stopped by ${signal}; the same command goes on from here`),
        onWarning: (path, text) => warnings.add(path, text),
        onMade: () => output.progress(`made volume ${name}`),
        onStep(step, expected) {
          line?.end();
          line = new ProgressLine(step, output);
          line.expect(expected);
          return line.update.bind(line);
        },
      }).finally(async () => {
        line?.end();
        warnings.end();
        await client.close();
      });
      output.result(moved, () => movedLines(moved, source));
      if (moved.failures.length > 0) process.exitCode = EXIT.failure;
    });
}

/** As with `docker run -v`, a source without a slash is the name of a volume. */
async function sourceOf(
  source: string,
  socket: string,
): Promise<Pick<MoveRequest, 'directory' | 'refuseUsers'>> {
  const isPath = source.includes('/') || source === '.' || source === '..';
  const hint = `if '${source}' is a directory, give its path with a slash`;
  if (socket === '' && isPath) return { directory: source };
  if (socket === '')
    throw new HoldfastError(
      'BAD_REQUEST',
      `there is no Docker engine to ask for its volumes; ${hint}`,
    );
  const { LocalVolumes } = await import('@holdfast/volume-driver/local-volumes');
  const engine = new LocalVolumes(new EngineApi(socket));
  // Docker may be missing, or stopped for the move.
  const unlessAway = (error: unknown): void => {
    if (codeOf(error) !== 'UNREACHABLE') throw error;
  };
  if (isPath)
    return {
      directory: source,
      refuseUsers: (directory) => engine.refuseWriters({ directory }).catch(unlessAway),
    };
  const { directory } = await engine.placeOf(source).catch((cause: unknown) => {
    if (!(cause instanceof HoldfastError) || cause.code === 'BAD_REQUEST') throw cause;
    throw new HoldfastError(cause.code, `${cause.message}; ${hint}`, { cause });
  });
  return { directory, refuseUsers: () => engine.refuseWriters({ name: source, directory }) };
}

function movedLines(moved: MovedIn, source: string): string[] {
  const { volume, from, entries, bytes, stopSeconds = 0 } = moved;
  const all = `${filesText(entries)}, ${bytesText(bytes)}`;
  const lines = [
    `copied ${filesText(moved.copiedEntries)}, wrote ${bytesText(moved.writtenBytes)}, removed ${moved.removed}`,
    ...moved.excluded.map((pattern) => `left out: ${pattern}`),
    ...moved.failures.map(({ path, what }) => `${JSON.stringify(path)} ${what}`),
    ...moved.notKept.map(
      ({ what, paths, isMore }) =>
        `not kept: ${what} of ${paths.map((path) => JSON.stringify(path)).join(', ')}${isMore ? ' and others' : ''}`,
    ),
  ];
  if (!moved.isFinished)
    return [
      ...lines,
      `${from} has ${all}; ${filesText(moved.differing)} ${moved.differing === 1 ? 'differs' : 'differ'} now`,
      `the stop will take about ${durationText(stopSeconds * 1_000)}: stop the programs that use it, and run this again with --finish`,
    ];
  const hiding = `containers of this host get the local volume of that name until 'docker volume rm ${source}'`;
  return [
    ...lines,
    `volume ${volume} is ready, and equal to ${from}: ${all}`,
    ...(source === volume ? [hiding] : []),
  ];
}
