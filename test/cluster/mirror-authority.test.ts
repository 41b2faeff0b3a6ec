// @module-tag long
/** Each side of a mirror is a client of the other, and has to follow a replacement of its authority. */
import { readFile, writeFile } from 'node:fs/promises';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { until } from '../demo/local-cluster.ts';
import { Site } from './sites.ts';

let primary: Site;
let standby: Site;

beforeAll(async () => {
  [primary, standby] = await Promise.all([Site.start(), Site.start()]);
  await primary.holdfast('volume', 'create', 'v');
  await primary.pair(standby, 'm', 'v', '--interval', '5s');
  await primary.untilSynced('m');
});
afterAll(() => Promise.all([primary?.cluster.close(), standby?.cluster.close()]));

async function expectCopied(name: string): Promise<void> {
  await writeFile(primary.path('v', name), name, { flush: true });
  await primary.untilSynced('m');
  expect(await readFile(standby.path('v', name), 'utf8')).toBe(name);
}

it('a mirror goes on when both clusters replace their authority, also after its workers restart', async () => {
  for (const site of [primary, standby]) {
    const replace = (...more: string[]) => site.holdfast('cluster', 'replace-authority', ...more);
    await until('the other site is connected', async () =>
      /key: h1, .*\(client\)/.test(await replace()),
    );
    expect(await replace('--yes')).not.toContain('left out');
  }
  await expectCopied('after');
  for (const site of [primary, standby]) {
    await site.peer.killBackupWorker();
    site.peer.startBackupWorker();
  }
  await expectCopied('restarted');
});

it('a mirror that was left out is paired anew, and keeps its copies', async () => {
  await standby.peer.killBackupWorker();
  expect(await primary.holdfast('cluster', 'replace-authority', '--yes', '--wait=1s')).toContain(
    'left out',
  );
  await primary.pair(standby, 'm', 'v', '--replace');
  standby.peer.startBackupWorker();
  await expectCopied('paired');
  expect(await readFile(standby.path('v', 'after'), 'utf8')).toBe('after');
});
