/** The ways to install Holdfast, each done by its guide. */
import { join } from 'node:path';
import { Lab } from '../lab/lab.ts';
import { follow } from './follow.ts';
import { buildImage, makePackage } from './prepare.ts';

/** The guide of each way. */
export const WAYS = {
  container: 'first-cluster',
  stack: 'swarm',
  plugin: 'plugin',
  systemd: 'systemd',
} as const;

/** A way to install. */
export type Way = keyof typeof WAYS;

const TUTORIALS: readonly string[] = [WAYS.container, WAYS.stack, 'first-stack'];

/** The absolute path of a guide, by its name without `.md`. */
export function pathOf(page: string): string {
  const folder = TUTORIALS.includes(page) ? 'tutorials' : 'how-to';
  return join(import.meta.dirname, '../../docs', folder, `${page}.md`);
}

/** Does some work on fresh hosts that have what the guide of a way begins with, and takes them down. `tree` is built instead of this one. */
export async function onFreshHosts(
  way: Way,
  hosts: number,
  work: (lab: Lab) => Promise<void>,
  tree?: string,
): Promise<void> {
  const lab = await Lab.up({ hosts, hasSystemd: way === 'systemd' });
  try {
    await (way === 'systemd' ? makePackage(lab, tree) : buildImage(lab, tree));
    if (way === 'stack' || way === 'plugin') await lab.share('holdfast', lab.host(1));
    await work(lab);
  } catch (error) {
    await showLogs(lab);
    throw error;
  } finally {
    await lab.down();
  }
}

/** Follows the guide of a way: afterwards three hosts are a cluster. */
export function install(lab: Lab, way: Way): Promise<void> {
  return follow(lab, pathOf(WAYS[way]));
}

/** The logs go with the lab, so their ends are shown when something has failed. */
async function showLogs(lab: Lab): Promise<void> {
  for (const host of lab.hosts.filter(({ isUp }) => isUp)) {
    await host.thaw();
    const script =
      'exec 2>&1; tail -n 60 "$0"/*.log; timeout 5 docker logs --tail 60 holdfast; timeout 5 docker ps -a';
    const { stdout } = await host.exec(['sh', '-c', script, join(lab.root, host.name)], {
      check: false,
    });
    console.error(`logs of ${host.name}:\n${stdout}`);
  }
}
