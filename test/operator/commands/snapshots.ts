/** Snapshots of volumes and of groups, rollbacks and clones. */
import type { Chooser } from '../chooser.ts';
import { command } from '../command.ts';
import {
  addSnapshot,
  addVolume,
  assume,
  existing,
  isBlock,
  KEPT,
  type Model,
  optionsIn,
  refuseIf,
  removeSnapshot,
  SCHEDULES,
  snapshotNamed,
  volumeNamed,
  volumesNamed,
  without,
} from '../model.ts';

const NAMES = ['s1', 's2', 's3'];

function take(model: Model, { volumes, snapshot }: Record<'volumes' | 'snapshot', string>): void {
  const members = volumesNamed(model, volumes);
  refuseIf(snapshot.startsWith('before-'), 'EINVAL');
  refuseIf(
    members.some((volume) => snapshotNamed(volume, snapshot)),
    'EEXIST',
  );
  for (const volume of members) addSnapshot(model, volume, snapshot);
}

/** A snapshot's name, and one or two volumes that have such a snapshot. */
function someSnapshots(choose: Chooser): Record<'volumes' | 'snapshot', string> {
  const { snapshot } = choose.snapshot();
  return { volumes: choose.volumes((one) => Boolean(snapshotNamed(one, snapshot))), snapshot };
}

export const SNAPSHOT_COMMANDS = [
  command('snapshot create {volumes}@{snapshot}', {
    weight: 4,
    choose: (choose) => ({
      volumes: choose.volumes(),
      snapshot: choose.one(...NAMES, ...NAMES, 'before-restore-mine'),
    }),
    apply: take,
  }),

  command('snapshot create {volumes} @{snapshot}', {
    choose: (choose) => ({ volumes: '--group=shop', snapshot: choose.one(...NAMES) }),
    apply: take,
  }),

  command('snapshot rm {volume}@{snapshot}', {
    weight: 1.5,
    choose: (choose) => choose.snapshot(),
    apply(model, { volume: name, snapshot }) {
      const volume = volumeNamed(model, name);
      const found = snapshotNamed(volume, snapshot);
      assume(found || snapshot !== KEPT);
      refuseIf(!found, 'NOT_FOUND');
      removeSnapshot(volume, snapshot);
    },
  }),

  command('snapshot rollback {volumes}@{snapshot} {options}', {
    weight: 4,
    choose: (choose) => ({ ...someSnapshots(choose), options: choose.some('--force') }),
    apply(model, { volumes, snapshot, options }) {
      const members = volumesNamed(model, volumes).map((volume) => ({
        volume,
        ...existing(snapshotNamed(volume, snapshot)),
      }));
      const isOneInstant = new Set(members.map(({ step }) => step)).size === 1;
      assume(isOneInstant || snapshot !== KEPT);
      refuseIf(!isOneInstant, 'CONFLICT');
      for (const { volume, files } of members) {
        refuseIf(volume.isAttached && (isBlock(volume) || options !== '--force'), 'CONFLICT');
        addSnapshot(model, volume, KEPT);
        volume.files = files;
      }
    },
  }),

  command('volume create {clone} --from {volume}@{snapshot} {options}', {
    weight: 2.5,
    choose(choose, model) {
      const { volume, snapshot } = choose.snapshot();
      const { size = 'none' } = snapshotNamed(volumeNamed(model, volume), snapshot) ?? {};
      const options = choose.one('', `--size=${size}`, `--size=${size} --shard=1`, '--shard=2');
      return { clone: choose.freeName(), volume, snapshot, options };
    },
    apply(model, { clone, volume: name, snapshot, options: text }) {
      const volume = volumeNamed(model, name);
      const { files, size = 'none' } = existing(snapshotNamed(volume, snapshot));
      const { shard: _, ...asked }: Record<string, string> = optionsIn(text);
      assume(asked['size'] === undefined || asked['size'] === size);
      const options = { ...without(volume.options, 'group', ...SCHEDULES), ...asked };
      addVolume(model, { name: clone, options, files, isShared: true });
      volume.isShared = true;
    },
  }),
];
