/** Object Lock. The operator's repository is a directory, so a copy of it goes into a bucket, and an intruder destroys that. */
import { openRepository, setObjectLock } from '@holdfast/backup';
import { instant, LockedBucket, lacksLockedBucket } from '../../object-stores/locked-bucket.ts';
import { command } from '../command.ts';
import { assume, backupNamed, refuseIf } from '../model.ts';
import { PASSWORD } from '../repository.ts';
import { restoreAs } from './backups.ts';

const WEEK_MS = 7 * 86_400_000;

export const OBJECT_LOCK_COMMANDS = [
  command('backup repo add locked --repo $directory --lock-days 30', {
    weight: 0.3,
    apply: () => refuseIf(true, 'ENOTSUP'),
  }),

  command('lose a locked copy to an intruder, and restore {backup} to {name} {way}', {
    choose: (choose) => ({
      ...choose.backup(),
      name: choose.freeName(),
      way: choose.one('as-of', 'after-revert'),
    }),
    apply(model, { backup, name }) {
      assume(lacksLockedBucket() === undefined);
      restoreAs(model, name, backupNamed(model, backup));
    },
    async run({ world }, { backup, name, way }) {
      const bucket = await LockedBucket.start();
      try {
        await bucket.administer('mirror', world.repository.directory, 'here/backups/copy');
        const copy = await openRepository({ store: bucket.store('copy'), password: PASSWORD });
        await setObjectLock(copy, WEEK_MS);
        const [repo, asOf] = [
          `--repo ${bucket.place('copy')}`,
          `--as-of ${new Date(await instant()).toISOString()}`,
        ];
        await bucket.ravage('copy');
        if (way !== 'as-of') await world.holdfast(`backup repo revert ${repo} ${asOf} --yes`);
        await world.holdfast(
          `backup restore ${backup} ${repo} --to ${name} ${way === 'as-of' ? asOf : ''}`,
        );
      } finally {
        await bucket.close();
      }
    },
  }),
];
