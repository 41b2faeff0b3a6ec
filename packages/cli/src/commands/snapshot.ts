import { stopReason } from '@holdfast/host/stop-signal';
import { askAnew, countText, HoldfastError, parseWholeSnapshotName } from '@holdfast/protocol';
import { safetyTermsOf } from '@holdfast/schedule';
import { connectToCluster } from '@holdfast/volume-jobs/this-host';
import type { Command } from 'commander';
import { between, type CommandOptions, withCommands } from '../command-options.ts';
import { contextOf } from '../context.ts';
import {
  type ProjectOptions,
  parseSnapshotOfVolumes,
  parseVolumes,
  withGroup,
} from '../group-options.ts';
import { table } from '../output.ts';
import { sinceGeneration } from '../since.ts';
import { differenceLines, differenceValues } from '../snapshot-differences.ts';
import { listSnapshots, ownText, snapshotRow } from '../snapshots.ts';
import { addCopy } from './snapshot-copy.ts';
import { removeOfGroup, snapshotGroup, volumesWith } from './snapshot-groups.ts';
import { addRollback } from './snapshot-rollback.ts';
import { addSchedule } from './snapshot-schedule.ts';

const ABOUT_LIST = `
VOLUME is what the volume used when the snapshot was taken. OWN is what removing only this snapshot would give back.
With ">=" that may still grow, while earlier deletions are being cleaned up.
CLONES counts the clones that still read through it; a flattened one does not.
EXPIRES is when a snapshot from before a rollback or restore goes at the latest: see 'holdfast snapshot keep'.`;

const ABOUT_KEEP = `
Such a snapshot expires after a week. It goes earlier once the volume has ten newer ones, unless it was the first of its hour.`;

const ABOUT_DIFF = `
Each line begins with + (created), - (removed), M (changed contents or attributes) or R (renamed).`;

/** `holdfast snapshot …` */
export function addSnapshot(program: Command): void {
  const snapshot = program
    .command('snapshot')
    .description(
      'create, list, compare and remove snapshots of volumes, copy from them, roll back to them, and make them by a schedule',
    );
  addCreate(snapshot);
  addList(snapshot);
  addKeep(snapshot);
  addRemove(snapshot);
  addDiff(snapshot);
  addCopy(snapshot);
  addRollback(snapshot);
  addSchedule(snapshot);
}

function addCreate(snapshot: Command): void {
  withCommands(withGroup(snapshot.command('create [volume@name]')), 'no snapshot is taken')
    .description(
      'take a snapshot of a volume, or of a group of them at one instant; without @NAME, the time in UTC is its name',
    )
    .action(
      async (
        text: string | undefined,
        options: CommandOptions & ProjectOptions,
        command: Command,
      ) => {
        const { volume, group, name } = parseVolumes(text, options);
        if (group !== undefined) return snapshotGroup(contextOf(command), { group, name }, options);
        const { admin, output } = contextOf(command);
        const take = (): Promise<{ snapshot: { name: string } }> =>
          askAnew(async () =>
            admin('POST /v1/volumes/{volume}/snapshots', {
              ...(await sinceGeneration(admin, volume)),
              name,
            }),
          );
        const signal = (): AbortSignal =>
          stopReason((name) => `stopped by ${name}; no snapshot is taken`);
        const { snapshot: made } = await between(options, { volume, signal }, take);
        output.result(made, () => [`snapshot ${volume}@${made.name} is taken`]);
      },
    );
}

function addList(snapshot: Command): void {
  snapshot
    .command('ls <volume>')
    .description('list the snapshots of a volume and what removing each alone would give back')
    .option(
      '--no-space',
      'do not show the space that removing each would give back, which takes time to add up',
    )
    .addHelpText('after', ABOUT_LIST)
    .action(async (volume: string, options: { space: boolean }, command: Command) => {
      const { admin, output } = contextOf(command);
      const found = await listSnapshots(admin, volume, {
        isMeasured: options.space,
        onProgress: (line) => output.progress(line),
      });
      output.result(found, () =>
        table(
          ['NAME', 'CREATED', 'BY', 'VOLUME', 'OWN', 'CLONES', 'EXPIRES'],
          found.map(snapshotRow),
        ),
      );
    });
}

function addKeep(snapshot: Command): void {
  withGroup(snapshot.command('keep <volume@name>'))
    .description('keep a snapshot from before a rollback or restore until you remove it')
    .addHelpText('after', ABOUT_KEEP)
    .action(async (text: string, options: ProjectOptions, command: Command) => {
      const { volume, group, name } = parseSnapshotOfVolumes(text, options);
      const context = contextOf(command);
      const volumes =
        group === undefined ? [volume] : await volumesWith(context, { group, name }, options);
      for (const one of volumes)
        await context.admin('POST /v1/volumes/{volume}/snapshots/{name}/keep', {
          volume: one,
          name,
        });
      const kept = volumes.map((one) => `${one}@${name}`);
      context.output.result({ kept }, () =>
        kept.map((one) => `snapshot ${one} stays until you remove it`),
      );
      if (group === undefined && safetyTermsOf({ name })?.isOfGroup)
        context.output.progress(
          `other volumes have this snapshot too, and theirs still expire; name them all, as in ${volume},OTHER@${name}`,
        );
    });
}

function addRemove(snapshot: Command): void {
  withGroup(snapshot.command('rm <volume@name>'))
    .description('remove a snapshot; its clones keep what they show')
    .action(async (text: string, options: ProjectOptions, command: Command) => {
      const { volume, group, name } = parseSnapshotOfVolumes(text, options);
      if (group !== undefined) return removeOfGroup(contextOf(command), { group, name }, options);
      const { admin, output } = contextOf(command);
      const request = { ...(await sinceGeneration(admin, volume)), name };
      const { snapshot: gone } = await admin(
        'DELETE /v1/volumes/{volume}/snapshots/{name}',
        request,
      );
      const clones = gone?.clones ?? 0;
      output.result({ removed: `${volume}@${name}`, clones }, () => [
        `snapshot ${volume}@${name} removed`,
        ...(clones === 0
          ? []
          : [
              `its ${countText(clones, 'clone')} keep${clones === 1 ? 's' : ''} the data that ${clones === 1 ? 'it shows' : 'they show'}`,
            ]),
      ]);
    });
}

function addDiff(snapshot: Command): void {
  snapshot
    .command('diff <volume@older> [volume@newer]')
    .description('show what changed between two snapshots, or since one')
    .addHelpText('after', ABOUT_DIFF)
    .action(
      async (first: string, second: string | undefined, _options: unknown, command: Command) => {
        const { dataDirectory, output } = contextOf(command);
        const { volume, name: from } = parseWholeSnapshotName(first);
        const to = second === undefined ? undefined : parseWholeSnapshotName(second);
        if (to !== undefined && to.volume !== volume) {
          throw new HoldfastError(
            'BAD_REQUEST',
            `'${first}' and '${second}' are of different volumes: compare two snapshots of one`,
          );
        }
        const client = await connectToCluster(dataDirectory);
        try {
          const span = { from, ...(to !== undefined && { to: to.name }) };
          const found = await client.snapshots.differences(volume, span);
          output.result(differenceValues(found), () => differenceLines(found));
        } finally {
          await client.close();
        }
      },
    );
}

/** What `holdfast volume inspect` says of snapshots. */
export function snapshotLines(found: Awaited<ReturnType<typeof listSnapshots>>): string[] {
  return found.map((snapshot) => {
    const { name, createdAt, clones, expiresAt } = snapshot;
    const own = `${ownText(snapshot)} of its own${expiresAt === undefined ? '' : `, expires by ${expiresAt}`}`;
    return `  @${name}: ${createdAt}, ${own}${clones === 0 ? '' : `, ${countText(clones, 'clone')}`}`;
  });
}
