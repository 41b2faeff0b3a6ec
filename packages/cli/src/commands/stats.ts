import { setTimeout as sleep } from 'node:timers/promises';
import { type MountStats, MountWatch } from '@holdfast/host/mounts/mount-watch';
import { HoldfastError } from '@holdfast/protocol';
import type { Command } from 'commander';
import { activityLines } from '../activity-lines.ts';
import { contextOf } from '../context.ts';

const INTERVAL_MS = 1_000;
/** ECMA-48: the cursor to the first line; and what is right of it, or below, is erased. */
const HOME = '\u001b[H';
const ERASE_LINE = '\u001b[K';
const ERASE_BELOW = '\u001b[J';

const ABOUT = `
[path] is a mount, or anything in it: the figures are those of the whole mount.
Without a path all mounts are shown, or with --data only those of that data directory.
The table counts answered requests. Those that have waited for a second or more are named above it.
Calls that the kernel answers by itself are not counted. While this host alone writes a volume ("holds"
it), its changes are sent within a second, and count as "not sent yet" and "dirty" until then.
Synced changes count too: the peers have logged them safely, but not applied them yet. At a recall
this host sends its changes or drops its cache, because another host uses the same volume:
many recalls make both hosts slow.

Examples:
  holdfast stats                       all mounts of this host, until Ctrl-C
  holdfast stats /mnt/cluster --once   what one mount does in a second
  holdfast stats --json                for programs: a line of JSON each second`;

/** `holdfast stats` */
export function addStats(program: Command): void {
  program
    .command('stats [path]')
    .description('show what programs do on the mounts of this host, each second until Ctrl-C')
    .option('--once', 'show one second, and end')
    .addHelpText('after', ABOUT)
    .action(async (path: string | undefined, options: { once?: boolean }, command: Command) => {
      const { output, dataDirectory } = contextOf(command);
      if (command.getOptionValueSourceWithGlobals('host') === 'cli')
        throw new HoldfastError(
          'BAD_REQUEST',
          'stats shows only this host; run it on the other one, without --host',
        );
      if (process.getuid?.() !== 0)
        throw new HoldfastError('EPERM', 'only root may read what mounts do; run it with sudo');
      const isDataGiven = command.getOptionValueSourceWithGlobals('data') !== 'default';
      const watch = new MountWatch(path, isDataGiven ? dataDirectory : undefined);
      await watch.next();
      for (;;) {
        await sleep(INTERVAL_MS);
        const stats = await watch.next();
        if (options.once === true) {
          output.result(stats, () => linesOf(stats));
          return;
        }
        if (output.isClosed) return;
        output.write(output.json ? `${JSON.stringify(stats)}\n` : screenOf(linesOf(stats)));
      }
    });
}

function linesOf(stats: readonly MountStats[]): string[] {
  return stats.flatMap(({ mountpoint, activity }, i) => [
    ...(i === 0 ? [] : ['']),
    ...activityLines(mountpoint, activity),
  ]);
}

/** On a terminal in place of what was there before, else one after the other. */
function screenOf(lines: readonly string[]): string {
  if (!process.stdout.isTTY) return `${lines.join('\n')}\n\n`;
  const text = lines.map((line) => `${line}${ERASE_LINE}\n`).join('');
  return `${HOME}${text}${ERASE_BELOW}`;
}
