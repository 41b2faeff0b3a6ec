/** A volume's life: it is made, changed, attached, removed and brought back. */
import { command } from '../command.ts';
import { bytesIn } from '../content.ts';
import {
  addVolume,
  assume,
  existing,
  hasVolume,
  isBlock,
  optionsIn,
  optionsOf,
  refuseIf,
  setOptions,
  volumeNamed,
} from '../model.ts';

const TYPES = ['', '', '--size=500K', '--type=block --size=32M', '--type=block --size=32M'];
const SIZES = { file: ['500K', '500K', '100M'], block: ['32M', '48M', '160M'] };
/** The limits on speed are too high to be felt. */
const SETTINGS = [
  'group=shop',
  'group=shop',
  'group=none',
  'inodes=1',
  'inodes=none',
  'access=single',
  'access=many',
  'consistency=close-to-open',
  'iops=9000',
  'iops=none',
  'bandwidth=200M',
  'trash=none',
  'trash=30d',
  "snapshot-schedule='* * * * *'",
  'snapshot-schedule=none',
];

export const VOLUME_COMMANDS = [
  command('volume create {volume} {options}', {
    weight: 8,
    choose(choose, { volumes }) {
      assume(volumes.length < 3);
      const extras = choose.one('', '--group=shop', '--group=shop --replicas=2', '--iops=5000');
      return { volume: choose.freeName(), options: `${choose.one(...TYPES)} ${extras}`.trim() };
    },
    apply(model, { volume: name, options }) {
      addVolume(model, { name, options: optionsIn(options), files: {} });
    },
  }),

  command('volume set {volume} size={size}', {
    weight: 5,
    choose(choose) {
      const volume = choose.volume();
      return {
        volume: volume.name,
        size: choose.one(...SIZES[isBlock(volume) ? 'block' : 'file']),
      };
    },
    apply(model, { volume: name, size }) {
      const volume = volumeNamed(model, name);
      assume(!isBlock(volume) || bytesIn(size) >= bytesIn('32M'));
      refuseIf(isBlock(volume) && bytesIn(size) < bytesIn(volume.options.size), 'BAD_REQUEST');
      assume(size !== optionsOf(model, volume).size);
      setOptions(volume, { size });
    },
  }),

  command('volume set {volume} {options}', {
    weight: 3,
    choose: (choose) => ({ volume: choose.volume().name, options: choose.one(...SETTINGS) }),
    apply(model, { volume: name, options }) {
      const [volume, asked] = [volumeNamed(model, name), optionsIn(options)];
      refuseIf(isBlock(volume) && (asked.access === 'many' || asked.inodes === '1'), 'BAD_REQUEST');
      setOptions(volume, asked);
    },
  }),

  command('volume rename {volume} {name}', {
    weight: 1.5,
    choose: (choose) => ({
      volume: choose.volume().name,
      name: choose.one(choose.freeName(), choose.freeName(), choose.volume().name),
    }),
    apply(model, { volume: old, name }) {
      const volume = volumeNamed(model, old);
      const isInUse = volume.isAttached || model.mirrored.includes(old);
      // The manual does not say which of two refusals comes first.
      assume(old !== name && !(isInUse && hasVolume(model, name)));
      refuseIf(isInUse, 'CONFLICT');
      refuseIf(hasVolume(model, name), 'EEXIST');
      volume.name = name;
    },
  }),

  command('volume attach {volume}', {
    weight: 0.5,
    choose: (choose) => ({ volume: choose.volume(({ isAttached }) => !isAttached).name }),
    apply(model, { volume }) {
      volumeNamed(model, volume).isAttached = true;
    },
  }),

  command('volume detach {volume}', {
    weight: 4,
    choose: (choose) => ({ volume: choose.volume(({ isAttached }) => isAttached).name }),
    apply(model, { volume }) {
      volumeNamed(model, volume).isAttached = false;
    },
  }),
];

export const TRASH_COMMANDS = [
  command('volume rm {volume} {options}', {
    weight: 2.5,
    choose: (choose) => ({
      volume: choose.volume().name,
      options: choose.one('', '--force', '--force'),
    }),
    apply(model, { volume: name, options }) {
      assume(!model.mirrored.includes(name));
      const volume = volumeNamed(model, name);
      refuseIf(volume.isAttached, 'CONFLICT');
      // One without files may still have directories, or Holdfast's own snapshots.
      assume(options === '--force' || Object.keys(volume.files).length > 0);
      refuseIf(options !== '--force', 'ENOTEMPTY');
      model.volumes = model.volumes.filter((other) => other !== volume);
      if (volume.options.trash !== 'none') model.trash.push(volume);
    },
  }),

  command('trash restore {volume} --as {name}', {
    weight: 3,
    choose(choose, { trash }) {
      const volume = choose.one(...trash).name;
      return { volume, name: choose.one(volume, choose.freeName()) };
    },
    apply(model, { volume: old, name }) {
      const volume = existing(model.trash.findLast((one) => one.name === old));
      refuseIf(hasVolume(model, name), 'EEXIST');
      model.trash = model.trash.filter((other) => other !== volume);
      model.volumes.push({ ...volume, name });
    },
  }),

  command('trash empty', {
    weight: 2,
    apply(model) {
      assume(model.trash.length > 0);
      model.trash = [];
    },
  }),
];
