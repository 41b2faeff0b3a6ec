/** `pnpm guides [PAGE...]`: follows guides on fresh hosts; those that go on from another one, after it. */
import { checkDashboard } from '../dashboard/installed.ts';
import type { Lab } from '../lab/lab.ts';
import { damagePhotos } from './damage.ts';
import { follow, type Tell } from './follow.ts';
import { databaseImage, nextRelease } from './prepare.ts';
import { followRecover } from './recover.ts';
import { sambaImage } from './samba.ts';
import { onFreshHosts, pathOf, WAYS, type Way } from './ways.ts';

/** The pages that are followed on the same hosts after the guide of a way. */
const SEQUELS: Readonly<Record<Way, readonly string[]>> = {
  container: [
    'dashboard',
    'upgrade',
    'check',
    'export-offline',
    'recover',
    'replace-host',
    'leaving',
  ],
  stack: ['dashboard', 'upgrade', 'recover'],
  plugin: ['dashboard', 'recover'],
  systemd: ['dashboard', 'upgrade', 'compose', 'database', 'samba', 'recover'],
};

/** The section of the guide to upgrading for each way. */
const UPGRADES: Readonly<Partial<Record<Way, string>>> = {
  container: 'As a container',
  stack: 'In a Swarm',
  systemd: 'With systemd',
};

const asked = process.argv.slice(2);
const known = [...Object.values(WAYS), ...Object.values(SEQUELS).flat()];
const unknown = asked.find((page) => !known.includes(page));
if (unknown !== undefined) throw new Error(`no guide '${unknown}': ${known.join(', ')}`);
const isWanted = (page: string): boolean => asked.length === 0 || asked.includes(page);

async function followPage(lab: Lab, way: Way, page: string): Promise<void> {
  if (page === 'replace-host') await lab.host(3).powercut();
  if (page === 'check') await damagePhotos(lab);
  if (page === 'database') await databaseImage(lab);
  if (page === 'samba') await sambaImage(lab);
  if (page === 'upgrade') await nextRelease(lab, way === 'systemd' ? 'archive' : 'image');
  const others =
    page === 'upgrade' ? Object.values(UPGRADES).filter((one) => one !== UPGRADES[way]) : [];
  const began = performance.now();
  const seconds = (): string => `${((performance.now() - began) / 1000).toFixed(0)} s`;
  const tell: Tell = ({ at, text }) => console.log(`${seconds().padStart(7)}  ${at}  ${text}`);
  if (page === 'dashboard')
    for (const host of lab.hosts.slice(0, 3)) await checkDashboard(host, lab.host(1));
  else if (page === 'recover') await followRecover(lab, way, tell);
  else await follow(lab, pathOf(page), tell, others);
  console.log(`${page}: followed in ${seconds()}\n`);
}

for (const way of Object.keys(WAYS) as Way[]) {
  const pages = [WAYS[way], ...SEQUELS[way].filter(isWanted)];
  if (!pages.some(isWanted)) continue;
  // Guides need three hosts, and one to take another's place.
  await onFreshHosts(way, pages.includes('replace-host') ? 4 : 3, async (lab) => {
    for (const page of pages) await followPage(lab, way, page);
  });
}
