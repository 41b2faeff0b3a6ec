/** Backups by hand: they are made, restored, forgotten and lost. */
import { command } from '../command.ts';
import { afterKill } from '../documented-errors.ts';
import { eventually, expectThat } from '../fault.ts';
import {
  addBackups,
  addSnapshot,
  addVolume,
  assume,
  type Backup,
  backupNamed,
  existing,
  hasVolume,
  isBlock,
  KEPT,
  type Model,
  optionsIn,
  refuseIf,
  removeSnapshot,
  type Volume,
  volumeNamed,
  volumesNamed,
  without,
} from '../model.ts';

const TYPES = ['', '', '--type=file', '--type=block --size=32M'];

/** The backups of its instant, if none of them is gone. */
function wholeGroupOf({ backups }: Model, { group = [] }: Backup): Backup[] {
  const members = backups.filter(({ id }) => group.includes(id));
  return members.length === group.length ? members : [];
}

/** If a volume has had several names, the model does not know under which one its backups count. */
function assumeSteadyNames({ backups, volumes }: Model): void {
  const known = [...volumes, ...backups.map(({ volume }) => volume)];
  const names = new Map(known.map(({ id, name }) => [id, name]));
  assume(known.every(({ id, name }) => names.get(id) === name));
}

/** The backups of a name, oldest first, unless several volumes have had it: `latest` may then be refused. */
function backupsOfOne(model: Model, name: string): Backup[] {
  assumeSteadyNames(model);
  const own = model.backups.filter(({ volume }) => volume.name === name);
  assume(new Set(own.map(({ volume, cluster }) => `${volume.id} ${cluster}`)).size === 1);
  return own;
}

export function restoreAs(model: Model, name: string, { id, volume }: Backup, asked = ''): void {
  const given = optionsIn(asked);
  const inGroup = name === volume.name ? volume.options : without(volume.options, 'group');
  const ofType = given.type === 'block' ? without(inGroup, 'access', 'inodes') : inGroup;
  // The manual does not say whether a copy of another type stays with one host at a time.
  assume(!isBlock(volume) || given.type !== 'file');
  addVolume(model, { name, files: volume.files, options: { ...ofType, ...given }, origin: id });
}

function restoreOver(model: Model, volume: Volume, backup: Backup, options: string): void {
  refuseIf(volume.isAttached && options !== '--force', 'CONFLICT');
  addSnapshot(model, volume, KEPT);
  // Of an empty volume there may be nothing to keep.
  if (Object.keys(volume.files).length === 0) removeSnapshot(volume, KEPT);
  volume.files = backup.volume.files;
  volume.origin = backup.id;
}

function forget(model: Model, isGone: (backup: Backup) => boolean): void {
  model.backups = model.backups.filter((backup) => !isGone(backup));
}

/** A rebuild needs these too. */
export const BACKUP_BASICS = [
  command('backup repo add nightly --repo $directory', {
    weight: 10,
    apply(model) {
      assume(!model.hasRepository);
      model.hasRepository = true;
    },
  }),

  command('backup create {volumes} --repo nightly', {
    weight: 6,
    choose: (choose) => ({
      volumes: choose.one(choose.volumes(), choose.volumes(), '--group=shop'),
    }),
    apply(model, { volumes }) {
      assume(model.hasRepository);
      addBackups(model, volumesNamed(model, volumes));
    },
  }),
];

export const BACKUP_COMMANDS = [
  ...BACKUP_BASICS,

  command('backup restore {backup} --repo nightly --to {name} {options}', {
    choose: (choose) => ({
      ...choose.backup(),
      name: choose.freeName(),
      options: choose.one(...TYPES),
    }),
    apply(model, { backup, name, options }) {
      restoreAs(model, name, backupNamed(model, backup), options);
    },
  }),

  command('volume create {name} --from-backup nightly:{volume}', {
    choose: (choose) => ({ ...choose.backup(), name: choose.freeName() }),
    apply(model, { name, volume }) {
      restoreAs(model, name, existing(backupsOfOne(model, volume).at(-1)));
    },
  }),

  command('backup restore {backup} --repo nightly --to {name} --overwrite --delete {options}', {
    weight: 2,
    choose(choose) {
      const { backup, volume } = choose.backup();
      const name = choose.one(volume, choose.volume().name);
      return { backup, name, options: choose.some('--force') };
    },
    apply(model, { backup, name, options }) {
      restoreOver(model, volumeNamed(model, name), backupNamed(model, backup), options);
    },
  }),

  command('backup restore latest --repo nightly --volume {first},{second} --overwrite --delete', {
    weight: 6,
    choose: (choose) => ({ first: choose.backup().volume, second: choose.backup().volume }),
    apply(model, { first, second }) {
      assume(first < second);
      const others = backupsOfOne(model, second);
      const pairs = backupsOfOne(model, first).flatMap((one) =>
        others.filter(({ id }) => one.group?.includes(id)).map((other) => [one, other]),
      );
      refuseIf(pairs.length === 0, 'NOT_FOUND');
      for (const backup of pairs.at(-1) ?? []) {
        const { name } = backup.volume;
        if (!hasVolume(model, name)) restoreAs(model, name, backup);
        else restoreOver(model, volumeNamed(model, name), backup, '');
      }
    },
  }),

  command('backup forget --keep-last {count} --repo nightly {options}', {
    weight: 3,
    choose: (choose) => ({ count: choose.one('1', '1', '2'), options: choose.some('--prune') }),
    apply(model, { count }) {
      assume(model.backups.length > 2);
      assumeSteadyNames(model);
      const newest = (backups: readonly Backup[]): Backup[] =>
        [...Map.groupBy(backups, ({ cluster, volume }) => `${cluster} ${volume.name}`)].flatMap(
          ([, own]) => own.slice(-Number(count)),
        );
      // A later backup of a single volume must not cost the last ones of its group.
      const grouped = model.backups.filter((one) => wholeGroupOf(model, one).length > 0);
      const kept = [...newest(model.backups), ...newest(grouped)];
      const ids = kept.flatMap(({ id, group = [id] }) => group);
      forget(model, ({ id }) => !ids.includes(id));
    },
  }),

  command('backup forget {backup} --repo nightly {options}', {
    choose: (choose) => ({ ...choose.backup(), options: choose.some('--split-groups', '--prune') }),
    apply(model, { backup: label, options }) {
      const backup = backupNamed(model, label);
      const splits = wholeGroupOf(model, backup).length > 0;
      refuseIf(splits && !options.includes('--split-groups'), 'CONFLICT');
      forget(model, (one) => one === backup);
    },
  }),

  command('backup prune --repo nightly --max-unused 0', {
    weight: 0.7,
    apply: (model) => assume(model.backups.length > 0),
  }),

  command('the store loses {backup}', {
    weight: 0.5,
    choose: (choose) => choose.backup(),
    apply(model, { backup: label }) {
      const backup = backupNamed(model, label);
      forget(model, (one) => one === backup);
    },
    run: ({ world, before }, { backup }) => world.repository.lose(backupNamed(before, backup)),
  }),

  command('kill a restore of {backup} over {name}, and do as the status says: {remedy}', {
    weight: 6,
    choose: (choose) => ({
      ...choose.backup(),
      name: choose.volume().name,
      remedy: choose.one('rollback', 'again'),
    }),
    apply(model, { backup: label, name, remedy }) {
      const [backup, volume] = [backupNamed(model, label), volumeNamed(model, name)];
      // So much of it cannot be compressed that the restore takes seconds.
      const isSlow = Object.entries(backup.volume.files).some(([path, changes]) => {
        const { length = 0, seed = 0 } = changes.at(-1)?.data ?? {};
        const isThere = volume.files[path]?.some(({ data }) => data?.seed === seed);
        return length > 500_000 && seed % 3 > 0 && !isThere;
      });
      assume(isSlow && !volume.isAttached && !model.mirrored.includes(name));
      removeSnapshot(volume, KEPT);
      if (remedy === 'again') restoreOver(model, volume, backup, '');
    },
    async run({ world }, { backup, name, remedy }) {
      const { home } = world;
      const restore = `backup restore ${backup} --repo nightly --to ${name} --overwrite --delete`;
      let ending: string | undefined;
      const killed = world.holdfast(`${restore} --limit-download 100K`).then(
        () => (ending = 'it succeeded'),
        (error: unknown) => (ending = String(error)),
      );
      await eventually(`a mark on '${name}'`, async () => {
        expectThat(ending === undefined, `the restore ended before it could be killed: ${ending}`);
        return (await home.volume(name)).mark;
      });
      expectThat(home.killCommand(), 'the restore ended before it could be killed');
      await killed;
      const advice = await home.untilReason('volume.incomplete');
      await world.expectRefusal(`volume attach ${name}`, 'CONFLICT');
      await afterKill(() =>
        remedy === 'again' ? world.holdfast(restore) : home.follow(advice, 'snapshot rollback'),
      );
      await home.untilNoReason('volume.incomplete');
    },
  }),
];
