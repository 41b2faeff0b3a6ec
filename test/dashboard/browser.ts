/** Chromium for the dashboard's test and its screenshots. */
import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import axe from 'axe-core';
import { type Browser, chromium, type Page } from 'playwright-core';
import type { LocalPeer } from '../demo/local-cluster.ts';

/** Starts the chromium on the PATH. It is told to leave the network alone but for the pages. */
export function startChromium(): Promise<Browser> {
  const executablePath = (process.env['PATH'] ?? '')
    .split(delimiter)
    .map((folder) => join(folder, 'chromium'))
    .find((path) => existsSync(path));
  if (executablePath === undefined)
    throw new Error("there is no chromium on the PATH: 'apt-get install chromium'");
  const args = [
    '--disable-gpu',
    '--disable-quic',
    '--disable-lcd-text',
    '--disable-background-networking',
  ];
  return chromium.launch({ executablePath, args });
}

/** A page in a browser of its own, which accepts the peer's certificate. */
export async function newPage(browser: Browser): Promise<Page> {
  const page = await browser.newPage({
    ignoreHTTPSErrors: true,
    reducedMotion: 'reduce',
    viewport: { width: 1440, height: 900 },
  });
  // Only what never comes is waited for so long: a busy machine is no failure.
  page.setDefaultTimeout(60_000);
  return page;
}

/** Starts a peer's dashboard, and signs in there as the admin ana. */
export async function signedInPage(browser: Browser, peer: LocalPeer): Promise<Page> {
  peer.startDashboard();
  const page = await newPage(browser);
  await page.goto(await peer.dashboardLink('--name=ana'));
  await page.getByRole('button', { name: 'Sign out' }).waitFor();
  return page;
}

/** Goes to a path of the dashboard, and resolves when its content is there. */
export async function visit(page: Page, path: string): Promise<void> {
  await page.evaluate(`new Promise((drawn) => {
    location.hash = ${JSON.stringify(path)};
    requestAnimationFrame(() => requestAnimationFrame(drawn));
  })`);
  await page.getByRole('heading', { level: 1 }).waitFor();
  await page.locator('[aria-busy]').first().waitFor({ state: 'detached' });
}

/** What axe finds serious or critical on the page as it is, a line each. */
export async function seriousFindings(page: Page): Promise<string[]> {
  if (!(await page.evaluate("'axe' in window"))) await page.evaluate(axe.source);
  // After a change of theme, axe would judge colours that are halfway between the two.
  await page.evaluate(`(async () => {
    const fading = () => document.getAnimations().filter((one) => one instanceof CSSTransition);
    while (fading().length > 0) await Promise.allSettled(fading().map((one) => one.finished));
  })()`);
  const { violations } = await page.evaluate<axe.AxeResults>(
    "axe.run({ resultTypes: ['violations'], preload: false })",
  );
  return violations
    .filter(({ impact }) => impact === 'serious' || impact === 'critical')
    .flatMap(({ id, nodes }) => nodes.map((node) => `${id}: ${node.html} ${node.failureSummary}`));
}
