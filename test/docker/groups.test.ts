// @module-tag long
/** The volumes of a real Compose project and Swarm stack as groups, by docs/how-to/groups.md. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { VolumeRecord } from '@holdfast/protocol';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { scriptsOf } from '../guides/page.ts';
import { Lab } from '../lab/lab.ts';
import { BUSYBOX, OneHost, SLOWLY } from './one-host.ts';

const GUIDE = scriptsOf(join(import.meta.dirname, '../../docs/how-to/groups.md')).flatMap(
  (script) => script.split('\n'),
);

/** `uploads` is external, so only the engine knows that it belongs to the others. */
const SHOP = `version: '3.7'
services:
  app:
    image: ${BUSYBOX}
    command: sh -c 'echo ready | tee /db/mark /uploads/mark; exec sleep 1000000'
    stop_signal: SIGKILL
    network_mode: none
    volumes: [db:/db, uploads:/uploads, scratch:/scratch]
volumes:
  db: { driver: holdfast }
  uploads: { external: true }
  scratch: {}
`;

let lab: Lab;
let one: OneHost;
let file: string;

beforeAll(async () => {
  lab = await Lab.up({ hosts: 1, kind: 'swarm' });
  one = await OneHost.on(lab);
  file = join(lab.root, 'shop.yaml');
  writeFileSync(file, SHOP);
  for (const name of ['uploads', 'other'])
    await one.docker('volume', 'create', '-d', 'holdfast', name);
}, 300_000);
afterAll(() => lab?.down());

function commandWith(words: string): string {
  const line = GUIDE.find((one) => one.includes(words));
  if (line === undefined) throw new Error(`the page has no command with '${words}'`);
  return line;
}

const marks = () => one.shell('cat /mnt/cluster/shop_db/mark /mnt/cluster/uploads/mark || true');

it('takes a snapshot of what a Compose project mounts', { timeout: 300_000 }, async () => {
  const compose = (...words: string[]) =>
    one.host.exec(['docker-compose', '-p', 'shop', '-f', file, ...words], {
      timeoutMs: SLOWLY.timeout,
    });
  await compose('up', '-d');
  await expect.poll(marks, SLOWLY).toBe('ready\nready\n');
  const taken = await one.shell(commandWith('create --project'));
  expect(taken.match(/\w+(?=@before-upgrade)/g)).toEqual(['shop_db', 'uploads']);
  const projectsOf = async (name: string): Promise<unknown> =>
    (JSON.parse(await one.holdfast('--json', 'volume', 'inspect', name)) as VolumeRecord).projects;
  await expect.poll(() => projectsOf('uploads'), SLOWLY).toEqual(['shop']);
  await compose('down');
  await one.shell('rm /mnt/cluster/shop_db/mark /mnt/cluster/uploads/mark');
  // The engine has no container of the project any more.
  await one.shell(commandWith('rollback --project'));
  expect(await marks()).toBe('ready\nready\n');
  await one.shell('rm /mnt/cluster/shop_db/mark /mnt/cluster/uploads/mark');
});

it('backs up what a stack mounts, and restores it when the stack is gone', {
  timeout: 300_000,
}, async () => {
  const password = join(lab.root, 'password');
  writeFileSync(password, 'secret', { mode: 0o600 });
  const repository = `export HOLDFAST_BACKUP_REPO=${join(lab.root, 'repository')} HOLDFAST_BACKUP_PASSWORD_FILE=${password}`;
  const withRepository = (line: string) => one.shell(`${repository}; ${line}`);
  await withRepository('holdfast backup repo init');
  await one.docker('stack', 'deploy', '--resolve-image=never', '-c', file, 'shop');
  await expect.poll(marks, SLOWLY).toBe('ready\nready\n');
  await withRepository(commandWith('create --stack'));
  await one.docker('stack', 'rm', 'shop');
  await expect.poll(() => one.docker('ps', '-aq'), SLOWLY).toBe('');
  for (const name of ['shop_db', 'uploads']) await one.holdfast('volume', 'rm', '--force', name);
  await withRepository(commandWith('latest --stack'));
  expect(await marks()).toBe('ready\nready\n');
});
