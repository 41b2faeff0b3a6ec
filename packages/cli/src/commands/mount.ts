import { dirname } from 'node:path';
import { becomeKeeper, endKeeper, guardMount, startKeeper } from '@holdfast/host/mounts/keeper';
import {
  checkCanMount,
  keeperArguments,
  mountPoint,
  volumesDirectory,
} from '@holdfast/host/mounts/mount-point';
import { canonicalPath, checkVolumesTarget } from '@holdfast/host/mounts/mount-target';
import { noteMountOwner } from '@holdfast/host/mounts/unsupervised-mounts';
import { type Command, Option } from 'commander';
import { contextOf } from '../context.ts';
import { checkListen, parseListen } from '../listen-address.ts';
import { checkMemoryVariable } from '../memory.ts';
import { parseUsers } from '../mount-users.ts';
import { parseCount } from '../sizes.ts';

interface MountOptions {
  readonly foreground?: boolean;
  readonly guard?: boolean;
  readonly users: string;
  readonly volumes?: string;
  readonly wait?: number;
  readonly metrics?: string;
}

/** `holdfast mount` and `holdfast umount` */
export function addMount(program: Command): void {
  program
    .command('mount [path]')
    .description('mount all volumes at a path (default /mnt/cluster)')
    .option('--foreground', 'stay in the foreground, and unmount at SIGTERM')
    .addOption(
      new Option('--wait <ms>', 'how long operations wait for a quorum, 0 for ever (default 30000)')
        .env('HOLDFAST_OPERATION_WAIT_MS')
        .argParser(parseCount('--wait', 0, 86_400_000)),
    )
    .option(
      '--guard',
      'make the directory immutable (chattr +i): nothing can be written there while it is not mounted',
    )
    .option(
      '--users <who>',
      "who may enter: 'all', as the modes of the volumes allow, 'root', or a group's number",
      parseUsers,
      'all',
    )
    .option(
      '--volumes <path>',
      "mount the volumes there too, for the volume driver's --mount-path: set-user-ID programs and devices work there, and only root may enter",
    )
    .option('--metrics <host:port>', "serve the mount's own metrics there", parseListen)
    .action(async (path: string | undefined, options: MountOptions, command: Command) => {
      const { dataDirectory, output } = contextOf(command);
      const mount = mountPoint(path ?? '/mnt/cluster');
      checkMemoryVariable();
      await checkCanMount(mount, dataDirectory);
      const volumes = options.volumes === undefined ? undefined : canonicalPath(options.volumes);
      // Our own directory may have been made by Docker, for everyone.
      if (volumes !== undefined && dirname(volumes) !== canonicalPath(volumesDirectory()))
        checkVolumesTarget(volumes);
      if (options.metrics !== undefined) await checkListen('--metrics', options.metrics);
      if (options.guard === true) await guardMount(mount);
      const args = keeperArguments(mount, {
        dataDirectory,
        users: options.users,
        ...(volumes === undefined ? {} : { volumes }),
        ...(options.wait === undefined ? {} : { waitMs: options.wait }),
        ...(options.metrics === undefined ? {} : { metrics: options.metrics }),
      });
      noteMountOwner(mount, dataDirectory);
      if (options.foreground === true) await becomeKeeper(mount, args);
      await startKeeper(mount, args);
      output.result({ mounted: mount.path }, () => [`mounted at ${mount.path}`]);
    });
  program
    .command('umount [path]')
    .description('unmount and end the daemons of a mount')
    .action(async (path: string | undefined, _options: unknown, command: Command) => {
      const { output } = contextOf(command);
      const mount = mountPoint(path ?? '/mnt/cluster');
      await endKeeper(mount);
      output.result({ unmounted: mount.path }, () => [`unmounted ${mount.path}`]);
    });
}
