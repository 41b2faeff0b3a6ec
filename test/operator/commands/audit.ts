/** The last step of each seed. It reads what costs too much to read after every command. */
import { command } from '../command.ts';
import { expectBackups, expectFiles, expectSnapshot } from '../compare.ts';

export const AUDIT = command('read every volume, snapshot and backup, and run fsck', {
  apply(model) {
    model.down = undefined;
  },
  async run({ world, before }) {
    const { home } = world;
    if (before.down !== undefined) await home.restartPeer(before.down);
    // The mount must not answer from what it remembers.
    await home.restart('mount');
    for (const volume of before.volumes) {
      await expectFiles(home, volume);
      for (const snapshot of volume.snapshots) await expectSnapshot(world, volume, snapshot);
    }
    await expectBackups(world, before.backups);
    if (before.hasRepository) await home.holdfast('backup verify --read-data --repo nightly');
    await home.untilWhole();
    await home.holdfast('fsck --read-data');
  },
});
