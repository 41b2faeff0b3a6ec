import type { Admin, AdminAnswer } from '@holdfast/api/client';
import { bytesText, countText, HoldfastError } from '@holdfast/protocol';
import type { Command } from 'commander';
import { contextOf } from '../context.ts';
import { EXIT } from '../failures.ts';
import { table } from '../output.ts';
import { sinceRevision } from '../since.ts';
import { parseCount } from '../sizes.ts';
import { suggestIfTaken } from '../taken-name.ts';

/** A removed volume as the API shows it. */
type TrashedVolume = AdminAnswer<'GET /v1/trash'>['volumes'][number];

interface Choice {
  readonly number?: number;
}

/** `holdfast trash …` */
export function addTrash(program: Command): void {
  const trash = program
    .command('trash')
    .description('list removed volumes, bring them back, or delete them for good');
  trash
    .command('ls')
    .description('list the removed volumes that can be brought back, those removed last first')
    .action(async (_options: unknown, command: Command) => {
      const { admin, output } = contextOf(command);
      const found = await listTrash(admin);
      output.result(found, () =>
        table(['NAME', 'NUMBER', 'REMOVED', 'DELETED ON', 'SIZE', 'SNAPSHOTS'], found.map(row)),
      );
    });
  addRestore(trash);
  addEmpty(trash);
}

function withNumber(command: Command): Command {
  return command.option(
    '--number <number>',
    'which one, when several of this name were removed; see trash ls',
    parseCount('--number', 1, 2 ** 24),
  );
}

function addRestore(trash: Command): void {
  withNumber(trash.command('restore <name>'))
    .description(
      'bring back the volume of this name that was removed last, with all that it had: content, snapshots, settings',
    )
    .option('--as <name>', 'give it this name, because another volume has its old one')
    .action(async (name: string, options: Choice & { as?: string }, command: Command) => {
      const { admin, output } = contextOf(command);
      const [chosen] = chooseFrom(await listTrash(admin), name, options);
      const { volume } = await admin('POST /v1/trash/{number}/restore', {
        number: chosen.number,
        name: options.as ?? name,
        since: await sinceRevision(admin),
      }).catch(suggestIfTaken('--as'));
      output.result(volume, () => [
        `volume ${volume.name} is back${withSnapshots(chosen.snapshots)}, as it was at ${chosen.removedAt}`,
      ]);
      // `docker run -v NAME:…` has made one, if it came while the volume was in the trash.
      if (await isHiddenByLocalVolume(volume.name))
        output.progress(
          `containers of this host get a local Docker volume of the same name instead: save what is in that, then 'docker volume rm ${volume.name}'`,
        );
    });
}

/** Loads the engine's client late: `holdfast volume` uses this file too, and would take twice as long to start. */
async function isHiddenByLocalVolume(name: string): Promise<boolean> {
  const { ENGINE_SOCKET, EngineApi } = await import('@holdfast/volume-driver/engine-api');
  const { LocalVolumes } = await import('@holdfast/volume-driver/local-volumes');
  return new LocalVolumes(new EngineApi(ENGINE_SOCKET)).hides(name);
}

function addEmpty(trash: Command): void {
  withNumber(trash.command('empty [name]'))
    .description('delete all removed volumes for good, or only those of one name')
    .action(async (name: string | undefined, options: Choice, command: Command) => {
      const { admin, output } = contextOf(command);
      if (name === undefined && options.number !== undefined)
        throw new HoldfastError(
          'BAD_REQUEST',
          `--number needs the volume's name: 'holdfast trash empty NAME --number ${options.number}'`,
        );
      const all = await listTrash(admin);
      const chosen = name === undefined ? all : chooseFrom(all, name, options);
      const { deleted, kept } = await deleteAll(admin, chosen);
      output.result({ deleted, kept }, () => [
        `${countText(deleted.length, 'volume')} deleted for good`,
        ...kept.map(({ reason }) => `kept: ${reason}`),
      ]);
      if (kept.length > 0) process.exitCode = EXIT.conflict;
    });
}

async function listTrash(admin: Admin): Promise<readonly TrashedVolume[]> {
  return (await admin('GET /v1/trash')).volumes;
}

/** Those of a name, the one removed last first; at least one. NOT_FOUND. */
function chooseFrom(
  all: readonly TrashedVolume[],
  name: string,
  { number }: Choice,
): readonly [TrashedVolume, ...TrashedVolume[]] {
  const [first, ...others] = all.filter(
    (volume) => volume.name === name && (number === undefined || volume.number === number),
  );
  if (first !== undefined) return [first, ...others];
  const which = number === undefined ? '' : ` with the number ${number}`;
  throw new HoldfastError(
    'NOT_FOUND',
    `the trash has no volume '${name}'${which}; see 'holdfast trash ls'`,
  );
}

/** Clones have to go before the volume whose data they show: who is refused comes once more after the others. */
async function deleteAll(
  admin: Admin,
  chosen: readonly TrashedVolume[],
): Promise<{
  deleted: readonly TrashedVolume[];
  kept: readonly { volume: TrashedVolume; reason: string }[];
}> {
  const deleted: TrashedVolume[] = [];
  const since = await sinceRevision(admin);
  let left = chosen;
  for (;;) {
    const kept: { volume: TrashedVolume; reason: string }[] = [];
    for (const volume of left) {
      try {
        await admin('DELETE /v1/trash/{number}', { number: volume.number, since });
        deleted.push(volume);
      } catch (error) {
        if (!(error instanceof HoldfastError) || error.code !== 'EBUSY') throw error;
        kept.push({ volume, reason: error.message });
      }
    }
    if (kept.length === 0 || kept.length === left.length) return { deleted, kept };
    left = kept.map(({ volume }) => volume);
  }
}

/** ' with 3 snapshots'; '' when there are none. */
export function withSnapshots(snapshots: number): string {
  return snapshots === 0 ? '' : ` with ${countText(snapshots, 'snapshot')}`;
}

function row({
  name,
  number,
  removedAt,
  until,
  bytes,
  snapshots,
  clones,
}: TrashedVolume): string[] {
  const size = bytes === undefined ? 'measuring' : bytesText(bytes);
  const deleted = clones === undefined ? until : `kept by ${countText(clones, 'clone')}`;
  return [name, String(number), removedAt, deleted, size, String(snapshots)];
}
