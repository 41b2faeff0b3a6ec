import { resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  bytesText,
  DISK_CLASSES,
  type DiskClass,
  HoldfastError,
  isDiskOut,
} from '@holdfast/protocol';
import { refuseContainerPath } from '@holdfast/volume-jobs/container-files';
import { type Command, Option } from 'commander';
import { type CommandContext, contextOf } from '../context.ts';
import { diskLines, disksOf } from '../disk-lines.ts';
import { encryptDisk, type KeyOptions, withKeyOptions } from '../key-options.ts';
import { parseSize } from '../sizes.ts';

/** Milliseconds between two looks at a disk that is being emptied. */
const LOOK_MS = 500;

interface AddOptions extends KeyOptions {
  readonly class: DiskClass;
  readonly capacity?: number;
}

/** `holdfast disk add`, `ls` and `drain` */
export function addDisk(program: Command): void {
  const disk = program.command('disk').description('add, list and drain the disks of hosts');
  withKeyOptions(disk.command('add <path>'), 'encrypt the disk')
    .description(
      'give this host another disk, which is mounted at <path>; a disk that it has already keeps its data, and gets the new class',
    )
    .addOption(
      new Option('--class <class>', 'ssd for new and busy data, hdd for the rest')
        .choices(DISK_CLASSES)
        .makeOptionMandatory(),
    )
    .option('--capacity <size>', 'how much data it may hold (default: all of it)', parseSize)
    .action(async (path: string, options: AddOptions, command: Command) => {
      const { admin, output, dataDirectory } = contextOf(command);
      const isHere = command.optsWithGlobals<{ host?: string }>().host === undefined;
      if (isHere) {
        await refuseContainerPath(resolve(path), 'see docs/how-to/disks.md for where to mount it');
        await encryptDisk(resolve(path), dataDirectory, options);
      } else if ((options.keyFile ?? options.keyCommand) !== undefined)
        throw new HoldfastError(
          'BAD_REQUEST',
          'a key is given on the host that has the disk; leave out --host',
        );
      const body = { path: resolve(path), class: options.class, capacityBytes: options.capacity };
      const added = await admin('POST /v1/disks', body);
      output.result(added, () => [
        `${added.path} takes data as ${added.class}: ${bytesText(added.freeBytes)} free`,
      ]);
    });
  disk
    .command('ls')
    .alias('list')
    .description('list the disks of all hosts')
    .action(async (_options: unknown, command: Command) => {
      const { admin, output } = contextOf(command);
      const { nodes } = await admin('GET /v1/status');
      const silent = nodes.filter(({ disks }) => disks === undefined).map(({ name }) => name);
      output.result({ disks: disksOf(nodes) }, () => [
        ...diskLines(nodes),
        ...(silent.length > 0 ? [`left out, since they do not answer: ${silent.join(', ')}`] : []),
      ]);
    });
  addDrain(disk);
}

function addDrain(disk: Command): void {
  disk
    .command('drain <path>')
    .description(
      "move a disk's data to the other disks of this host, and forget the disk; it goes on when you stop waiting",
    )
    .option('--force', 'forget it at once, such as a broken one; other hosts replace its copies')
    .option('--no-wait', 'do not wait until it is empty')
    .action(async (given: string, options: { force?: true; wait: boolean }, command: Command) => {
      const context = contextOf(command);
      const body = { path: resolve(given), force: options.force === true };
      const { path } = await context.admin('POST /v1/disks/drain', body);
      const state = options.wait || body.force ? await untilDrained(context, path) : 'draining';
      const said = {
        removed: body.force ? 'is forgotten; its files are left' : 'is empty, and can be unmounted',
        drained: `keeps only logs and metadata now; 'holdfast disk add ${path} --class ssd' undoes that`,
        draining: "is being emptied; 'holdfast disk ls' shows what is left",
      }[state];
      context.output.result({ path, state }, () => [`${path} ${said}`]);
    });
}

/** Throws CONFLICT if the disk goes out, or is added again. */
async function untilDrained(
  { admin, output }: CommandContext,
  path: string,
): Promise<'removed' | 'drained'> {
  for (let told = ''; ; await sleep(LOOK_MS)) {
    const { disks } = await admin('GET /v1/disks');
    const disk = disks.find((one) => one.path === path);
    if (disk === undefined) return 'removed';
    if (disk.state === 'drained') return 'drained';
    if (disk.state !== 'draining') {
      const why = isDiskOut(disk) ? disk.problem : 'it was added again';
      throw new HoldfastError('CONFLICT', `${path} is not empty: ${why}; see 'holdfast status'`);
    }
    const line = [`${path}: ${bytesText(disk.usedBytes)} left`, disk.problem ?? []]
      .flat()
      .join('; ');
    if (line !== told) output.progress(line);
    told = line;
  }
}
