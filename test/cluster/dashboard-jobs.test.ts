/** The jobs that somebody does with only the dashboard, and the commands that it prints, in Chromium against a real peer. */
import { randomBytes } from 'node:crypto';
import { mkdir, readdir, readFile, rename, rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { newPage, seriousFindings, startChromium, visit } from '../dashboard/browser.ts';
import {
  closeDialog,
  type DialogFields,
  openDialog,
  printedBy,
  runAsPrinted,
  submitDialog,
} from '../dashboard/dialogs.ts';
import { type LocalCluster, startLocalCluster, until } from '../demo/local-cluster.ts';
import { startTestS3 } from '../s3/server.ts';

const PASSWORD = 'correct horse';
const CONTENT = randomBytes(2 ** 21);
/** 'café' in Latin-1. */
const NOT_UTF8 = Buffer.from('caf\xe9', 'latin1');

let cluster: LocalCluster;
let browser: Browser;
let page: Page;
let notes: string;

beforeAll(async () => {
  [cluster, browser] = await Promise.all([
    startLocalCluster({ peers: 1, mounts: false }),
    startChromium(),
  ]);
  const peer = cluster.peer(0);
  peer.startDashboard();
  peer.startBackupWorker();
  await peer.startMount();
  notes = await cluster.volume('notes');
  await writeFile(join(notes, 'big'), CONTENT, { flush: true });
  page = await newPage(browser);
  await page.goto(await peer.dashboardLink('--name=ana'));
  await button('Sign out').waitFor();
});
afterEach(async ({ task }) => {
  if (task.result?.state !== 'fail') return;
  console.error(await page.locator('body').ariaSnapshot());
  await page.reload();
});
afterAll(async () => {
  await browser?.close();
  await cluster?.close();
});

const button = (name: string | RegExp) => page.getByRole('button', { name, exact: true });
const holdfast = (...args: string[]) => cluster.peer(0).holdfast(...args);
const inspect = async (name: string): Promise<unknown> =>
  JSON.parse(await holdfast('--json', 'volume', 'inspect', name));

async function byButton(opener: string | RegExp, fields?: DialogFields): Promise<void> {
  await openDialog(page, opener, fields);
  await submitDialog(page);
}

function run(
  line: string,
  input = '',
  dataDirectory = cluster.peer(0).dataDirectory,
): Promise<string> {
  return runAsPrinted(line, { dataDirectory, directory: cluster.root, input });
}

async function byCommand(opener: string | RegExp, fields?: DialogFields): Promise<string> {
  return run(await printedBy(page, opener, fields), PASSWORD);
}

function repositoryFields(name: string, password = PASSWORD, place = name): DialogFields {
  const Place = join(cluster.root, place);
  return { Store: 'Directory', Name: name, Place, Password: password, 'Password again': password };
}

/** Restores the newest backup of notes while the repository's data is away. Resolves when the page shows the failure. */
async function failRestore(name: string): Promise<void> {
  const data = join(cluster.root, 'offsite', 'data');
  const packs = (await readdir(data, { recursive: true })).map((file) => join(data, file));
  const sizes = await Promise.all(packs.map(async (pack) => (await stat(pack)).size));
  const largest = packs[sizes.indexOf(Math.max(...sizes))] ?? '';
  await rename(largest, join(cluster.root, 'pack'));
  await byButton(/^Restore backup/, { 'Name of the new volume': name });
  await page
    .getByRole('region', { name: 'Restores' })
    .getByText('failed', { exact: true })
    .waitFor();
  await rename(join(cluster.root, 'pack'), largest);
}

describe('somebody who has only the page', () => {
  it('adds a repository, but not with a password that does not open it', async () => {
    await visit(page, '/backups');
    await (await openDialog(page, 'Back up now: notes'))
      .getByText('There is no repository yet')
      .waitFor();
    await closeDialog(page);
    const dialog = await openDialog(page, 'Add repository', repositoryFields('offsite'));
    expect(await dialog.locator('code').textContent()).not.toContain(PASSWORD);
    expect.soft(await seriousFindings(page)).toEqual([]);
    await submitDialog(page);
    await page.getByRole('region', { name: 'Repository offsite' }).waitFor();
    await expect(
      byButton('Add repository', repositoryFields('again', 'wrong', 'offsite')),
    ).rejects.toThrow(/password fits none/);
    await closeDialog(page);
  });

  it('backs a volume up without a schedule, and then by one', async () => {
    const backups = page
      .getByRole('table', { name: 'Backups in offsite' })
      .getByRole('button', { name: /^Restore/ });
    await byButton('Back up now: notes');
    await backups.first().waitFor();
    await page.getByText(/newest backup, which is of notes/).waitFor();
    await byButton('Schedule backups of notes', { When: '@monthly', Keep: 'last=5' });
    await page
      .getByRole('row', { name: /^notes/ })
      .first()
      .getByText('no schedule')
      .waitFor({ state: 'detached' });
    expect(await holdfast('backup', 'schedule', 'show', 'notes')).toMatch(
      /offsite\nkeeps: +last=5/,
    );
    await byButton('Back up now: notes');
    await backups.nth(1).waitFor();
  });

  it('sees a restore fail where it began, and tries it again', async () => {
    await visit(page, '/volumes/notes');
    // This page may learn of the second backup a moment after the other one.
    await button(/^Restore backup/)
      .nth(1)
      .waitFor();
    await failRestore('copy');
    expect.soft(await seriousFindings(page)).toEqual([]);
    await byButton('Retry the restore of copy');
    await page.getByRole('region', { name: 'Restores' }).waitFor({ state: 'detached' });
    expect((await readFile(join(notes, '..', 'copy', 'big'))).equals(CONTENT)).toBe(true);
  });

  it("is offered a backup's own type, and gets no volume of a backup that is gone", async () => {
    await holdfast('volume', 'create', 'disk', '--type=block', '--size=256M');
    await visit(page, '/volumes/disk');
    await byButton('Back up now: disk');
    await byButton(/^Restore backup/);
    expect(await inspect('disk-restored')).toMatchObject({
      policy: { type: 'block', quotaBytes: 2 ** 28 },
    });
    await until('the restore', async () =>
      /"state":"done"/.test(JSON.stringify(await inspect('disk-restored'))),
    );
    const dialog = await openDialog(page, /^Restore backup/, {
      'Name of': 'too-late',
      Type: 'file',
    });
    const [, id = ''] =
      /@(\w+) --size=256M/.exec((await dialog.locator('code').textContent()) ?? '') ?? [];
    await holdfast('backup', 'forget', id, '-r', 'offsite');
    // The page learns of it, and the dialog must outlive its row.
    await page.getByText('never', { exact: true }).waitFor();
    await expect(submitDialog(page)).rejects.toThrow(/no longer has this backup/);
    expect(await holdfast('volume', 'ls')).not.toContain('too-late');
    await page.reload();
  });

  it('sees what a fire would take, as the command does', async () => {
    await visit(page, '/backups');
    await page.getByRole('link', { name: 'What is at risk if the site is lost?' }).click();
    await page.getByRole('row', { name: /^disk everything nowhere/ }).waitFor();
    await page.getByRole('row', { name: /^notes .*at risk.* backup offsite/ }).waitFor();
    await page.getByRole('row', { name: /^copy the last .* backup offsite/ }).waitFor();
    await page.getByText('offsite: the repository is a directory').waitFor();
    const printed = await run((await page.locator('code.command').textContent()) ?? '');
    expect(printed).toMatch(/^disk .* everything +nowhere$.*^notes .* backup offsite$/ms);
  });

  it('invites a viewer, and takes back a link that is unused', async () => {
    const invite = async (Name: string): Promise<string> => {
      const dialog = await openDialog(page, 'Invite a viewer', { Name });
      await dialog.locator('[type=submit]').click();
      const link = await dialog.getByText(/#code=/).textContent();
      await closeDialog(page);
      return link ?? '';
    };
    await visit(page, '/access');
    const [kept, revoked] = [await invite('lobby'), await invite('mistake')];
    await byButton('Revoke the link of mistake');
    await using other = await newPage(browser);
    await other.goto(revoked);
    await other
      .getByRole('alert')
      .getByText(/revoked/)
      .waitFor();
    await other.goto(kept);
    await other.getByText('Viewer, can only look').waitFor();
    await button('Revoke the session of lobby').waitFor();
  });

  it('frees space from the page that shows it, also that of a clone’s origin', async () => {
    await holdfast('snapshot', 'create', 'copy@then');
    await holdfast('volume', 'create', 'twin', '--from=copy@then');
    for (const name of ['twin', 'copy']) await holdfast('volume', 'rm', name, '--force');
    await visit(page, '/space');
    await byButton('Delete copy for good', { 'to confirm': 'copy' });
    await until(
      'the origin has gone',
      async () => !(await holdfast('--json', 'df')).includes('"copy"'),
    );
    await byButton('Delete twin for good', { 'to confirm': 'twin' });
    await page.getByRole('region', { name: 'Trash' }).waitFor({ state: 'detached' });
  });

  it('limits the load of a volume', async () => {
    await visit(page, '/volumes/notes');
    await byButton('Limit load of notes', { 'Reads and writes': '5000', 'Bytes a second': '50M' });
    expect(await inspect('notes')).toMatchObject({
      policy: { iops: 5000, bytesPerSecond: 50 * 2 ** 20 },
    });
  });

  it('restores a file whose name is not UTF-8, and whose directories are gone', async () => {
    const directory = join(notes, 'a', 'b');
    const file = Buffer.concat([Buffer.from(`${directory}/`), NOT_UTF8]);
    await mkdir(directory, { recursive: true, mode: 0o750 });
    await writeFile(file, 'coffee');
    await writeFile(join(directory, 'unwanted'), '');
    await holdfast('snapshot', 'create', 'notes@monday');
    await rm(join(notes, 'a'), { recursive: true });
    await visit(page, '/volumes/notes/snapshots/monday');
    await button('a').click();
    await button('b').click();
    await page.reload();
    await byButton('Restore caf\uFFFD');
    expect(await readdir(directory, { encoding: 'buffer' })).toEqual([NOT_UTF8]);
    expect(await readFile(file, 'utf8')).toBe('coffee');
    expect((await stat(directory)).mode & 0o777).toBe(0o750);
    await page.goBack();
    await button('Restore b').waitFor();
  });
});

describe('a search', () => {
  it('covers the trash, and outlasts a reload', async () => {
    for (const name of ['apples', 'pears']) {
      await holdfast('volume', 'create', name);
      await holdfast('volume', 'rm', name, '--force');
    }
    await visit(page, '/volumes');
    await button('Bring back apples').waitFor();
    await page.getByRole('searchbox').fill('pear');
    await page.reload();
    await button('Bring back pears').waitFor();
    expect(await button('Bring back apples').count()).toBe(0);
  });
});

describe('an action', () => {
  it('in a row keeps its dialog when the window narrows, and the table follows afterwards', async () => {
    const wide = page.viewportSize() ?? { width: 1440, height: 900 };
    onTestFinished(() => page.setViewportSize(wide));
    await visit(page, '/backups');
    const dialog = await openDialog(page, 'Schedule backups of notes', { Keep: 'last=9' });
    await page.setViewportSize({ width: 390, height: 844 });
    await page.waitForFunction('innerWidth === 390');
    expect(await dialog.getByLabel('Keep').inputValue()).toBe('last=9');
    await closeDialog(page);
    await page.getByText('Next:').first().waitFor();
  });

  it('runs once for two clicks, and keeps its dialog until it has ended', async () => {
    const held = Promise.withResolvers<void>();
    await visit(page, '/access');
    const dialog = await openDialog(page, 'Create token', { Label: 'twice' });
    await page.route('**/v1/tokens', async (route) => {
      await held.promise;
      await route.continue();
    });
    await page.evaluate(
      "for (const _ of [1, 2]) document.querySelector('[role=dialog] form').requestSubmit()",
    );
    await dialog.getByRole('button', { name: 'Cancel', disabled: true }).waitFor();
    await page.keyboard.press('Escape');
    held.resolve();
    await dialog.getByText(/^holdfast join/).waitFor();
    await page.unrouteAll({ behavior: 'wait' });
    await closeDialog(page);
    await page.getByRole('cell', { name: /twice/ }).waitFor();
    expect((await holdfast('token', 'ls')).match(/twice/g)).toHaveLength(1);
  });

  it('that copies can be stopped, and then replaces nothing', async () => {
    await writeFile(join(notes, 'big'), 'newer', { flush: true });
    await visit(page, '/volumes/notes/snapshots/monday');
    const dialog = await openDialog(page, 'Restore big', { Replace: true });
    const pid = cluster.peer(0).nodePid;
    if (pid === undefined) throw new Error('no peer');
    // A peer that stands still holds the copy up, however fast the machine is.
    process.kill(pid, 'SIGSTOP');
    try {
      await Promise.all([
        page.waitForRequest('**/restores'),
        dialog.locator('[type=submit]').click(),
      ]);
      await button('Stop').click();
      await dialog.getByText(/^Stopped/).waitFor();
    } finally {
      process.kill(pid, 'SIGCONT');
    }
    await closeDialog(page);
    await holdfast('snapshot', 'create', 'notes@tuesday');
    expect(await readFile(join(notes, 'big'), 'utf8')).toBe('newer');
  });

  it('says why it has failed, also without a dialog', async () => {
    await visit(page, '/volumes/notes/snapshots/tuesday');
    await button('Download big').waitFor();
    await holdfast('snapshot', 'rm', 'notes@tuesday');
    await button('Download big').click();
    await page.getByText("Download big: volume 'notes' has no snapshot 'tuesday'").waitFor();
    await button('Dismiss').click();
  });
});

describe('the commands that the page prints run as printed', () => {
  it('for volumes and snapshots', async () => {
    await visit(page, '/volumes');
    await byCommand('Create volume', {
      Name: 'shop',
      Size: '1.5G',
      Copies: '1',
      'Only one host': true,
    });
    await visit(page, '/volumes/shop');
    await byCommand('Resize shop', { Size: '2G' });
    await byCommand('Limit load of shop', { 'Bytes a second': '10M' });
    await run((await page.locator('.inline-command').last().textContent()) ?? '');
    expect(await inspect('shop')).toMatchObject({
      policy: { quotaBytes: 2 ** 31, replicas: 1, access: 'single', bytesPerSecond: 10 * 2 ** 20 },
    });
    await byCommand('Snapshot shop', { Name: 'one' });
    await page.reload();
    await byCommand('Roll back to one');
    await (await openDialog(page, 'Remove one')).getByText(/That frees .* for each copy/).waitFor();
    await closeDialog(page);
    await byCommand('Remove one');
    const trash = await printedBy(page, 'Trash shop');
    await run(trash);
    await visit(page, '/volumes');
    await byCommand('Bring back shop', { Name: 'store' });
    await holdfast('volume', 'rm', 'store', '--force');
    expect(await byCommand('Delete store for good')).toContain('1 volume deleted');
    await visit(page, '/volumes/notes');
    await byCommand('Clone monday');
    await visit(page, '/volumes/notes/snapshots/monday?path=a%2Fb');
    await byCommand('Restore caf\uFFFD', { 'Into this': '/' });
    expect(await readdir(notes, { encoding: 'buffer' })).toContainEqual(NOT_UTF8);
  });

  it('for backups', async () => {
    await visit(page, '/backups');
    await run((await page.getByText(/^restic -r /).textContent()) ?? '', PASSWORD);
    expect((await readFile(join(cluster.root, 'restored/volumes/notes/big'))).equals(CONTENT)).toBe(
      true,
    );
    await byCommand(/^Restore backup/, { 'Name of': 'by-command' });
    await failRestore('second-try');
    expect(await byCommand('Retry the restore of second-try')).toContain('second-try is ready');
    await byCommand('Add repository', repositoryFields('near'));
    await page.reload();
    await byCommand('Prune and verify near', { 'When to prune': '30 2 * * 0' });
    await byCommand('Back up now: by-command', { Repository: 'offsite' });
    await byCommand('Back up now: notes');
    await byCommand('Schedule backups of by-command', {
      Repository: 'offsite',
      When: '15 3 1 * *',
    });
    await byCommand('Schedule backups of notes', { When: '' });
    await byCommand('Remove repository near');
  });

  it('for default schedules, which the page sets and shows too', async () => {
    const row = (name: string) => page.getByRole('row', { name: new RegExp(`^${name} `) }).first();
    await holdfast('volume', 'create', 'shop_db');
    await byButton('Add default schedule', { Volumes: 'shop_*', When: '' });
    await row('shop_db').getByText('off (default of shop_*)').waitFor();
    await byCommand('Change the default of shop_*', { When: '@monthly', Keep: 'last=2, yearly=1' });
    expect(await holdfast('backup', 'schedule', 'show', 'shop_db')).toMatch(/last=2,yearly=1/);

    await byButton('Schedule backups of shop_db', { When: '' });
    await byCommand('Use the default for shop_db');
    await page.reload();
    await byButton('Change the default of shop_*', { Keep: '' });
    expect(await holdfast('backup', 'schedule', 'show', 'shop_db')).toMatch(/keeps: +all/);
    expect(await byCommand('Change the default of shop_*')).toContain('keeps all');
    await byCommand('Remove the default of shop_*');
    await row('shop_db').getByText('no schedule').waitFor();
  });

  it('for a repository in S3, which the page then opens with the same keys', async () => {
    const keys = { accessKeyId: 'ana', secretAccessKey: 'secret' };
    const s3 = await startTestS3({ bucket: 'backups', ...keys });
    onTestFinished(() => s3.close());
    const fields = {
      Place: `s3:http://127.0.0.1:${s3.port}/backups/holdfast`,
      'Access key id': keys.accessKeyId,
      'Secret access key': keys.secretAccessKey,
      Region: 'us-east-1',
      Password: PASSWORD,
      'Password again': PASSWORD,
    };
    await visit(page, '/backups');
    const line = await printedBy(page, 'Add repository', { Name: 'cloud', ...fields });
    const input = `AWS_ACCESS_KEY_ID=ana\nAWS_SECRET_ACCESS_KEY=secret\n\x04${PASSWORD}\n\x04`;
    const { dataDirectory } = cluster.peer(0);
    await runAsPrinted(line, { dataDirectory, directory: cluster.root, input, isTyped: true });
    await byButton('Add repository', { Name: 'same', ...fields });
    await page
      .getByRole('region', { name: 'Repository same' })
      .getByText('No backups yet')
      .waitFor();
  });

  it('for access', async () => {
    await visit(page, '/access');
    const client = { Label: "Ana's shop", Role: 'client', Volumes: 'shop-*:write' };
    expect(await byCommand('Create token', client)).toContain('HFTKN');
    const dialog = await openDialog(page, 'Create token', client);
    await dialog.locator('[type=submit]').click();
    const joining = (await dialog.getByText(/^holdfast join/).textContent()) ?? '';
    await closeDialog(page);
    expect(await run(joining, '', join(cluster.root, 'client'))).toContain('as client');
    await byCommand(/^Remove client/);
    await byCommand(/^Revoke token/);
    expect(await byCommand('Invite a viewer', { Name: 'front desk' })).toContain('#code=');
    await byCommand('Revoke the link of front desk');
    expect(await holdfast('ui', 'ls')).not.toContain('front desk');
  });
});
