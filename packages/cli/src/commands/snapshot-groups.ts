/** What `holdfast snapshot create`, `rollback` and `rm` do with a group of volumes. */
import { stopReason } from '@holdfast/host/stop-signal';
import { askAnew, countText, type GroupVolume, HoldfastError, straysOf } from '@holdfast/protocol';
import { type GroupSelection, guessRefused } from '@holdfast/volume-jobs/group-selection';
import { between, type CommandOptions } from '../command-options.ts';
import type { CommandContext } from '../context.ts';
import {
  type FoundVolumes,
  type ProjectOptions,
  readyVolumes,
  volumesOf,
} from '../group-options.ts';
import { sinceGeneration } from '../since.ts';
import { expiryLines } from '../snapshots.ts';

/** Takes the snapshots at one instant. */
export async function snapshotGroup(
  context: CommandContext,
  { group, name }: { readonly group: GroupSelection; readonly name: string | undefined },
  options: ProjectOptions & CommandOptions,
): Promise<void> {
  const { admin, output } = context;
  const { names } = await volumesOf(group, await readyVolumes(context), options, output);
  output.progress(`taking a snapshot of ${countText(names.length, 'volume')} at one instant`);
  const take = () =>
    askAnew(async () =>
      admin('POST /v1/group-snapshots', { volumes: await membersOf(context, names), name }),
    );
  const signal = (): AbortSignal => stopReason((by) => `stopped by ${by}; no snapshot is taken`);
  const { snapshots } = await between(options, { volume: names.join(','), signal }, take);
  const taken = snapshots.map((snapshot, index) => ({ volume: names[index], ...snapshot }));
  output.result({ name: taken[0]?.name, snapshots: taken }, () =>
    taken.map((one) => `snapshot ${one.volume}@${one.name} is taken`),
  );
}

/** Rolls all volumes back, once it is known that each of them can be. */
export async function rollBackGroup(
  context: CommandContext,
  { group, name }: { readonly group: GroupSelection; readonly name: string },
  { force = false, ...options }: ProjectOptions & { readonly force?: boolean },
): Promise<void> {
  const { admin, output } = context;
  const found = await certainVolumes(context, { group, name }, options);
  const { names } = found;
  if (group.project !== undefined) await refuseLeftOut(context, found, name);
  output.progress(`rolling ${countText(names.length, 'volume')} back to snapshot ${name}`);
  const request = { volumes: await membersOf(context, names), name, force };
  const { snapshots } = await admin('POST /v1/group-snapshots/{name}/rollback', request);
  const kept = snapshots.map((snapshot, index) => ({ volume: names[index], ...snapshot }));
  output.result({ rolledBackTo: names.map((volume) => `${volume}@${name}`), kept }, () => [
    ...names.map((volume) => `volume ${volume} is what it was in ${volume}@${name}`),
    `what they were until now is kept as ${names.join(',')}@${kept[0]?.name}`,
    ...expiryLines(kept[0]?.name),
  ]);
}

/** The volumes of a group that is to be changed. Throws CONFLICT if only their names say that they are a project's. */
async function certainVolumes(
  context: CommandContext,
  { group, name }: { readonly group: GroupSelection; readonly name: string },
  options: ProjectOptions,
): Promise<FoundVolumes<GroupVolume>> {
  const found = await volumesOf(group, await readyVolumes(context), options, context.output);
  if (found.guessed.length === 0) return found;
  throw guessRefused(group.project, found.guessed, `${found.names.join(',')}@${name}`);
}

/** See {@link straysOf}. Throws CONFLICT if there are any. */
async function refuseLeftOut(
  context: CommandContext,
  { names, others: rest }: FoundVolumes<GroupVolume>,
  name: string,
): Promise<void> {
  const timeOf = async (volume: string) => (await timesOf(context, [volume], name)).get(volume);
  const instant = await timeOf(names[0] ?? '');
  if (instant === undefined) return;
  const others = (await straysOf(rest, instant, timeOf)).map((one) => one.name);
  if (others.length === 0) return;
  throw new HoldfastError(
    'CONFLICT',
    `snapshot '${name}' was taken together with ${others.join(', ')}, of which nothing says that they belong to the project; name the volumes to roll back instead, such as ${[...names, ...others].join(',')}@${name}`,
  );
}

/** The volumes of a group that have a snapshot of this name. Throws NOT_FOUND if none has. */
export async function volumesWith(
  context: CommandContext,
  { group, name }: { readonly group: GroupSelection; readonly name: string },
  options: ProjectOptions,
): Promise<string[]> {
  const { names } = await certainVolumes(context, { group, name }, options);
  const having = [...(await timesOf(context, names, name)).keys()];
  if (having.length > 0) return having;
  throw new HoldfastError('NOT_FOUND', `none of these volumes has a snapshot '${name}'`);
}

/** Removes the snapshot of those volumes that have it. */
export async function removeOfGroup(
  context: CommandContext,
  { group, name }: { readonly group: GroupSelection; readonly name: string },
  options: ProjectOptions,
): Promise<void> {
  const { admin, output } = context;
  const having = await volumesWith(context, { group, name }, options);
  for (const member of await membersOf(context, having))
    await admin('DELETE /v1/volumes/{volume}/snapshots/{name}', { ...member, name });
  const removed = having.map((volume) => `${volume}@${name}`);
  output.result({ removed }, () => removed.map((one) => `snapshot ${one} removed`));
}

function membersOf({ admin }: CommandContext, names: readonly string[]) {
  return Promise.all(names.map((volume) => sinceGeneration(admin, volume)));
}

/** When each of the volumes that have a snapshot of this name got it. */
async function timesOf(
  { admin }: CommandContext,
  volumes: readonly string[],
  name: string,
): Promise<Map<string, string>> {
  const times = new Map<string, string>();
  for (const volume of volumes) {
    const { snapshots } = await admin('GET /v1/volumes/{volume}/snapshots', { volume });
    const found = snapshots.find((snapshot) => snapshot.name === name);
    if (found !== undefined) times.set(volume, found.createdAt);
  }
  return times;
}
