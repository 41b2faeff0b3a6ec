import type { Command } from 'commander';
import { contextOf } from '../context.ts';
import { EXIT } from '../failures.ts';
import { checkVolumes } from '../fsck/check-volumes.ts';
import { reportLines } from '../fsck/report.ts';

/** `holdfast fsck` */
export function addFsck(program: Command): void {
  program
    .command('fsck [volume]')
    .description(
      'check that all data of a volume, or of all volumes and the trash, has its copies; repair them, and name the files that cannot be saved; exits with 1 if damage remains, and with 3 if not all could be checked',
    )
    .option('--read-data', 'also read every copy, and compare it with its checksums')
    .action(
      async (volume: string | undefined, options: { readData?: boolean }, command: Command) => {
        const context = contextOf(command);
        const report = await checkVolumes(context, { volume, readData: options.readData === true });
        context.output.result(report, () => reportLines(report));
        if (report.result === 'damaged') process.exitCode = EXIT.failure;
        if (report.result === 'incomplete') process.exitCode = EXIT.unreachable;
      },
    );
}
