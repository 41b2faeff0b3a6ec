import type { Command } from 'commander';
import { addRecover } from './cluster-recover.ts';
import { addClusterUpgrade } from './cluster-upgrade.ts';

/** `holdfast cluster`: what concerns all hosts at once. */
export function addCluster(program: Command): void {
  const cluster = program.command('cluster').description('look after the cluster as a whole');
  addRecover(cluster);
  addClusterUpgrade(cluster);
}
