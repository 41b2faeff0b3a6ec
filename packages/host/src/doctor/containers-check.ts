/** Checks that no container is left with the dead mount of an earlier `holdfast run`. */
import { mountsOfContainers } from '@holdfast/attachment/container-mounts';
import { type Finding, finding } from './finding.ts';
import { probeMount } from './mount-check.ts';

/** Only when there are some. Each file system is asked once, however many containers have it. */
export async function checkContainers(): Promise<Finding[]> {
  const stranded = new Set<string>();
  for (const mounts of Map.groupBy(mountsOfContainers(), ({ device }) => device).values()) {
    const answer = await probeMount(mounts[0]!.path);
    if (typeof answer === 'string' || !/not connected/i.test(answer.error)) continue;
    for (const { id } of mounts) stranded.add(id.slice(0, 12));
  }
  if (stranded.size === 0) return [];
  const wrong = `some lost their volumes when Holdfast was stopped; run 'docker restart ${[...stranded].join(' ')}'`;
  return [finding('containers', false, '', wrong)];
}
