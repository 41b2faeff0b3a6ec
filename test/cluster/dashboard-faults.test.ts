// @module-tag long
/** Groups and mirrors in the dashboard when things go wrong. In Chromium, against a cluster of three peers and a standby of one. */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ClusterClient } from '@holdfast/client';
import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { connectToCluster } from '../../packages/volume-jobs/src/this-host.ts';
import {
  newPage,
  seriousFindings,
  signedInPage,
  startChromium,
  visit,
} from '../dashboard/browser.ts';
import {
  closeDialog,
  type DialogFields,
  openDialog,
  printedBy,
  runAsPrinted,
  submitDialog,
} from '../dashboard/dialogs.ts';
import { AttachingHost } from './attaching-host.ts';
import { Site } from './sites.ts';

let east: Site;
let west: Site;
let browser: Browser;
let near: Page;
let far: Page;
let client: ClusterClient;

beforeAll(async () => {
  [east, west, browser] = await Promise.all([Site.start(3), Site.start(), startChromium()]);
  await east.cluster.untilFormed();
  client = await connectToCluster(east.peer.dataDirectory);
  for (const name of ['db', 'uploads', 'cache']) await east.cluster.volume(name);
  [near, far] = await Promise.all([
    signedInPage(browser, east.peer),
    signedInPage(browser, west.peer),
  ]);
});
afterEach(async ({ task }) => {
  if (task.result?.state !== 'fail') return;
  for (const page of [near, far]) {
    console.error(await page.locator('body').ariaSnapshot());
    await page.reload();
  }
});
afterAll(async () => {
  await Promise.all([browser?.close(), client?.close()]);
  await Promise.all([east?.cluster.close(), west?.cluster.close()]);
});

const write = (volume: string, text: string) =>
  writeFile(east.path(volume, 'rows'), text, { flush: true });
const read = (volume: string, site = east) => readFile(site.path(volume, 'rows'), 'utf8');
const run = (line: string, { peer, cluster }: Site) =>
  runAsPrinted(line, { dataDirectory: peer.dataDirectory, directory: cluster.root });

async function byButton(page: Page, opener: string, fields?: DialogFields): Promise<void> {
  await openDialog(page, opener, fields);
  await submitDialog(page);
}

/** For what takes the clusters longer than a page is waited for, on a busy machine. */
const pollMirror = (site: Site) => expect.poll(() => site.mirror('shop'), { interval: 500 });

/** Expects that the dialog says this, and cannot be submitted. */
async function expectObstacle(page: Page, opener: string, text: string | RegExp): Promise<void> {
  const dialog = await openDialog(page, opener);
  await dialog.getByText(text).waitFor();
  expect(await dialog.locator('[type=submit]').isDisabled()).toBe(true);
  await closeDialog(page);
}

/** Submits the open dialog. The dashboard is killed before its answer arrives, and started again once the page has noticed. */
async function submitAndKill(page: Page, { peer }: Site, url: RegExp): Promise<void> {
  await page.route(
    url,
    async (route) => {
      await route.fetch();
      await peer.killDashboard();
      await route.abort();
    },
    { times: 1 },
  );
  await page.getByRole('dialog').locator('[type=submit]').click();
  await page.getByText('It is not known whether this was done').waitFor();
  peer.startDashboard();
}

describe('a mirror', () => {
  let token: string;
  let addresses: string[];

  it('is not joined with a wrong token or address, which signs nobody out', async () => {
    await write('db', 'one');
    const words = ['mirror', 'create', 'shop', 'db', 'uploads', '--interval=1s'];
    ({ token, addresses } = JSON.parse(await east.holdfast('--json', ...words)));
    const [Peers = ''] = addresses;
    const [own] = (await west.peer.status()).nodes;
    const wrongSecret = `${token.slice(0, -1)}${token.endsWith('a') ? 'b' : 'a'}`;
    await visit(far, '/backups');
    for (const [fields, refusal] of [
      [{ Token: '<b>guessed</b>', Peers }, /^The token is malformed/],
      [{ Token: wrongSecret, Peers }, /^The primary does not know the token/],
      [{ Token: token, Peers: '<b>:0' }, /^'<b>:0' is not an address/],
      [{ Token: token, Peers: own?.grpcAddress ?? '' }, /another cluster.*correct the address/],
    ] as const) {
      await expect(byButton(far, 'Join mirror', fields)).rejects.toThrow(refusal);
      await closeDialog(far);
    }
    expect(await west.mirror('shop')).toBeUndefined();
  });

  it('is joined after a refusal by the standby, though the dashboard is killed, and its token is told to nobody', async () => {
    const fields = { Token: token, Peers: addresses.join(', ') };
    await west.peer.killBackupWorker();
    await west.holdfast('volume', 'create', 'db');
    await expect(byButton(far, 'Join mirror', fields)).rejects.toThrow(/a volume 'db' of its own/);
    expect.soft(await seriousFindings(far)).toEqual([]);
    await west.holdfast('volume', 'rm', 'db', '--force');
    await submitAndKill(far, west, /ui\/mirrors$/);
    await far.getByText('This cluster is the standby of shop.').waitFor();
    await far.getByText('Fetching a whole copy').waitFor();
    await expectObstacle(far, 'Drill shop', 'has no whole copy yet');
    west.peer.startBackupWorker();
    await east.untilSynced('shop');
    expect(await read('db', west)).toBe('one');
    const events = await west.holdfast('--json', 'events');
    expect(events).toContain("ana (dashboard) joined mirror 'shop'");
    const logs = await Promise.all(
      [east, west].flatMap(({ cluster, peer }) =>
        ['node', 'dashboard', 'backup-worker'].map((part) =>
          readFile(join(cluster.root, peer.name, `${part}.log`), 'utf8'),
        ),
      ),
    );
    expect([events, far.url(), ...logs].join()).not.toContain(token.split('-').at(-1));
  });

  it('is drilled though the dashboard is killed, and shows the clones after a reload', async () => {
    await far.getByText(/ behind$/).waitFor();
    await openDialog(far, 'Drill shop');
    await submitAndKill(far, west, /drill$/);
    await far.getByText('Ready for the drill: db-drill, uploads-drill.').waitFor();
    await far.reload();
    await far.getByRole('region', { name: 'Mirrors' }).getByText('uploads-drill').waitFor();
    await expectObstacle(far, 'Drill shop', 'There is a volume db-drill already.');
    await expect(byButton(far, 'Drill shop', { Suffix: '<i>' })).rejects.toThrow(
      "'db<i>' is not a volume name",
    );
    await closeDialog(far);
    await run(await printedBy(far, 'Drill shop', { Suffix: '-2' }), west);
    expect(await read('db-2', west)).toBe('one');
  });

  it('is shown to a viewer, who gets no button', async () => {
    await using lobby = await newPage(browser);
    await lobby.goto(await west.peer.dashboardLink('--role=viewer'));
    await visit(lobby, '/backups');
    await lobby.getByText('This cluster is the standby').waitFor();
    expect(await lobby.getByRole('button', { name: /mirror|shop/ }).count()).toBe(0);
  });

  it('is not switched while a volume is in use', async () => {
    const { name: host } = east.peer;
    const use = await client.volumes.attach('db', host);
    await visit(near, '/backups');
    await expectObstacle(near, 'Demote shop', `Volume 'db' is in use on ${host}; stop what`);
    await client.volumes.detach('db', { host, use });
  });

  it('warns of a standby that is down, and takes a demotion back', async () => {
    await west.kill();
    await pollMirror(east).toHaveProperty('problem');
    const dialog = await openDialog(near, 'Demote shop');
    await dialog.getByText(/cannot be reached.*read-only on both clusters/).waitFor();
    await dialog.locator('[type=submit]').click();
    await near.getByText('Waiting until the standby has the rest.').waitFor();
    await expect(write('db', 'two')).rejects.toMatchObject({ code: 'EROFS' });
    await byButton(near, 'Take back the demotion of shop');
    await write('db', 'two');
  });

  it('ends a switch after a kill and a reload, and does not take that one back', async () => {
    await openDialog(near, 'Demote shop');
    await submitAndKill(near, east, /demote$/);
    await near.getByText('The volumes of shop are read-only here.').waitFor();
    await near.reload();
    await near.getByText('Waiting until the standby has the rest.').waitFor();
    expect.soft(await seriousFindings(near)).toEqual([]);
    await openDialog(near, 'Take back the demotion of shop');
    await west.revive();
    await pollMirror(east).toMatchObject({ role: 'standby' });
    await near.getByText('This cluster is the standby').waitFor();
    await expect(submitDialog(near)).rejects.toThrow('has taken over meanwhile');
    await closeDialog(near);
    expect(await read('db', west)).toBe('two');
  });

  it('is switched back, and joined again by the printed command', async () => {
    await east.untilSynced('shop');
    await byButton(far, 'Demote shop');
    await pollMirror(west).toMatchObject({ role: 'standby' });
    await far.getByText('This cluster is the standby').waitFor();
    const dialog = await openDialog(near, 'Pair again: shop');
    await dialog.locator('[type=submit]').click();
    const Token = (await dialog.getByText(/^holdfast mirror join/).textContent()) ?? '';
    await closeDialog(near);
    await run(await printedBy(far, 'Join mirror', { Token }), west);
    await write('db', 'three');
    await east.untilSynced('shop');
    expect(await read('db', west)).toBe('three');
    await east.holdfast('mirror', 'rm', 'shop');
  });
});

describe('a group', () => {
  const VOLUMES = ['db', 'uploads', 'cache'];
  const writeAll = (text: string) => Promise.all(VOLUMES.map((volume) => write(volume, text)));
  const readAll = () => Promise.all(VOLUMES.map((volume) => read(volume)));
  const joinProject = (name: string) =>
    client.call('registry.projects-note', { name, projects: ['shop'] });

  it('asks about a volume that may be its own, and is rolled back though the dashboard is killed', async () => {
    for (const name of ['db', 'uploads']) await joinProject(name);
    await writeAll('monday');
    await east.holdfast('snapshot', 'create', `${VOLUMES.join()}@monday`);
    await writeAll('tuesday');
    await expect(
      east.holdfast('snapshot', 'rollback', '--project=shop', '--engine=', '@monday'),
    ).rejects.toThrow('taken together with cache');
    await visit(near, '/volumes/groups/shop');
    const opener = 'Roll back the group to monday';
    await expectObstacle(near, opener, 'Choose what becomes of cache.');
    await byButton(near, opener, { 'What becomes': 'without' });
    expect(await readAll()).toEqual(['monday', 'monday', 'tuesday']);
    await writeAll('wednesday');
    await openDialog(near, opener, { 'What becomes': 'with' });
    await submitAndKill(near, east, /rollback$/);
    await near.getByText('Rolled back: db, uploads, cache.').waitFor();
    expect(await readAll()).toEqual(['monday', 'monday', 'monday']);
  });

  it('freezes a block volume in use, and does not roll it back until that has ended', async () => {
    const host = new AttachingHost(east.cluster.peer(1));
    const use = { Name: 'disk', ID: 'one' };
    await host.peer.stopMount();
    await host.start();
    try {
      await east.holdfast('volume', 'create', 'disk', '--type=block', '--size=128M');
      await joinProject('disk');
      await writeFile(join(await host.docker('Mount', use), 'rows'), 'unsynced');
      await near.getByRole('link', { name: 'disk' }).waitFor();
      await byButton(near, 'Snapshot group shop', { Name: 'frozen' });
      const opener = 'Roll back the group to frozen';
      await expectObstacle(near, opener, /while it is mounted, and volume 'disk' is in use/);
      await host.docker('Unmount', use);
      await writeFile(join(await host.docker('Mount', use), 'rows'), 'later');
      await host.docker('Unmount', use);
      await byButton(near, opener);
      expect(await readFile(join(await host.docker('Mount', use), 'rows'), 'utf8')).toBe(
        'unsynced',
      );
      await host.docker('Unmount', use);
    } finally {
      await host.close();
    }
  });

  it('says what to do about a block volume on a host that is down', async () => {
    const lost = east.cluster.peer(2);
    await client.volumes.attach('disk', lost.name);
    await lost.killNode();
    const release = `holdfast volume release disk --from ${lost.name}`;
    await expect(byButton(near, 'Snapshot group shop', { Name: 'none' })).rejects.toThrow(release);
    await closeDialog(near);
    expect(await east.snapshots('db')).not.toContain('none');
    await expectObstacle(near, 'Roll back the group to frozen', release);
    await run(release, east);
    await write('db', 'later');
    await byButton(near, 'Roll back the group to frozen');
    expect(await read('db')).toBe('monday');
  });
});
