/** Scheduled backups. The worker runs only in the steps that wait for it, so the model knows what each of its backups holds. */
import { command, type Turn } from '../command.ts';
import { eventually } from '../fault.ts';
import {
  addBackups,
  assume,
  type Model,
  optionsOf,
  setOptions,
  type Volume,
  volumeNamed,
} from '../model.ts';

/** The volumes that have a schedule of backups. */
export function scheduled(model: Model): Volume[] {
  return model.volumes.filter((volume) => optionsOf(model, volume)['backup-schedule'] !== 'none');
}

function isBackedUp({ backups, fires }: Model, { id }: Volume): boolean {
  return backups.some(({ volume, cluster }) => volume.id === id && cluster === fires);
}

/** What {@link runSchedules} does to the model. */
export function applySchedules(model: Model): void {
  const groups = Map.groupBy(scheduled(model), (volume) =>
    optionsOf(model, volume).group === 'none' ? volume : volume.options.group,
  );
  for (const members of groups.values()) addBackups(model, members);
  // A worker without a job saves the settings again, too, but nothing tells when.
  assume(groups.size > 0 || model.saved === undefined);
  const { step, volumes, defaults } = model;
  if (groups.size > 0) model.saved = structuredClone({ step, volumes, defaults });
}

/** Has each volume with a schedule backed up now. */
export async function runSchedules({ world, after }: Turn): Promise<void> {
  const names = scheduled(after).map(({ name }) => name);
  if (names.length === 0) return;
  const since = new Date().toISOString();
  for (const name of names) await world.holdfast(`backup schedule run ${name}`);
  await world.home.withWorker(() =>
    eventually('the scheduled backups', async () => {
      const runs = (await world.home.volumes()).flatMap(({ backupRuns = [] }) => backupRuns);
      return runs.every(({ due = '', claim }) => due >= since && claim === undefined);
    }),
  );
}

export const SCHEDULE_COMMANDS = [
  command('backup schedule set {volume} @yearly --repo nightly', {
    weight: 3,
    choose: (choose) => ({ volume: choose.one(choose.volume().name, "'*'") }),
    apply(model, { volume }) {
      assume(model.hasRepository && scheduled(model).length < model.volumes.length);
      const schedule = { 'backup-schedule': '@yearly' };
      if (volume === "'*'") model.defaults = { ...model.defaults, ...schedule };
      else setOptions(volumeNamed(model, volume), schedule);
    },
  }),

  command('backup schedule rm {volume}', {
    weight: 0.5,
    choose: (choose, model) => ({ volume: choose.one(...scheduled(model)).name }),
    apply(model, { volume: name }) {
      const volume = volumeNamed(model, name);
      assume(scheduled(model).includes(volume));
      setOptions(volume, { 'backup-schedule': 'none' });
    },
  }),

  command("snapshot schedule set '*' '* * * * *'", {
    weight: 0.3,
    apply(model) {
      model.defaults = { ...model.defaults, 'snapshot-schedule': '* * * * *' };
    },
  }),

  command('let the schedules run', {
    weight: 3,
    isRepeatable: true,
    apply(model) {
      assume(scheduled(model).length > 0);
      applySchedules(model);
    },
    run: runSchedules,
  }),

  command('do as the status says about volumes without a backup', {
    apply(model) {
      const isExposed = (volume: Volume): boolean =>
        !(volume.options['backup-schedule'] ?? model.defaults['backup-schedule']) &&
        !isBackedUp(model, volume);
      assume(model.hasRepository && model.volumes.some(isExposed));
      model.defaults = { ...model.defaults, 'backup-schedule': '@daily' };
      applySchedules(model);
    },
    async run(turn) {
      const { home } = turn.world;
      // That makes the cluster notice backups that the store has lost.
      await home.get('/v1/what-if/fire');
      await home.follow(await home.untilReason('backup.missing'), 'backup schedule set');
      await runSchedules(turn);
      await home.untilNoReason('backup.missing');
    },
  }),

  command('let the backup of {volume} be overdue, and do as the status says', {
    weight: 0.2,
    choose: (choose) => ({ volume: choose.volume().name }),
    apply(model, { volume: name }) {
      assume(model.hasRepository);
      const volume = volumeNamed(model, name);
      setOptions(volume, { 'backup-period': '1m' });
      addBackups(model, [volume]);
      setOptions(volume, { 'backup-period': 'none' });
    },
    async run({ world: { home } }, { volume }) {
      await home.holdfast(`backup period ${volume} 1m`);
      const advice = await home.untilReason('backup.overdue', volume);
      await home.follow(advice, 'backup create');
      await home.untilNoReason('backup.overdue', volume);
      await home.follow(advice, 'backup period');
    },
  }),
];
