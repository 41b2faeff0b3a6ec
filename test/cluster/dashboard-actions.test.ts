/** The dashboard's actions do what they say when answers are lost and others work too. In Chromium, against two clusters of one peer. */
import { randomBytes } from 'node:crypto';
import { closeSync, openSync } from 'node:fs';
import { mkdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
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
import { Site } from './sites.ts';

let east: Site;
let west: Site;
let browser: Browser;
let page: Page;

beforeAll(async () => {
  [east, west, browser] = await Promise.all([Site.start(), Site.start(), startChromium()]);
  for (const name of ['db', 'uploads']) await east.cluster.volume(name);
  page = await signedInPage(browser, east.peer);
});
afterEach(async ({ task }) => {
  if (task.result?.state !== 'fail') return;
  console.error(await page.locator('body').ariaSnapshot());
  await page.unrouteAll();
  await page.reload();
});
afterAll(async () => {
  await browser?.close();
  await Promise.all([east?.cluster.close(), west?.cluster.close()]);
});

const button = (name: string | RegExp) => page.getByRole('button', { name, exact: true });
const submit = () => page.getByRole('dialog').locator('[type=submit]').click();
const write = (volume: string, text: string) =>
  writeFile(east.path(volume, 'rows'), text, { flush: true });
const read = (volume: string, site = east) => readFile(site.path(volume, 'rows'), 'utf8');
const inspect = async (name: string): Promise<unknown> =>
  JSON.parse(await east.holdfast('--json', 'volume', 'inspect', name));
const run = (line: string, { peer, cluster } = east) =>
  runAsPrinted(line, { dataDirectory: peer.dataDirectory, directory: cluster.root });

async function byButton(opener: string | RegExp, fields?: DialogFields, on = page): Promise<void> {
  await openDialog(on, opener, fields);
  await submitDialog(on);
}

/** The next such request reaches the server, and its answer does not reach the page. */
function loseAnswer(url: string | RegExp): Promise<unknown> {
  return page.route(url, (route) => route.fetch().then(() => route.abort()), { times: 1 });
}

describe('an action whose answer is lost', () => {
  it('is reported as done when it was', async () => {
    await write('db', 'one');
    await visit(page, '/volumes/db');
    await loseAnswer(/snapshots\?/);
    await openDialog(page, 'Snapshot db', { Name: 'one' });
    await submit();
    await page.getByText('Snapshot one is taken.').waitFor();
    await write('db', 'two');
    await loseAnswer(/rollback\?/);
    await openDialog(page, 'Roll back to one');
    await submit();
    await page.getByText(/^Volume db is rolled back. Snapshot before-rollback-/).waitFor();
    expect(await read('db')).toBe('one');
    expect(await east.snapshots('db')).toHaveLength(2);
  });

  it('can be tried again once the page has seen that it was not', async () => {
    await write('db', 'three');
    await page.route(/rollback\?/, (route) => route.abort(), { times: 1 });
    const dialog = await openDialog(page, 'Roll back to one');
    await submit();
    await dialog.getByText('So far it is not done').waitFor();
    expect(await read('db')).toBe('three');
    await submit();
    await dialog.waitFor({ state: 'detached' });
    expect(await read('db')).toBe('one');
  });

  it('is not called a failure where the page cannot look', async () => {
    await visit(page, '/access');
    const dialog = await openDialog(page, 'Create token');
    await page.route('**/v1/tokens', (route) =>
      route.request().method() === 'POST' ? route.fulfill({ status: 504 }) : route.continue(),
    );
    await submit();
    await dialog.getByText('It is not known whether this was done').waitFor();
    await page.unrouteAll({ behavior: 'wait' });
    await closeDialog(page);
  });
});

describe('a dialog', () => {
  it('leaves alone what somebody else sets meanwhile', async () => {
    await visit(page, '/volumes/db');
    const dialog = await openDialog(page, 'Limit load of db', { 'Reads and writes': '5000' });
    await east.holdfast('volume', 'set', 'db', 'bandwidth=70M');
    expect(await dialog.locator('code').textContent()).toBe('holdfast volume set db iops=5000');
    await submitDialog(page);
    expect(await inspect('db')).toMatchObject({
      policy: { iops: 5000, bytesPerSecond: 70 * 2 ** 20 },
    });
    await byButton('Limit load of db', { 'Reads and writes': 'none', 'Bytes a second': 'none' });
    expect(await inspect('db')).not.toHaveProperty('policy.iops');
  });

  it('says why its button is disabled, and promises no copies without hosts', async () => {
    const dialog = await openDialog(page, 'Limit load of db', { 'Bytes a second': '5K' });
    await dialog.getByText('bandwidth is at least 1 MiB').waitFor();
    await closeDialog(page);
    await visit(page, '/volumes');
    await openDialog(page, 'Create volume');
    await dialog.getByText('Give the volume a name.').waitFor();
    await dialog.getByText('It keeps 1 copy of its data, and 3 once 3 hosts').waitFor();
    expect.soft(await seriousFindings(page)).toEqual([]);
    await closeDialog(page);
  });

  it('stays open after a double click, and when newer snapshots push its row away', async () => {
    await visit(page, '/volumes/db');
    await button('Clone one').dblclick({ delay: 150 });
    await page.getByLabel('Name of the new volume').fill('twin');
    for (let count = 0; count < 6; count++) await east.holdfast('snapshot', 'create', 'db');
    await page.locator('[aria-label="Clone one"]').waitFor({ state: 'detached' });
    await submitDialog(page);
    expect(await read('twin')).toBe('one');
  });
});

describe('the files of a snapshot', () => {
  beforeAll(async () => {
    await mkdir(east.path('uploads', 'a', 'b', 'c'), { recursive: true });
    await mkdir(east.path('uploads', 'many'));
    for (let number = 0; number < 5_010; number++)
      closeSync(openSync(east.path('uploads', 'many', `file-${number}`), 'w'));
    await writeFile(east.path('uploads', 'big'), randomBytes(2 ** 21));
    await east.holdfast('snapshot', 'create', 'uploads@full');
  });

  it('go down one level for a double click', async () => {
    await visit(page, '/volumes/uploads/snapshots/full?path=a');
    await button('b').hover();
    for (const clickCount of [1, 2]) {
      await page.mouse.down({ clickCount });
      await page.mouse.up({ clickCount });
      await button('Restore c').waitFor();
    }
    expect(page.url()).toMatch(/path=a%2Fb$/);
  });

  it('can all be reached and found in a large directory, whose order and page outlast a reload', async () => {
    await visit(page, '/volumes/uploads/snapshots/full?path=many');
    await button('Name').click();
    await button('3').click();
    await page.reload();
    await page.getByText('101 to 150 of 5000').waitFor();
    expect(await page.locator('[aria-sort=descending]').textContent()).toContain('Name');
    await button('Next part').click();
    await button('Previous part').waitFor();
    const names = await page.locator('td .file-name').allTextContents();
    expect(names).toHaveLength(10);
    const [last = ''] = names;
    await rm(east.path('uploads', 'many', last));
    await page.getByRole('searchbox').fill(last);
    await button('Previous part').waitFor({ state: 'detached' });
    await byButton(`Restore ${last}`);
    expect(await readFile(east.path('uploads', 'many', last), 'utf8')).toBe('');
    await rm(east.path('uploads', 'many'), { recursive: true });
  });

  it('are not restored into a full volume, and the page says what to do', async () => {
    await east.holdfast('volume', 'set', 'uploads', 'size=3M');
    await visit(page, '/volumes/uploads/snapshots/full');
    await expect(byButton('Restore big', { 'Into this': '/a' })).rejects.toThrow(
      /^Volume 'uploads' is full; .* raise the limit/,
    );
    await closeDialog(page);
    await east.holdfast('volume', 'set', 'uploads', 'size=none');
  });
});

describe('backups', () => {
  const place = () => join(east.cluster.root, 'offsite');
  const fields = (Password: string) => ({
    Store: 'Directory',
    Name: 'offsite',
    Place: place(),
    Password,
    'Password again': Password,
  });

  it('are not said to begin while no worker runs', async () => {
    await east.peer.killBackupWorker();
    await visit(page, '/backups');
    await expect(byButton('Add repository', fields('secret '))).rejects.toThrow(
      /^A password is not empty, and has no blanks at its ends.$/,
    );
    await closeDialog(page);
    await byButton('Add repository', fields('secret'));
    await byButton('Schedule backups of db', { When: '@monthly', Keep: 'all' });
    const row = page.getByRole('row', { name: /^db / }).first();
    await row.getByText('no schedule').waitFor({ state: 'detached' });
    await expect(byButton('Back up now: db')).rejects.toThrow(/no host has taken it/);
    await closeDialog(page);
    await row.getByText('due, not begun').waitFor();
    east.peer.startBackupWorker();
    await button(/^Restore backup/).waitFor();
  });

  it('show the cause of a failure across the table', async () => {
    await rename(place(), `${place()}-away`);
    await east.holdfast('backup', 'schedule', 'run', 'db');
    const cause = page.getByRole('cell', { name: /^The backup has failed: / });
    expect((await cause.boundingBox())?.width).toBeGreaterThan(800);
    await rename(`${place()}-away`, place());
    await byButton('Schedule backups of db', { When: 'none' });
  });

  it('keep a snapshot that is explained, can be removed, and goes with the repository', async () => {
    for (const name of ['uploads', 'twin']) await byButton(`Back up now: ${name}`);
    await visit(page, '/volumes/uploads');
    await page.getByText('It lets the next backup read only what has changed').waitFor();
    await byButton(/^Remove holdfast-backup-/);
    expect(await east.snapshots('uploads')).toEqual(['full']);
    expect(await east.snapshots('twin')).toHaveLength(1);
    await visit(page, '/backups');
    await byButton('Remove repository offsite', { 'to confirm': 'offsite' });
    expect(await east.snapshots('twin')).toEqual([]);
  });
});

it("keeps an admin signed in who opens a viewer's link, and the link unused", async () => {
  const link = await east.peer.dashboardLink('--role=viewer', '--name=lobby');
  await page.goto(link);
  await page.getByText(/^This link is for the viewer lobby/).waitFor();
  await page.getByText('Admin', { exact: true }).waitFor();
  await button('Dismiss').click();
  await using other = await newPage(browser);
  await other.goto(link);
  await other.getByText('Viewer, can only look').waitFor();
});

describe('a group', () => {
  const writeBoth = (text: string) => Promise.all([write('db', text), write('uploads', text)]);
  const readBoth = () => Promise.all([read('db'), read('uploads')]);

  it('gets a snapshot and is rolled back as one, by button and by command', async () => {
    for (const name of ['db', 'uploads']) await east.holdfast('volume', 'set', name, 'group=shop');
    await writeBoth('monday');
    await visit(page, '/volumes');
    await byButton('Snapshot group shop', { Name: 'monday' });
    await page.getByRole('table', { name: 'Groups' }).getByRole('link', { name: 'shop' }).click();
    await writeBoth('tuesday');
    await run(await printedBy(page, 'Snapshot group shop', { Name: 'tuesday' }));
    await byButton('Roll back the group to monday');
    expect(await readBoth()).toEqual(['monday', 'monday']);
    expect.soft(await seriousFindings(page)).toEqual([]);
    await run(await printedBy(page, 'Roll back the group to tuesday'));
    expect(await readBoth()).toEqual(['tuesday', 'tuesday']);
  });

  it('names a volume that a rollback would leave out', async () => {
    await east.holdfast('volume', 'set', 'twin', 'group=shop');
    await page.getByText('2 of 3').first().waitFor();
    const dialog = await openDialog(page, 'Roll back the group to monday');
    await dialog.getByText('not rolled back: twin').waitFor();
    await closeDialog(page);
    await byButton('Remove monday from the group');
    expect(await east.snapshots('uploads')).not.toContain('monday');
  });
});

describe('a mirror', () => {
  let far: Page;

  it('is made, joined, changed, drilled and switched over', async () => {
    await write('db', 'east');
    await visit(page, '/backups');
    const dialog = await openDialog(page, 'Create mirror', {
      Name: 'shop',
      db: true,
      Interval: '2s',
    });
    expect.soft(await seriousFindings(page)).toEqual([]);
    await submit();
    const Token = (await dialog.getByText(/^holdfast mirror join/).textContent()) ?? '';
    far = await signedInPage(browser, west.peer);
    await visit(far, '/backups');
    await byButton('Join mirror', { Token }, far);
    await closeDialog(page);
    await run(await printedBy(page, 'Change mirror shop', { 'Bytes a second': '50M' }));
    await byButton('Change mirror shop', { Interval: '1s' });
    expect(await east.mirror('shop')).toMatchObject({
      intervalMs: 1_000,
      bytesPerSecond: 50 * 2 ** 20,
    });
    await page.getByText(/ behind$/).waitFor();
    await far.getByText(/ behind$/).waitFor();
    await byButton('Drill shop', {}, far);
    expect(await read('db-drill', west)).toBe('east');
    await writeFile(west.path('db-drill', 'rows'), 'drilled');
    await byButton('Demote shop');
    await page.getByText('This cluster is the standby').waitFor();
    expect(await read('db', west)).toBe('east');
  });

  it('is promoted by force, resynced on the other side, and removed', async () => {
    await west.untilSynced('shop');
    await visit(far, '/volumes/db');
    await byButton('Promote shop', { 'to confirm': 'shop' });
    await page.getByText('This cluster is the primary.').waitFor();
    await write('db', 'promoted');
    await far.getByText('split-brain', { exact: true }).waitFor();
    await byButton('Resync shop', {}, far);
    await far.getByText(/Snapshot split-brain-\S+ has its own version/).waitFor();
    await east.untilSynced('shop');
    expect(await read('db', west)).toBe('promoted');
    await byButton('Remove mirror shop', { 'to confirm': 'shop' }, far);
    const said = await far.getByText(/shows the last whole round/).textContent();
    const [kept] = /holdfast-mirror-\S+/.exec(said ?? '') ?? [];
    await far.getByRole('button', { name: `Roll back to ${kept}` }).waitFor();
    await run(await printedBy(page, 'Remove mirror shop'));
    await page.getByRole('region', { name: 'Mirrors' }).waitFor({ state: 'detached' });
  });
});
