/** All hosts burn, and a new cluster is rebuilt from the repository. What `what-if --fire` has foretold must come true. */
import { isDeepStrictEqual } from 'node:util';
import type { ShownFire } from '@holdfast/api/shapes/forecast';
import { command, type Turn } from '../command.ts';
import { expectThat } from '../fault.ts';
import {
  assume,
  type Backup,
  existing,
  type Model,
  optionsOf,
  SCHEDULES,
  type Volume,
  volumeNamed,
  without,
} from '../model.ts';
import { expectCopies, untilCopied } from './mirrors.ts';
import { scheduled } from './schedules.ts';

/** The part of the answer of `cluster restore` that says which backups it has chosen. */
interface Rebuilt {
  readonly volumes: readonly { name: string; backup?: { id: string } }[];
}

/** The backups that can bring a volume back, oldest first. */
function backupsOf(model: Model, { id, origin }: Volume): Backup[] {
  const own = model.backups.filter((one) => one.volume.id === id && one.cluster === model.fires);
  return own.length > 0 ? own : model.backups.filter((one) => one.id === origin);
}

/** The volumes of the saved settings, and as later backups know them. */
function lostVolumes(model: Model): Volume[] {
  const { step, volumes, defaults } = existing(model.saved);
  const lost = new Map(volumes.map((volume) => [volume.id, volume]));
  for (const { volume } of model.backups.filter((backup) => backup.step > step)) {
    const saved = lost.get(volume.id);
    const then = saved && optionsOf({ ...model, defaults }, saved);
    // A schedule that has changed is the volume's own from now on.
    const options = { ...without(volume.options, ...SCHEDULES) };
    for (const kind of SCHEDULES) {
      const now = volume.options[kind] ?? 'none';
      const own = now === (then?.[kind] ?? 'none') ? saved?.options[kind] : now;
      if (own !== undefined) options[kind] = own;
    }
    lost.set(volume.id, { ...saved, ...volume, options, snapshots: [], isAttached: false });
  }
  return [...lost.values()];
}

function fill(volume: Volume, backup: Backup | undefined): void {
  volume.files = backup?.volume.files ?? {};
  if (backup !== undefined) volume.origin = backup.id;
}

/** Each volume gets its newest backup here. {@link takeChoices} allows for those of groups. */
function rebuild(model: Model): void {
  const volumes = lostVolumes(model);
  // Of two volumes with one name, the older comes back under a name that the model cannot know.
  assume(new Set(volumes.map(({ name }) => name)).size === volumes.length);
  for (const volume of volumes) {
    fill(volume, backupsOf(model, volume).at(-1));
    Object.assign(volume, { snapshots: [], isAttached: false });
  }
  Object.assign(model, {
    fires: model.fires + 1,
    hosts: model.hosts.map((_, index) => `h${index + 1}`),
    down: undefined,
    hasDisks: false,
    volumes,
    trash: [],
    defaults: model.saved?.defaults ?? {},
    saved: undefined,
    mirrored: [],
  } satisfies Partial<Model>);
}

/** A volume may get an older backup of its own only for the sake of a group. */
function takeChoices({ world, before, after }: Turn, rebuilt: Rebuilt): void {
  for (const lost of lostVolumes(before)) {
    const chosen = rebuilt.volumes.find(({ name }) => name === lost.name)?.backup?.id;
    const offered = backupsOf(before, lost);
    const backup = offered.find((one) => world.repository.idOf(one) === chosen);
    expectThat(
      backup === offered.at(-1) || backup?.group,
      `the rebuild passes over the newest backup of '${lost.name}'`,
    );
    fill(volumeNamed(after, lost.name), backup);
  }
}

/** The volumes of a group that have a schedule come back from one instant, if they have one in common. */
function expectOneInstant({ before, after }: Turn): void {
  const members = scheduled(after).filter(({ options }) => options.group === 'shop');
  const instants = before.backups
    .filter(({ cluster }) => cluster === before.fires)
    .map(({ group = [] }) => before.backups.filter(({ id }) => group.includes(id)))
    .filter((all) => members.every(({ id }) => all.some(({ volume }) => volume.id === id)));
  const isTaken = (all: readonly Backup[]): boolean =>
    members.every(({ origin }) => all.some(({ id }) => id === origin));
  expectThat(
    members.length < 2 || instants.length === 0 || instants.some(isTaken),
    "the volumes of 'shop' come from different instants, although they have a common backup",
  );
}

/** No volume is promised more than `comesBack` has of it. */
function expectForecast(
  { world, before }: Turn,
  { volumes }: ShownFire,
  comesBack: (volume: Volume) => readonly Volume['files'][] | undefined,
): void {
  for (const { name, loses, recoveryPoint } of volumes) {
    const volume = volumeNamed(before, name);
    const offered = comesBack(volume);
    if (recoveryPoint?.kind !== 'backup' || offered === undefined) continue;
    const promised =
      loses === 'nothing' ? [volume.files] : world.filesSince(volume, recoveryPoint.at);
    expectThat(
      promised.some((files) => offered.some((other) => isDeepStrictEqual(files, other))),
      `what-if says that '${name}' loses ${loses}, back to ${recoveryPoint.at}, but it loses more`,
    );
  }
}

export const FIRE_COMMANDS = [
  command('what-if --fire', {
    weight: 1.5,
    apply: (model) => assume(model.hasRepository && model.volumes.length > 0),
    async run(turn) {
      const { world, line, before } = turn;
      expectForecast(turn, await world.holdfast(line), ({ id, origin }) =>
        before.backups
          .filter((backup) => backup.volume.id === id || backup.id === origin)
          .map(({ volume }) => volume.files),
      );
    },
  }),

  command('burn all hosts {when}, and rebuild', {
    weight: 1.3,
    choose: (choose) => ({ when: choose.one('now', 'mid-prune') }),
    apply: rebuild,
    async run(turn, { when }) {
      const { world, before, after } = turn;
      if (before.mirrored.length > 0) await untilCopied(world.home);
      const forecast = await world.holdfast<ShownFire>('what-if --fire');
      const { clusterId } = await world.home.status();
      await world.home.close();
      if (before.mirrored.length > 0) {
        await world.standby.holdfast('mirror promote shop --force');
        await expectCopies(world.standby, before, true);
      }
      await world.startAnew(after.hosts.length);
      const restore = () =>
        world.holdfast<Rebuilt>(`cluster restore --repo $directory --cluster ${clusterId} --yes`);
      takeChoices(turn, await (when === 'now' ? restore() : world.repository.locked(restore)));
      expectOneInstant(turn);
      expectForecast(turn, forecast, ({ id }) => {
        const back = after.volumes.find((one) => one.id === id);
        return back && [back.files];
      });
      for (const lost of lostVolumes(before).filter((one) => backupsOf(before, one).length === 0)) {
        await world.expectRefusal(`volume attach ${lost.name}`, 'CONFLICT');
        const advice = await world.home.untilReason('volume.incomplete', lost.name);
        await world.home.follow(advice, 'volume accept');
      }
    },
  }),
];
