/** Follows the guide to recovery, for which hosts have to die and come back. */
import type { Lab } from '../lab/lab.ts';
import { follow, type Tell } from './follow.ts';
import { pathOf, type Way } from './ways.ts';

/** On three hosts that are a cluster. Only the container way has commands for the hosts that return. */
export async function followRecover(lab: Lab, way: Way, tell: Tell): Promise<void> {
  const page = pathOf('recover');
  const lost = [lab.host(2), lab.host(3)];
  // The guide to Swarm has another volume.
  const greet = 'holdfast volume create photos && echo hello >/mnt/cluster/photos/greeting';
  if (way === 'stack') await lab.host(2).exec(['sh', '-c', `${greet} && sync /mnt/cluster`]);
  await lab.host(1).exec(['cat', '/mnt/cluster/photos/greeting']);
  await Promise.all(lost.map((host) => host.powercut()));
  await follow(lab, page, tell, ['Add hosts']);
  if (way !== 'container') return;
  await Promise.all(lost.map((host) => host.start()));
  await follow(lab, page, tell, ['See what is left', 'Recover']);
}
