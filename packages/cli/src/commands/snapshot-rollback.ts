import type { Command } from 'commander';
import { contextOf } from '../context.ts';
import { type ProjectOptions, parseSnapshotOfVolumes, withGroup } from '../group-options.ts';
import { sinceGeneration } from '../since.ts';
import { expiryLines } from '../snapshots.ts';
import { rollBackGroup } from './snapshot-groups.ts';

/** `holdfast snapshot rollback` */
export function addRollback(snapshot: Command): void {
  withGroup(snapshot.command('rollback <volume@name>'))
    .description(
      'put a volume, or a group of them, back to one of its snapshots, at once; its present state is kept as another snapshot',
    )
    .option(
      '--force',
      'also while hosts use the volume: files that are open in it then fail with ESTALE until they are opened again',
    )
    .action(
      async (
        text: string,
        options: ProjectOptions & { readonly force?: boolean },
        command: Command,
      ) => {
        const { volume, group, name } = parseSnapshotOfVolumes(text, options);
        if (group !== undefined) return rollBackGroup(contextOf(command), { group, name }, options);
        const { admin, output } = contextOf(command);
        const { force = false } = options;
        const { snapshot: kept } = await admin(
          'POST /v1/volumes/{volume}/snapshots/{name}/rollback',
          { ...(await sinceGeneration(admin, volume)), name, force },
        );
        output.result({ rolledBackTo: `${volume}@${name}`, kept }, () => [
          `volume ${volume} is what it was in ${volume}@${name}`,
          `what it was until now is kept as ${volume}@${kept.name}`,
          ...expiryLines(kept.name),
        ]);
      },
    );
}
