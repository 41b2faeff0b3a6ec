import { withoutInterruption } from '@holdfast/host/stop-signal';
import { upgradeService } from '@holdfast/install/upgrade/systemd-service';
import type { Command } from 'commander';
import { contextOf } from '../context.ts';

/** `holdfast upgrade` */
export function addUpgrade(program: Command): void {
  program
    .command('upgrade <archive>')
    .description(
      "for systemd: run this host's service from another archive, newer or older; open files stay open",
    )
    .addHelpText(
      'after',
      "\nPrograms wait for a few seconds. If the new build does not come up, the earlier one is put back.\nA container is upgraded by 'install' of the new image. After the last host, run\n'holdfast cluster upgrade --finish'.",
    )
    .action(async (archive: string, _options: object, command: Command) => {
      const { dataDirectory, output } = contextOf(command);
      const progress = (step: string): void => output.progress(step);
      const version = await withoutInterruption(progress, () =>
        upgradeService(archive, dataDirectory, progress),
      );
      output.result({ state: 'upgraded', version }, () => [`this host now runs ${version}`]);
    });
}
