// @module-tag long
/** The dashboard's work on hosts and tokens, and a large cluster's pages, in Chromium against real peers. */
import { randomBytes } from 'node:crypto';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ClusterClient } from '@holdfast/client';
import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { HistoryStore } from '../../packages/history/src/history-store.ts';
import { loadOf } from '../../packages/history/src/testing/store-bench.ts';
import { QuietLog } from '../../packages/volume-driver/src/testing/quiet-log.ts';
import { newPage, seriousFindings, startChromium, visit } from '../dashboard/browser.ts';
import { type LocalCluster, startLocalCluster } from '../demo/local-cluster.ts';
import { holdfast } from './command-line.ts';

let cluster: LocalCluster;
let browser: Browser;
let page: Page;

/** Gives the first peer a day of history, in which its disk took one per cent of its free space each hour. */
async function fillHistory(): Promise<void> {
  const peer = cluster.peer(0);
  const { totalBytes = 0, freeBytes = 0 } = (await peer.status()).nodes[0]?.space ?? {};
  await peer.stopNode();
  const directory = join(peer.dataDirectory, 'history');
  await rm(directory, { recursive: true, force: true });
  let nowMs = Date.now() - 25 * 3_600_000;
  const store = await HistoryStore.open({ directory, now: () => nowMs, log: new QuietLog() });
  for (let hours = 24; hours > 0; hours--) {
    nowMs += 3_600_000;
    const disk = { totalBytes, freeBytes: freeBytes * (1 + hours / 100), usedBytes: 0 };
    store.take({ name: 'h1', isPeer: true }, { source: 'peer', load: loadOf({ disk }) });
    await store.save();
  }
  peer.startNode();
  await peer.ready();
}

beforeAll(async () => {
  [cluster, browser] = await Promise.all([
    startLocalCluster({ peers: 1, mounts: false }),
    startChromium(),
  ]);
  await fillHistory();
  await cluster.grow(3);
  cluster.peer(0).startDashboard();
  await Promise.all([cluster.peer(0).startMount(), cluster.untilSettled()]);
  page = await newPage(browser);
  page.setDefaultTimeout(180_000);
  await page.goto(await cluster.peer(0).dashboardLink('--name=ana'));
  await page.getByRole('heading', { name: /Healthy|Warning/ }).waitFor();
});
afterEach(async ({ task }) => {
  if (task.result?.state === 'fail') console.error(await page.locator('body').ariaSnapshot());
});
afterAll(async () => {
  await browser?.close();
  await cluster?.close();
});

/** Opens a dialog, and does what it offers. */
async function confirm(opener: string | RegExp): Promise<void> {
  await page.getByRole('button', { name: opener, exact: true }).click();
  await page.getByRole('dialog').locator('[type=submit]').click();
}

/** The token in the join command that the open dialog shows. Closes the dialog. */
async function shownToken(): Promise<string> {
  const command = await page.getByText(/^holdfast join HFTKN/).textContent();
  expect.soft(await seriousFindings(page)).toEqual([]);
  await page.keyboard.press('Escape');
  return command?.split(' ')[2] ?? '';
}

describe('the dashboard', () => {
  it('says in how many days the first disk is full', async () => {
    await page.getByText("h1 first, at last week's rate").waitFor();
    await page.getByText(/^\d+ days$/).waitFor();
  });

  it('adds a host with a token of its making, and revokes the token', async () => {
    await visit(page, '/hosts');
    await confirm('Add a host');
    cluster.token = await shownToken();
    await cluster.addPeer();
    await page.getByRole('button', { name: 'Drain h4' }).waitFor();
    await visit(page, '/access');
    const tokens = page.getByRole('button', { name: /^Revoke token/ });
    await tokens.first().waitFor();
    for (const label of await tokens.evaluateAll((all) => all.map((one) => one.ariaLabel))) {
      await confirm(String(label));
      await page.getByRole('button', { name: String(label) }).waitFor({ state: 'detached' });
    }
    await expect(cluster.addPeer()).rejects.toThrow(/token/);
  });

  it('makes a token for some volumes, shows its client, and removes that', async () => {
    await visit(page, '/access');
    await page.getByRole('button', { name: 'Create token' }).click();
    const dialog = page.getByRole('dialog');
    await dialog.getByLabel('Role').selectOption('client');
    await dialog.getByLabel('Volumes').fill('shop-*:write, assets:read');
    await dialog.getByRole('button', { name: 'Make the token' }).click();
    const where = ['--peer', `127.0.0.1:${cluster.peer(0).port}`, '--name', 'shop'];
    const data = ['--data', join(cluster.root, 'shop')];
    await holdfast([...data, 'join', await shownToken(), '--role=client', ...where]);
    await visit(page, '/access');
    for (const name of ['Join tokens', 'Clients'])
      await page.getByRole('table', { name }).getByText('shop-*:write, assets:read').waitFor();
    await confirm('Remove client shop');
    await page.getByText('No host has joined as a client').waitFor();
  });

  it('shows a drain as work under way, and activates the host again', async () => {
    const volume = await cluster.volume('photos');
    for (let file = 0; file < 40; file++)
      await writeFile(join(volume, String(file)), randomBytes(2 ** 20), { flush: true });
    await cluster.untilSettled();
    await visit(page, '/hosts');
    await confirm('Drain h4');
    await visit(page, '/');
    await page.getByRole('region', { name: 'Work under way' }).getByText(/h4/).waitFor();
    expect.soft(await seriousFindings(page)).toEqual([]);
    await page.getByText('no work under way').waitFor();
    await visit(page, '/hosts');
    await confirm('Activate h4');
    await page.getByRole('button', { name: 'Drain h4' }).waitFor();
    await cluster.untilSettled();
  });

  it('replaces a host that is down', async () => {
    await cluster.peer(3).killNode();
    await confirm('Replace h4');
    cluster.token = await shownToken();
    await cluster.addPeer();
    await page.getByRole('button', { name: 'Drain h5' }).waitFor();
    await page.getByRole('button', { name: 'Replace h4' }).waitFor({ state: 'detached' });
  });

  it('lists and searches 1,000 volumes', async () => {
    const client = await ClusterClient.connect({ dataDirectory: cluster.peer(0).dataDirectory });
    const createSome = async (first: number): Promise<void> => {
      for (let number = first; number < 999; number += 8)
        await client.volumes.create(`shop-${number}`, {});
    };
    await Promise.all(Array.from({ length: 8 }, (_, first) => createSome(first)));
    await client.close();
    await visit(page, '/volumes');
    await page.getByText('1 to 50 of 1000').waitFor();
    const began = performance.now();
    await page.reload();
    await page.getByText('1 to 50 of 1000').waitFor();
    console.log(`loading the page took ${Math.round(performance.now() - began)} ms`);
    await page.getByRole('searchbox').fill('shop-998');
    const links = page.getByRole('table', { name: 'Volumes' }).getByRole('link');
    await expect.poll(() => links.allTextContents()).toEqual(['shop-998']);
  });
});
