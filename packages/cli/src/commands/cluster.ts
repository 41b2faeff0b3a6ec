import type { Command } from 'commander';
import { contextOf } from '../context.ts';
import { asOfOption, withPlace } from '../place-options.ts';
import { addReplaceAuthority } from './cluster-authority.ts';
import { addRecover } from './cluster-recover.ts';
import type { ClusterRestoreOptions } from './cluster-restore.ts';
import { addClusterUpgrade } from './cluster-upgrade.ts';

/** `holdfast cluster`: what concerns all hosts at once. */
export function addCluster(program: Command): void {
  const cluster = program
    .command('cluster')
    .description('recover, restore and upgrade the cluster as a whole');
  addRecover(cluster);
  addReplaceAuthority(cluster);
  addRestore(cluster);
  addClusterUpgrade(cluster);
}

function addRestore(cluster: Command): void {
  withPlace(cluster.command('restore'))
    .description(
      'bring a lost cluster back from its backups, into this one: volumes, schedules, repositories, bucket and webhook; says what it will do, and changes nothing without --yes',
    )
    .option(
      '--credentials-file <file>',
      'file with lines such as AWS_SECRET_ACCESS_KEY=…, which the cluster keeps; without it, it keeps those of the lost cluster',
    )
    .option('--cluster <id>', 'the lost cluster, if several have used the repository')
    .option(
      '--newest',
      "take each volume's newest backup, even if the volumes of a group then come from different instants",
    )
    .addOption(
      asOfOption(
        'after an attack on repositories under Object Lock: first revert them to this time, such as 2026-01-31T12:00; in UTC unless it says otherwise',
      ),
    )
    .option('--yes', 'restore the cluster')
    .addHelpText(
      'after',
      '\nRun it on a peer of the new cluster, before you deploy your stacks. If it is interrupted, run it again.\nSee docs/how-to/rebuild.md.',
    )
    .action(async (options: ClusterRestoreOptions, command: Command) => {
      // The code of backups takes longer to load than the other commands run.
      const { restoreCluster } = await import('./cluster-restore.ts');
      await restoreCluster(contextOf(command), options);
    });
}
