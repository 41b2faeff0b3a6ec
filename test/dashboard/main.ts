/**
 * `pnpm screenshots [--stay]`: every page of the dashboard, light and dark, wide and on a phone, into .build/screenshots,
 * and the picture of the README. With --stay the cluster goes on until Ctrl-C, to work on the pages.
 */
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import type { Page } from 'playwright-core';
import type { LocalCluster } from '../demo/local-cluster.ts';
import { newPage, startChromium, visit } from './browser.ts';
import { withLivelyCluster } from './lively-cluster.ts';

const ROOT = join(import.meta.dirname, '..', '..');
const FOLDER = join(ROOT, '.build', 'screenshots');
/** Milliseconds of load that the charts get to show. */
const HISTORY_MS = 60_000;
const SCREENS = { wide: { width: 1440, height: 900 }, phone: { width: 390, height: 844 } };
const PAGES = {
  overview: '/',
  volumes: '/volumes',
  volume: '/volumes/wiki',
  files: '/volumes/wiki/snapshots/release-2.4',
  hosts: '/hosts',
  space: '/space',
  backups: '/backups',
  events: '/events',
  access: '/access',
  'what-if': '/what-if',
};

const { values: options } = parseArgs({ options: { stay: { type: 'boolean', default: false } } });

async function shoot(page: Page, name: string, fullPage = true): Promise<void> {
  for (const [screen, size] of Object.entries(SCREENS))
    for (const colorScheme of ['light', 'dark'] as const) {
      await page.setViewportSize(size);
      await page.emulateMedia({ colorScheme });
      await sleep(300); // Charts follow a few frames later.
      await page.screenshot({
        path: join(FOLDER, `${name}-${screen}-${colorScheme}.png`),
        fullPage,
      });
    }
  await page.setViewportSize(SCREENS.wide);
  await page.emulateMedia({ colorScheme: 'light' });
  console.log(name);
}

/** As WebP, which is a third of the size of PNG. Only Chromium's own protocol offers it. */
async function shootForReadme(page: Page): Promise<void> {
  await sleep(300);
  const session = await page.context().newCDPSession(page);
  const { data } = await session.send('Page.captureScreenshot', { format: 'webp', quality: 92 });
  writeFileSync(join(ROOT, 'docs', 'images', 'dashboard.webp'), Buffer.from(data, 'base64'));
}

async function shootAll(page: Page, cluster: LocalCluster): Promise<void> {
  await page.goto(await cluster.peer(0).dashboardLink('--name=ana'));
  await page.getByRole('heading', { name: 'Healthy' }).waitFor();
  await visit(page, '/');
  await shootForReadme(page);
  for (const [name, path] of Object.entries(PAGES)) {
    await visit(page, path);
    if (name === 'what-if') {
      await page.getByRole('table', { name: 'Loss by volume' }).waitFor();
      await shoot(page, 'fire');
      await page.getByLabel('Zone rack-c').check();
      await page.getByRole('table', { name: 'Outcome by volume' }).waitFor();
    }
    await shoot(page, name);
  }
  await visit(page, PAGES.volume);
  await page.getByRole('button', { name: 'Roll back to before-upgrade' }).click();
  await shoot(page, 'action', false);
  await page.keyboard.press('Escape');
  await visit(page, '/');
  await cluster.peer(2).killNode();
  await page.getByText('down', { exact: true }).waitFor();
  await shoot(page, 'host-down');
  await cluster.peer(0).killDashboard();
  await page.getByText(/This page is .* old/).waitFor();
  await shoot(page, 'stale', false);
  await page.getByRole('button', { name: 'Sign out' }).click();
  await page.getByRole('heading', { name: 'Sign in to Holdfast' }).waitFor();
  await shoot(page, 'sign-in');
}

// The cluster has to be cleaned up, so Ctrl-C only ends the waiting.
const interrupted = Promise.race([once(process, 'SIGINT'), once(process, 'SIGTERM')]);
mkdirSync(FOLDER, { recursive: true });
await withLivelyCluster(async (cluster) => {
  if (options.stay) {
    console.log(`bin/holdfast --data ${cluster.peer(0).dataDirectory} ui`);
    await interrupted;
    return;
  }
  if (await Promise.race([sleep(HISTORY_MS), interrupted])) return;
  const browser = await startChromium();
  try {
    await shootAll(await newPage(browser), cluster);
  } finally {
    await browser.close();
  }
  console.log(`the screenshots are in ${FOLDER}`);
});
