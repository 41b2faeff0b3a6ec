/** How commands name a group of volumes: names and patterns with commas between them, and a project or stack. */
import {
  describeFailure,
  HoldfastError,
  parseSnapshotName,
  parseWholeSnapshotName,
} from '@holdfast/protocol';
import { ENGINE_SOCKET, EngineApi } from '@holdfast/volume-driver/engine-api';
import { volumesOfProject } from '@holdfast/volume-driver/project-volumes';
import { type GroupSelection, selectVolumes } from '@holdfast/volume-jobs/group-selection';
import { type Command, Option } from 'commander';
import type { CommandContext } from './context.ts';
import type { Output } from './output.ts';

/** See {@link withProject} and {@link withGroup}. */
export interface ProjectOptions {
  readonly project?: string;
  readonly stack?: string;
  readonly engine?: string;
}

/** Adds --project and --stack. */
export function withProject(command: Command): Command {
  return command
    .option('--project <name>', 'the volumes of this Compose project, as a group')
    .addOption(
      new Option('--stack <name>', 'the volumes of this Swarm stack, as a group').conflicts(
        'project',
      ),
    );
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
For a group, give names or patterns with commas between them: db,uploads@NAME or 'shop-*@NAME'. With --project or --stack, @NAME
is enough. These mean the volumes named PROJECT_…, and those that the engine says its containers or services mount.`,
    );
}

/** The group that a list of volumes and the options name. Undefined if they name one volume, or none. BAD_REQUEST. */
export function selectionOf(
  list: string,
  { project, stack }: ProjectOptions,
): GroupSelection | undefined {
  if ((project ?? stack) === undefined && !/[,*]/.test(list)) return undefined;
  const volumes = list === '' ? [] : list.split(',');
  if (!volumes.includes('')) return { volumes, project: project ?? stack };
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

/** Reads VOLUMES or VOLUMES@NAME. Beside a project or stack, VOLUMES may be absent. BAD_REQUEST. */
export function parseVolumes(text: string | undefined, options: ProjectOptions): NamedVolumes {
  const hasProject = (options.project ?? options.stack) !== undefined;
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

/** The names of all volumes. Throws NO_QUORUM if the list may be out of date: a group must not miss one. */
export async function volumeNames({ admin }: CommandContext): Promise<string[]> {
  const { volumes, isCurrent } = await admin('GET /v1/volumes');
  if (isCurrent) return volumes.filter(({ state }) => state === 'ready').map(({ name }) => name);
  throw new HoldfastError(
    'NO_QUORUM',
    "no quorum confirms which volumes there are, so nothing is done; see 'holdfast status'",
  );
}

/** The volumes of a group among those that exist. Warns if the engine cannot tell a project's. Throws as {@link selectVolumes}. */
export function volumesOf(
  group: GroupSelection,
  existing: readonly string[],
  { stack, engine = '' }: ProjectOptions,
  output: Output,
): Promise<string[]> {
  const kind = stack === undefined ? 'project' : 'stack';
  return selectVolumes(group, existing, async (project) => {
    if (engine === '') return [];
    const mounted = await volumesOfProject(new EngineApi(engine), kind, project).catch(
      describeFailure,
    );
    if (Array.isArray(mounted)) return mounted;
    const why = mounted ?? `this host's engine has no ${kind} '${project}'`;
    output.progress(`warning: only volumes named ${project}_… count as its own: ${why}`);
    return [];
  });
}
