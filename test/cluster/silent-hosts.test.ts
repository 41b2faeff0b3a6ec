// @module-tag long
/** What the status, the events and the dashboard say while hosts are overloaded, and on a host without a vote while all voters are dead. */
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { newPage, startChromium } from '../dashboard/browser.ts';
import {
  type LocalCluster,
  type LocalPeer,
  startLocalCluster,
  until,
} from '../demo/local-cluster.ts';

let cluster: LocalCluster;
let browser: Browser;
let page: Page;
let voters: LocalPeer[];
let other: LocalPeer;

beforeAll(async () => {
  [cluster, browser] = await Promise.all([
    startLocalCluster({ peers: 4, mounts: false }),
    startChromium(),
  ]);
  await cluster.untilSettled();
  await cluster.peer(0).holdfast('volume', 'create', 'v');
  const { members = [], leader } = (await cluster.peer(0).status()).shards[0] ?? {};
  // The leader comes first.
  voters = members
    .toSorted((a, b) => Number(b === leader) - Number(a === leader))
    .map((number) => cluster.peer(number - 1));
  other = cluster.peers.find((peer) => !voters.includes(peer))!;
  other.startDashboard();
  page = await newPage(browser);
  await page.goto(await other.dashboardLink());
  await page.getByText('4 of 4 hosts up · 1 volume').waitFor();
});
afterAll(async () => {
  await browser?.close();
  await cluster?.close();
});

it('calls a host slow while its peer is there, and down only when that has ended', async () => {
  const slow = voters.at(-1)!;
  const events = () => other.holdfast('events');
  process.kill(slow.nodePid!, 'SIGSTOP');
  try {
    await until('the event', async () => (await events()).includes(`Host ${slow.name} runs, but`));
    await page.getByText('3 of 4 hosts up, 1 slow').waitFor();
    expect((await events()) + (await other.holdfast('status'))).not.toMatch(/\bdown\b/);
  } finally {
    await slow.killNode();
  }
  await until('the event', async () => (await events()).includes(`Host ${slow.name} is down`));
});

it('shows neither an old load nor a number of volumes that nobody can tell', async () => {
  await page.getByText('operations a second').waitFor();
  await Promise.all(voters.slice(0, -1).map((peer) => peer.killNode()));
  await page.getByText('volumes unknown').waitFor();
  await page.getByText('operations a second').waitFor({ state: 'detached' });
  expect(await other.status()).not.toHaveProperty('volumes');
});
