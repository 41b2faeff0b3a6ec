import { setTimeout as sleep } from 'node:timers/promises';
import { requireMember } from '@holdfast/host/data-directory';
import { stopSignal } from '@holdfast/host/stop-signal';
import { HeldMounts } from '@holdfast/install/upgrade/held-mounts';
import { askPeer, untilStarted } from '@holdfast/install/upgrade/start-watch';
import { HOLD_MS_MAX } from '@holdfast/install/upgrade/upgrade';
import type { Command } from 'commander';
import { contextOf } from '../context.ts';

/** Milliseconds between two looks whether the mounts still need this holder. */
const LOOK_MS = 1_000;

/** `holdfast handover`. One build calls these commands of another, so their names and output must stay as they are. */
export function addHandover(program: Command): void {
  const handover = program
    .command('handover')
    .description("the steps that 'upgrade' and 'install' take to keep open files open");
  handover
    .command('hold')
    .description(
      "hold the mounts until SIGTERM, for 15 minutes at most: 'holdfast run' can be stopped and started meanwhile",
    )
    .action(async (_options: object, command: Command) => {
      const { dataDirectory, output } = contextOf(command);
      const stop = new AbortController();
      void stopSignal().then(() => stop.abort());
      const wasReady = (await askPeer(dataDirectory))?.isReady === true;
      const held = await HeldMounts.take();
      try {
        // With a wrong --data, nobody would look whether the next peer comes up.
        if (held.stateDirectories.length > 0) await requireMember(dataDirectory);
        output.write(output.json ? `${JSON.stringify({ wasReady })}\n` : 'the mounts are held\n');
        const signal = stop.signal;
        const endMs = performance.now() + HOLD_MS_MAX;
        while (!signal.aborted && !held.areGone && performance.now() < endMs)
          await sleep(LOOK_MS, undefined, { signal }).catch(() => {});
      } finally {
        held.release();
      }
    });
  handover
    .command('wait')
    .description(
      "wait until the 'holdfast run' that was just started works, or say why it does not",
    )
    .option('--ready', 'its peer must reach the cluster, too')
    .action(async (options: { ready?: boolean }, command: Command) => {
      const { dataDirectory, output } = contextOf(command);
      await untilStarted(dataDirectory, options.ready === true);
      output.result({ state: 'up' }, () => ['Holdfast works on this host']);
    });
}
