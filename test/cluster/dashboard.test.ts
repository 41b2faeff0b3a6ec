/** The dashboard in Chromium, against three real peers. The tests follow each other like one visit. */
import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, readFile, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Browser, Page, Route } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { newPage, seriousFindings, startChromium, visit } from '../dashboard/browser.ts';
import { reportContainers } from '../dashboard/containers.ts';
import { type DialogFields, openDialog, submitDialog } from '../dashboard/dialogs.ts';
import { type LocalCluster, startLocalCluster, until } from '../demo/local-cluster.ts';
import { spawnWholeHost } from './whole-host.ts';

const HOSTILE = `<img src=x onerror=alert(1)>"'; é.html`;
const CONTENT = randomBytes(3_000_000);

let cluster: LocalCluster;
let browser: Browser;
let page: Page;
let link: string;
let volume: string;
/** What must never happen: a script's error, a breach of the content policy, a request to elsewhere, an alert. */
const mishaps: string[] = [];

beforeAll(async () => {
  [cluster, browser] = await Promise.all([
    startLocalCluster({ peers: 3, mounts: false }),
    startChromium(),
  ]);
  const [first, , third] = [cluster.peer(0), cluster.peer(1), cluster.peer(2)];
  for (const peer of [first, third]) peer.startDashboard();
  await Promise.all([first.startMount(), cluster.untilSettled()]);
  volume = join(first.mountPath, 'notes');
  page = watched(await newPage(browser));
});
afterEach(async ({ task }) => {
  if (task.result?.state === 'fail') console.error(await page.locator('body').ariaSnapshot());
  if (mishaps.length > 0) throw new Error(mishaps.splice(0).join('\n'));
});
afterAll(async () => {
  await browser?.close();
  await cluster?.close();
});

/** Notes the mishaps of a page. */
function watched(page: Page): Page {
  const origins = cluster.peers.map(({ port }) => `https://127.0.0.1:${port + 5}/`);
  page.on('pageerror', (error) => mishaps.push(error.message));
  page.on('dialog', (dialog) => mishaps.push(`alert ${dialog.message()}`));
  page.on(
    'console',
    (message) => /Content Security Policy/.test(message.text()) && mishaps.push(message.text()),
  );
  page.on(
    'request',
    (request) =>
      origins.some((origin) => request.url().startsWith(origin)) || mishaps.push(request.url()),
  );
  return page;
}

/** Follows the link to another host's dashboard, and returns the new tab. */
async function openOn(host: string): Promise<Page> {
  const link = page.getByRole('link', { name: `Open on ${host}` });
  const [tab] = await Promise.all([page.waitForEvent('popup'), link.click()]);
  tab.setDefaultTimeout(60_000);
  return tab;
}

const heading = (name: string | RegExp) => page.getByRole('heading', { name, level: 1 });
const button = (name: string | RegExp) => page.getByRole('button', { name, exact: true });

/** Opens a dialog, fills it, checks the command that it shows, and does it. */
async function act(
  opener: string | RegExp,
  fields: DialogFields,
  command: string | RegExp,
): Promise<void> {
  const dialog = await openDialog(page, opener, fields);
  expect(await dialog.locator('code').textContent()).toMatch(command);
  await submitDialog(page);
}

describe('the dashboard', () => {
  it('lets in who has a link, and that only once', async () => {
    link = await cluster.peer(2).dashboardLink('--name=ana');
    await page.goto(new URL('/', link).href);
    await heading('Sign in to Holdfast').waitFor();
    expect.soft(await seriousFindings(page)).toEqual([]);
    await page.goto(link);
    await heading('Healthy').waitFor();
    expect(page.url()).not.toContain('code');
    const other = await newPage(browser);
    await other.goto(link);
    await other.getByText('This link was used already').waitFor();
    await other.close();
  });

  it('creates a volume by keyboard alone, resizes it and takes a snapshot', async () => {
    await visit(page, '/volumes');
    await page.getByText('No volumes yet').waitFor();
    await button('Create volume').press('Enter');
    await page.locator('input:focus').waitFor();
    await page.keyboard.type('notes');
    await page.keyboard.press('Tab');
    await page.keyboard.type('1G');
    await page.getByText('holdfast volume create notes --size=1G').waitFor();
    expect.soft(await seriousFindings(page)).toEqual([]);
    await page.keyboard.press('Enter');
    await heading('notes').waitFor();
    await act('Resize notes', { 'Size limit': '2G' }, 'holdfast volume set notes size=2G');
    await page.getByText('limit 2 GiB').waitFor();
    await mkdir(join(volume, 'inbox'));
    await writeFile(join(volume, 'inbox', HOSTILE), CONTENT);
    await symlink('/etc/passwd', join(volume, 'inbox', 'link-outside'));
    await act('Snapshot notes', { Name: 'monday' }, 'holdfast snapshot create notes@monday');
  });

  it('creates a block volume, which needs a size and does not shrink', async () => {
    await visit(page, '/volumes');
    await button('Create volume').click();
    const dialog = page.getByRole('dialog');
    await dialog.getByLabel('Name').fill('disk');
    expect(await dialog.getByLabel('Copies').locator('option').allTextContents()).toEqual([
      '1',
      '2',
      '3',
    ]);
    await dialog.getByLabel('Type').selectOption('block');
    await dialog.getByText('A block volume needs a size.').waitFor();
    const create = dialog.locator('[type=submit]');
    expect(await create.isDisabled()).toBe(true);
    await dialog.getByLabel('Size').fill('1G');
    await page.getByText('holdfast volume create disk --type=block --size=1G').waitFor();
    await create.click();
    await page.getByText('of a file system of 1 GiB').waitFor();
    await button('Resize disk').click();
    await dialog.getByLabel('Size limit').fill('500M');
    await page.getByText('A block volume can only grow.').waitFor();
    await page.keyboard.press('Escape');
    await visit(page, '/volumes');
    await page.getByRole('row', { name: /disk/ }).getByText('block', { exact: true }).waitFor();
    await cluster.peer(0).holdfast('volume', 'set', 'disk', 'trash=none');
    await cluster.peer(0).holdfast('volume', 'rm', 'disk');
  });

  it('lists a backup, and makes a volume of it', async () => {
    const password = join(cluster.root, 'password');
    await writeFile(password, 'secret\n');
    const place = ['-r', join(cluster.root, 'offsite'), '--password-file', password];
    await cluster
      .peer(0)
      .holdfast('backup', 'repo', 'add', 'offsite', '--init', '--on=all', ...place);
    await cluster.peer(0).holdfast('backup', 'create', 'notes@monday', '-r', 'offsite');
    await visit(page, '/backups');
    await act(/^Restore backup/, {}, /volume create notes-restored --from-backup=offsite:notes@/);
    await visit(page, '/volumes/notes-restored');
    await page.getByText("finished filling volume 'notes-restored'").waitFor();
    expect((await readFile(join(`${volume}-restored`, 'inbox', HOSTILE))).equals(CONTENT)).toBe(
      true,
    );
  });

  it('shows every page and the files of a snapshot without recalling a delegation', async () => {
    const recalls = () => cluster.peer(0).mountMetric('holdfast_mount_recalls_total');
    const task = { volume: 'notes', name: 'editor.1', service: 'editor' };
    onTestFinished(await reportContainers(cluster.peer(1), [task]));
    let isLooking = true;
    let writes = 0;
    const writing = until('the end of the visit', async () => {
      await writeFile(join(volume, 'diary'), String(writes++));
      return !isLooking;
    });
    await until('a writer that has settled', () => writes > 20);
    const before = await recalls();
    const pages: Record<string, () => Promise<unknown>> = {
      '/': () => page.getByRole('img', { name: 'Latency over time' }).locator('canvas').waitFor(),
      '/volumes': () =>
        page.getByRole('row', { name: /notes .* of 2 GiB 3 editor on h2/ }).waitFor(),
      '/volumes/notes': () => page.getByText('Backup in offsite').waitFor(),
      '/hosts': () => button('Drain h2').waitFor(),
      '/space': () => page.getByText('Further copies').waitFor(),
      '/backups': () => page.getByText(/^restic -r /).waitFor(),
      '/events': () => page.getByText("ana (dashboard) took snapshot 'monday'").first().waitFor(),
      '/access': () => page.getByRole('cell', { name: 'ana (you)' }).waitFor(),
      '/what-if': async () => {
        await page.getByLabel('h3').check();
        await page.getByText('Every volume keeps working').waitFor();
        await page.getByLabel('h2').check();
        await page.reload();
        await page.getByRole('row', { name: /^notes I\/O is blocked editor/ }).waitFor();
      },
      '/volumes/notes/snapshots/monday': async () => {
        await button('inbox').click();
        await page.getByText(HOSTILE, { exact: true }).waitFor();
      },
    };
    try {
      for (const [index, [path, isShown]] of Object.entries(pages).entries()) {
        // Each page in one of four looks; `pnpm screenshots` shows all of them.
        await page.emulateMedia({ colorScheme: index % 2 === 0 ? 'light' : 'dark' });
        await visit(page, path);
        await isShown();
        expect.soft(await seriousFindings(page), path).toEqual([]);
        await page.setViewportSize({ width: 360, height: 800 });
        await until(
          `${path} fits a phone`,
          () => page.evaluate<boolean>('document.documentElement.scrollWidth <= innerWidth'),
          30_000,
        );
        await page.setViewportSize({ width: 1440, height: 900 });
      }
      const [download] = await Promise.all([
        page.waitForEvent('download'),
        button(`Download ${HOSTILE}`).click(),
      ]);
      expect((await readFile(await download.path())).equals(CONTENT)).toBe(true);
      expect((await page.request.get(download.url())).status()).toBe(401);
      expect(await button('Download link-outside').count()).toBe(0);
      expect.soft(await recalls()).toBe(before);
      // The writer did have a delegation: a look at the present takes it away.
      await cluster.peer(1).holdfast('snapshot', 'diff', 'notes@monday');
      expect(await recalls()).toBeGreaterThan(before);
    } finally {
      isLooking = false;
      await writing;
    }
  });

  it('restores a file, clones, rolls back, and moves the volume to the trash and back', async () => {
    const file = join(volume, 'inbox', HOSTILE);
    await writeFile(file, 'spoiled');
    await act(
      `Restore ${HOSTILE}`,
      { Replace: true },
      `cp 'notes@monday/inbox/<img src=x onerror=alert(1)>"'\\''; é.html' notes:/inbox/ --overwrite`,
    );
    expect((await readFile(file)).equals(CONTENT)).toBe(true);
    await visit(page, '/volumes/notes');
    await page.getByText('ana (dashboard) restored files from snapshot notes@monday').waitFor();
    await act('Roll back to monday', {}, 'holdfast snapshot rollback notes@monday');
    expect(existsSync(join(volume, 'diary'))).toBe(false);
    await act('Clone monday', {}, 'holdfast volume create notes-clone --from=notes@monday');
    await act('Trash notes-clone', {}, 'holdfast volume rm notes-clone --force');
    await page.getByRole('table', { name: 'Trash' }).getByText('notes-clone').waitFor();
    await act('Bring back notes-clone', {}, 'holdfast trash restore notes-clone');
    await page.getByRole('link', { name: 'notes-clone' }).waitFor();
    await page.getByRole('searchbox').fill('restored');
    expect(
      await page.getByRole('table', { name: 'Volumes' }).getByRole('link').allTextContents(),
    ).toEqual(['notes-restored']);
  });

  it('takes no volume for a new one, and none that was made anew for the one that it shows', {
    tags: 'long',
  }, async () => {
    await visit(page, '/volumes/notes');
    await button('Clone monday').click();
    await page.getByText('There is a volume of this name').waitFor();
    expect(await page.locator('[type=submit]').isDisabled()).toBe(true);
    await button('Cancel').click();
    await visit(page, '/volumes/notes-clone');
    const makeAnew = async (route: Route) => {
      await cluster.peer(0).holdfast('volume', 'rm', 'notes-clone', '--force');
      await cluster.volume('notes-clone');
      await route.continue();
    };
    await page.route('**/v1/turn', makeAnew, { times: 1 });
    await button('Trash notes-clone').click();
    const [answer] = await Promise.all([
      page.waitForResponse(/\/v1\/volumes\/notes-clone(\?|$)/),
      button('Move to trash').click(),
    ]);
    expect(answer.request().method()).toBe('GET');
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    await page.getByText(/^Created/).waitFor();
    expect(await cluster.peer(0).holdfast('volume', 'ls')).toContain('notes-clone');
  });

  it('turns grey when its host is killed, and still knows the others after a reload', async () => {
    await visit(page, '/');
    await heading('Healthy').waitFor();
    await cluster.peer(2).killNode();
    await page.getByText(/^This page is \d+ s old/).waitFor();
    await heading('Unknown').waitFor();
    expect.soft(await seriousFindings(page)).toEqual([]);
    await page.reload();
    await page.getByText('No connection').waitFor();
    await page.getByRole('link', { name: 'Open on h1' }).waitFor();
    await cluster.peer(2).killDashboard();
  });

  it("keeps its key from a program on another host's port, even one that passes on a peer's proof", async () => {
    const [h1, h2] = cluster.peers.map(({ port }) => `https://127.0.0.1:${port + 5}`);
    const key = await page.evaluate<string>("localStorage.getItem('holdfast-session')");
    // No dashboard runs on h2.
    await page
      .context()
      .route(`${h2}/`, (route) => route.fulfill({ contentType: 'text/html', body: '' }));
    const stranger = await openOn('h2');
    await stranger.waitForURL(/#challenge=/);
    expect(stranger.url()).not.toContain(key.split('.')[1]);
    const [content, nonce] = stranger
      .url()
      .replace(/.*#challenge=/, '')
      .split('.');
    const answer = await stranger.request.post(`${h1}/ui/proofs`, { data: { content, nonce } });
    const { proof } = (await answer.json()) as { proof: string };
    expect(proof).toHaveLength(64);
    const got = await stranger.evaluate(`new Promise((resolve) => {
      addEventListener('message', ({ data }) => resolve(data));
      opener.postMessage('${proof}', '*');
    })`);
    expect(got).toBeNull();
    await stranger.close();
  });

  it('leads to another host, which tells what happened', async () => {
    const stale = page;
    await page.getByRole('link', { name: 'Volumes' }).click();
    await page.getByRole('searchbox').fill('notes');
    page = watched(await openOn('h1'));
    await page.getByRole('button', { name: 'Sign out' }).waitFor();
    // Closing it would close its browser, and the new tab too.
    await stale.goto('about:blank');
    await heading('Volumes').waitFor();
    expect(await page.getByRole('searchbox').inputValue()).toBe('notes');
    await visit(page, '/');
    await heading('Warning').waitFor();
    await page.getByText('for all copies, without h3 (no answer)').waitFor();
    await page
      .getByRole('region', { name: 'Health' })
      .getByText(/'h3' is down/)
      .waitFor();
    expect.soft(await seriousFindings(page)).toEqual([]);
    await page.getByRole('link', { name: 'Show h3' }).first().click();
    await page.getByRole('heading', { name: 'History of h3' }).waitFor();
    await visit(page, '/events?search=h3+down');
    await page.getByText('Host h3 is down').first().waitFor();
    await visit(page, '/access');
    await page.getByRole('link', { name: 'Open on h2' }).waitFor();
    expect(await page.getByRole('link', { name: 'Open on h3' }).count()).toBe(0);
  });

  it("is started by 'holdfast run' without a quorum, where a viewer can only look", {
    tags: 'long',
  }, async () => {
    const first = cluster.peer(0);
    await first.stopMount();
    await cluster.peer(1).killNode();
    try {
      await spawnWholeHost(
        first,
        { log: join(cluster.root, 'run.log') },
        '--no-mount',
        '--no-driver',
      );
      const link = await first.dashboardLink('--role=viewer');
      await page.evaluate("localStorage.removeItem('holdfast-session')");
      await page.goto('about:blank');
      await page.goto(link);
      await page.getByText('Viewer, can only look').waitFor();
      await heading('Error').waitFor();
      await visit(page, '/volumes');
      await page.getByRole('link', { name: 'notes-restored' }).waitFor();
      expect(await button('Create volume').count()).toBe(0);
    } finally {
      cluster.peer(1).startNode();
    }
  });
});
