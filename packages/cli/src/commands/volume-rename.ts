import { SCHEDULE_KINDS } from '@holdfast/protocol';
import type { Command } from 'commander';
import { contextOf } from '../context.ts';
import { sinceRevision } from '../since.ts';

const ABOUT = `
It keeps its snapshots, clones, options, schedules and backups. Containers, Compose files and restricted tokens go by the name, so change those.
To swap two names, go through a third. If the command is interrupted, the cluster finishes it, and you may repeat it.`;

/** `holdfast volume rename` */
export function addVolumeRename(volume: Command): void {
  volume
    .command('rename <old> <new>')
    .description('give a volume that no container uses another name')
    .option(
      '--force',
      'also if it was bound to a claim of Kubernetes, whose PersistentVolume is gone',
    )
    .addHelpText('after', ABOUT)
    .action(
      async (
        from: string,
        name: string,
        { force = false }: { readonly force?: boolean },
        command: Command,
      ) => {
        const { admin, output } = contextOf(command);
        const since = await sinceRevision(admin);
        const before = (await admin('GET /v1/volumes')).volumes.find((one) => one.name === from);
        const { volume: renamed } = await admin('POST /v1/volumes/{volume}/rename', {
          volume: from,
          name,
          since,
          force,
        });
        const changed = SCHEDULE_KINDS.flatMap((kind) => {
          const [was, is] = [before, renamed].map((one) => one?.scheduleOrigins?.[kind]?.pattern);
          if (before === undefined || (was === undefined) === (is === undefined)) return [];
          return is === undefined
            ? `it keeps the ${kind} schedule of '${was}' as its own; 'holdfast ${kind} schedule reset ${name}' gives it the default of its new name`
            : `it has the ${kind} schedule of '${is}' now`;
        });
        output.result(renamed, () => [`volume ${from} is called ${name} now`, ...changed]);
      },
    );
}
