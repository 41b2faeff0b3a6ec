/** How commands name a group of volumes: names and patterns with commas between them, and a project, stack or group. */
import {
  describeFailure,
  type GroupVolume,
  HoldfastError,
  parseSnapshotName,
  parseWholeSnapshotName,
} from '@holdfast/protocol';
import { ENGINE_SOCKET, EngineApi } from '@holdfast/volume-driver/engine-api';
import { projectsByVolume, usesInSwarm, usesOnHost } from '@holdfast/volume-driver/project-volumes';
import {
  type GroupSelection,
  type SelectedVolumes,
  selectVolumes,
} from '@holdfast/volume-jobs/group-selection';
import { type Command, Option } from 'commander';
import type { CommandContext } from './context.ts';
import type { Output } from './output.ts';

/** See {@link withProject} and {@link withGroup}. */
export interface ProjectOptions {
  readonly project?: string;
  readonly stack?: string;
  readonly group?: string;
  readonly engine?: string;
}

/** Adds --project, --stack and --group. */
export function withProject(command: Command): Command {
  const option = (name: string, help: string): Option =>
    new Option(`--${name} <name>`, help).conflicts(
      ['project', 'stack', 'group'].filter((other) => other !== name),
    );
  return command
    .addOption(option('project', 'the volumes of this Compose project, as a group'))
    .addOption(option('stack', 'the volumes of this Swarm stack, as a group'))
    .addOption(option('group', 'the volumes of this group, or of this namespace of Kubernetes'));
}

/** Adds the options and the help of a command whose argument may name a group. */
export function withGroup(command: Command): Command {
  return withProject(command)
    .option(
      '--engine <path>',
      "the socket of the engine that knows them, '' for none",
      ENGINE_SOCKET,
    )
    .addHelpText(
      'after',
      `
For a group, give names or patterns with commas between them: db,uploads@NAME or 'shop-*@NAME'. With --project, --stack or
--group, @NAME is enough. A project or stack has the volumes that Docker has made for it, or has mounted for it to write.`,
    );
}

/** The group that a list of volumes and the options name. Undefined if they name one volume, or none. BAD_REQUEST. */
export function selectionOf(
  list: string,
  { project, stack, group }: ProjectOptions,
): GroupSelection | undefined {
  if ((project ?? stack ?? group) === undefined && !/[,*]/.test(list)) return undefined;
  const volumes = list === '' ? [] : list.split(',');
  if (!volumes.includes('')) return { volumes, project: project ?? stack, group };
  throw new HoldfastError(
    'BAD_REQUEST',
    'name several volumes with one comma between them: db,uploads',
  );
}

/** What a command's argument names: a group, or else one volume; and perhaps a snapshot. */
export interface NamedVolumes {
  readonly volume: string;
  readonly group?: GroupSelection;
  readonly name?: string;
}

/** Reads VOLUMES or VOLUMES@NAME. Beside a project, stack or group, VOLUMES may be absent. BAD_REQUEST. */
export function parseVolumes(text: string | undefined, options: ProjectOptions): NamedVolumes {
  const hasProject = (options.project ?? options.stack ?? options.group) !== undefined;
  if (text === undefined && !hasProject)
    throw new HoldfastError('BAD_REQUEST', 'name a volume, or a group of them; see --help');
  const isBare = hasProject && (text === undefined || text.startsWith('@'));
  const named = isBare
    ? { ...parseSnapshotName(`PROJECT${text ?? ''}`), volume: '' }
    : parseSnapshotName(text ?? '');
  const group = selectionOf(named.volume, options);
  return { ...named, ...(group && { group }) };
}

/** As {@link parseVolumes}, where a snapshot must be named. */
export function parseSnapshotOfVolumes(
  text: string,
  options: ProjectOptions,
): NamedVolumes & { readonly name: string } {
  const named = parseVolumes(text, options);
  return { ...named, name: named.name ?? parseWholeSnapshotName(text).name };
}

/** All volumes that are ready. Throws NO_QUORUM if the list may be out of date: a group must not miss one. */
export async function readyVolumes({ admin }: CommandContext): Promise<GroupVolume[]> {
  const { volumes, isCurrent } = await admin('GET /v1/volumes');
  if (isCurrent) return volumes.filter(({ state }) => state === 'ready');
  throw new HoldfastError(
    'NO_QUORUM',
    "no quorum confirms which volumes there are, so nothing is done; see 'holdfast status'",
  );
}

/** What a selection means among some volumes. */
export interface FoundVolumes<T> extends SelectedVolumes {
  /** Those that `names` has, in that order. Here and in `others`, they have the projects that the engine has told of, too. */
  readonly volumes: readonly T[];
  readonly others: readonly T[];
}

/** The volumes of a group among those that exist. Warns of those that are guessed or left out. Throws as {@link selectVolumes}. */
export async function volumesOf<T extends GroupVolume>(
  selection: GroupSelection,
  existing: readonly T[],
  options: ProjectOptions,
  output: Output,
): Promise<FoundVolumes<T>> {
  const told = selection.project === undefined ? undefined : await askEngine(options);
  const known = existing.map((volume) => {
    const seen = typeof told === 'object' ? told.get(volume.name) : undefined;
    return seen
      ? { ...volume, projects: [...new Set([...(volume.projects ?? []), ...seen])] }
      : volume;
  });
  const selected = selectVolumes(selection, known);
  const { names, guessed, leftOut } = selected;
  if (guessed.length > 0)
    output.progress(
      `warning: no volume is known to belong to '${selection.project}', so those named ${selection.project}_… count as its own${typeof told === 'string' ? ` (${told})` : ''}`,
    );
  for (const why of leftOut) output.progress(`warning: ${why}`);
  const byName = new Map(known.map((volume) => [volume.name, volume]));
  const volumes = names.flatMap((name) => byName.get(name) ?? []);
  return { ...selected, volumes, others: known.filter((volume) => !volumes.includes(volume)) };
}

/** The projects of each volume, or why the engine has not told them. The cluster knows them too, once a driver has seen them. */
async function askEngine({
  stack,
  engine = '',
}: ProjectOptions): Promise<ReadonlyMap<string, readonly string[]> | string | undefined> {
  if (engine === '') return undefined;
  const api = new EngineApi(engine);
  try {
    // Only a manager answers for the swarm.
    const ofSwarm = stack === undefined ? [] : await usesInSwarm(api).catch(() => []);
    const uses = [...(await usesOnHost(api)), ...ofSwarm];
    return projectsByVolume(uses.filter(({ driver }) => driver !== 'local'));
  } catch (error) {
    return describeFailure(error);
  }
}
