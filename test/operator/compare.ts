/** Compares what is there with what the model says. Each function throws a Fault at the first difference. */
import { execFile } from 'node:child_process';
import { mkdtempDisposable, readdir, readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { isDeepStrictEqual, promisify } from 'node:util';
import type { ShownVolume } from '@holdfast/api/shapes/volume';
import { ownSnapshotPrefix, POLICY_KEYS, policyField, valueText } from '@holdfast/protocol';
import { parseOptions, writtenPolicy } from '../../packages/volume-options/src/index.ts';
import { differenceOf, type Files } from './content.ts';
import { expectThat } from './fault.ts';
import {
  isBlock,
  KEPT,
  type Model,
  type Options,
  optionsOf,
  type Snapshot,
  snapshotNamed,
  type Volume,
} from './model.ts';
import type { Site } from './site.ts';
import type { World } from './world.ts';

interface ListedSnapshot {
  readonly name: string;
  /** ISO 8601. */
  readonly createdAt: string;
  readonly madeBy: string;
}

async function filesIn(directory: string): Promise<Map<string, Buffer>> {
  const found = new Map<string, Buffer>();
  for (const entry of await readdir(directory, { recursive: true, withFileTypes: true })) {
    const path = join(entry.parentPath, entry.name);
    if (!entry.isDirectory()) found.set(relative(directory, path), await readFile(path));
  }
  return found;
}

async function filesWrittenBy(write: (directory: string) => Promise<unknown>) {
  await using scratch = await mkdtempDisposable(join(tmpdir(), 'holdfast-operator-'));
  await write(scratch.path);
  return await filesIn(scratch.path);
}

/** Through the mount, or from an export where the mount does not show them. */
function readFiles(site: Site, volume: Volume, snapshot?: string): Promise<Map<string, Buffer>> {
  const { name, isAttached } = volume;
  if (!isBlock(volume) || (isAttached && snapshot === undefined))
    return filesIn(site.host.path(name, snapshot === undefined ? '' : `.snapshots/${snapshot}`));
  return filesWrittenBy(async (directory) => {
    const archive = join(directory, 'export.tar');
    await site.holdfast(`volume export ${name}${snapshot ? `@${snapshot}` : ''} -o ${archive}`);
    await promisify(execFile)('sh', ['-c', 'tar -xf "$0" && rm "$0"', archive], { cwd: directory });
  });
}

function expectSame(what: string, found: ReadonlyMap<string, Buffer>, files: Files): void {
  const difference = differenceOf(found, files);
  expectThat(difference === undefined, `${what} ${difference}`);
}

/** A volume holds `volume.files`, or its snapshot of that name does. */
export async function expectFiles(site: Site, volume: Volume, snapshot?: string): Promise<void> {
  const what = `'${volume.name}${snapshot ? `@${snapshot}` : ''}' of the ${site.name}`;
  expectSame(what, await readFiles(site, volume, snapshot), volume.files);
}

export function expectOptions(site: Site, { name, policy }: ShownVolume, options: Options): void {
  const expected = writtenPolicy(parseOptions(Object.entries(options)));
  for (const key of POLICY_KEYS.filter((one) => Object.hasOwn(expected, one))) {
    const [is, must] = [valueText(key, policy[key]), valueText(key, expected[key])];
    const option = policyField(key).option;
    expectThat(is === must, `'${name}' of the ${site.name} has ${option}=${is}, and not ${must}`);
  }
}

function expectNames(what: string, ...lists: readonly (readonly { name: string }[])[]): void {
  const [are, must] = lists.map((list) => list.map(({ name }) => name).sort());
  expectThat(isDeepStrictEqual(are, must), `${what} are [${are}], and must be [${must}]`);
}

export function expectSnapshot(
  world: World,
  volume: Volume,
  { name, files }: Snapshot,
): Promise<void> {
  const real = name === KEPT ? world.kept.get(volume.id) : name;
  return expectFiles(world.home, { ...volume, files }, real);
}

/** What has happened since the last comparison. */
export interface Changes {
  readonly before: Model;
  readonly after: Model;
  /** ISO 8601. */
  readonly since: string;
  /** It was one command without a kill. Other steps may pass through other states, and make a backup twice. */
  readonly isPlain: boolean;
}

async function compareSnapshots(world: World, volume: Volume, changes: Changes): Promise<void> {
  const { snapshots } = await world.home.get<{ snapshots: ListedSnapshot[] }>(
    `/v1/volumes/${volume.name}/snapshots`,
  );
  expectNames(
    `the snapshots of '${volume.name}'`,
    snapshots.filter(({ name, madeBy }) => madeBy === 'user' && !ownSnapshotPrefix(name)),
    volume.snapshots.filter(({ name }) => name !== KEPT),
  );
  const fresh = snapshots.filter(({ createdAt }) => createdAt >= changes.since);
  const earlier = changes.before.volumes.find(({ id }) => id === volume.id);
  if (earlier && snapshotNamed(volume, KEPT)?.step === changes.before.step + 1) {
    // A command that was killed and run again may have left a second one.
    const kept = fresh.find(({ name }) => name.startsWith('before-'));
    expectThat(kept, `no snapshot keeps what '${volume.name}' had before`);
    world.kept.set(volume.id, kept.name);
  }
  // The model does not know when schedules take theirs. It knows what they hold if the step has changed no file.
  if (!changes.isPlain || !isDeepStrictEqual(earlier?.files, volume.files)) return;
  for (const { name } of fresh.filter(({ madeBy }) => madeBy === 'schedule'))
    await expectFiles(world.home, volume, name);
}

/** After each step: all names and options, and the content of what is new or costs little to read. */
export async function compare(world: World, changes: Changes): Promise<void> {
  const { home, repository } = world;
  const { before, after } = changes;
  expectNames('the volumes', await home.volumes(), after.volumes);
  const trash = await home.get<{ volumes: { name: string }[] }>('/v1/trash');
  expectNames('the volumes in the trash', trash.volumes, after.trash);
  for (const volume of after.volumes) {
    const shown = await home.volume(volume.name);
    expectOptions(home, shown, optionsOf(after, volume));
    const use = volume.isAttached ? [{ name: 'h1' }] : [];
    const users = shown.attachedTo.map((name) => ({ name }));
    expectNames(`the hosts that use '${volume.name}'`, users, use);
    await compareSnapshots(world, volume, changes);
    const earlier = before.volumes.find(({ id }) => id === volume.id);
    const isNew = before.fires < after.fires || !isDeepStrictEqual(earlier?.files, volume.files);
    if (isNew || volume.isAttached || !isBlock(volume)) await expectFiles(home, volume);
  }
  const spare = await repository.match(after.backups);
  expectThat(spare.length === 0 || !changes.isPlain, 'there is a backup too many');
  if (spare.length > 0)
    await home.holdfast(`backup forget ${spare.join(' ')} --split-groups --repo nightly`);
  await expectBackups(world, after.backups.slice(before.backups.length));
}

export async function expectBackups(
  { repository }: World,
  backups: Model['backups'],
): Promise<void> {
  for (const backup of backups) {
    const found = await filesWrittenBy((directory) => repository.restore(backup, directory));
    expectSame(`a backup of '${backup.volume.name}'`, found, backup.volume.files);
  }
}
