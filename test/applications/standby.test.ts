// @module-tag long
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Site } from '../cluster/sites.ts';
import { until } from '../demo/local-cluster.ts';
import { commandsOf, isShownAs } from '../guides/page.ts';
import { Postgres } from './postgres.ts';
import { Acknowledger } from './processes.ts';

const GUIDE = commandsOf(join(import.meta.dirname, '../../docs/how-to/standby.md'));
/** Commits before each step. */
const COMMITS = 100;

/** A server that commits one row after the other, each with the next number. */
class Shop {
  readonly server: Postgres;
  #writer: Acknowledger | undefined;
  readonly #data: string;
  /** When each row was acknowledged, in milliseconds since the epoch. */
  readonly #history: { readonly atMs: number; readonly row: number }[] = [];

  constructor(site: Site, volume = 'db') {
    this.#data = site.path(volume, 'data');
    this.server = new Postgres(this.#data, Postgres.owner());
  }

  /** The number of the last row that was acknowledged to this writer. */
  get acknowledged(): number {
    return Number(this.#writer?.acknowledged.at(-1));
  }

  /** The same, at an earlier moment. */
  acknowledgedBefore(momentMs: number): number {
    return this.#history.findLast(({ atMs }) => atMs < momentMs)?.row ?? 0;
  }

  async write(): Promise<void> {
    const writer = new Acknowledger(...this.server.interactive());
    this.#writer = writer;
    const feed = (): void => {
      const row = "SELECT coalesce(max(id), 0) + 1, repeat('x', 200) FROM orders";
      writer.child.stdin?.write(`INSERT INTO orders ${row} RETURNING id;\n`);
    };
    writer.child.stdin?.on('error', () => {}); // the server is stopped while we write to it
    writer.child.stdout?.on('data', () => {
      this.#history.push({ atMs: Date.now(), row: this.acknowledged });
      feed();
    });
    feed();
    await this.goesOn();
  }

  async goesOn(): Promise<void> {
    await this.#writer?.atLeast(this.#writer.acknowledged.length + COMMITS);
  }

  /** Starts the server, and counts the rows, of which none may be missing before the last. */
  async open(): Promise<number> {
    // It names a process of this machine, which a server on another site would not find.
    await rm(join(this.#data, 'postmaster.pid'), { force: true });
    await this.server.start();
    const [count, last] = (await this.server.query('SELECT count(*), max(id) FROM orders')).split(
      '|',
    );
    if (count !== last) throw new Error(`${count} rows, of which the last is ${last}`);
    return Number(count);
  }

  async stop(): Promise<void> {
    await this.#writer?.kill();
    await this.server.stop();
  }
}

describe('PostgreSQL with a standby site, by docs/how-to/standby.md', () => {
  let main: Site;
  let other: Site;
  const shops: Shop[] = [];
  const shopAt = (site: Site, volume?: string): Shop => {
    const made = new Shop(site, volume);
    shops.push(made);
    return made;
  };
  let shop: Shop;
  const followed = new Set<string>();

  beforeAll(async () => {
    [main, other] = await Promise.all([Site.start(), Site.start()]);
    const { uid, gid } = Postgres.owner();
    await main.holdfast(
      'volume',
      'create',
      'db',
      '--uid',
      `${uid}`,
      '--gid',
      `${gid}`,
      '--mode',
      '0700',
    );
    await main.holdfast('volume', 'create', 'uploads');
    shop = shopAt(main);
    await shop.server.initialise();
    await shop.server.start();
    await shop.server.query('CREATE TABLE orders (id bigint PRIMARY KEY, text text)');
    await shop.write();
  });
  afterAll(async () => {
    for (const one of shops) await one.stop();
    await Promise.all([main?.cluster.close(), other?.cluster.close()]);
  });

  /** Runs the commands of a section, and checks what they print. Returns what the last has printed. */
  async function follow(section: string): Promise<string> {
    let printed = '';
    for (const { at, text, shown, place } of GUIDE.filter((one) => one.section === section)) {
      const line = text.endsWith('TOKEN --peer host1:7400')
        ? (/holdfast mirror join .*/.exec(printed)?.[0] ?? '')
        : text;
      printed = await (at === 'host1' ? main : other).holdfast(...line.split(' ').slice(1));
      const lines = printed.split('\n');
      const missing = shown.filter((one) => !lines.some((each) => isShownAs(one, each)));
      expect(missing, `${place} printed ${printed}`).toEqual([]);
      followed.add(place);
    }
    return printed;
  }

  it('is copied while it runs, and a drill starts from the copy', async () => {
    await follow('Pair the clusters');
    await main.holdfast('mirror', 'set', 'shop', '--interval', '2s');
    const before = shop.acknowledged;
    await other.untilSynced('shop');
    await follow('Drill');
    const drill = shopAt(other, 'db-drill');
    expect(await drill.open()).toBeGreaterThanOrEqual(before);
    await drill.server.query('DELETE FROM orders');
    await drill.server.shutDown();
    await shop.goesOn();
  });

  it.each([
    ['Switch over, and lose nothing', () => other],
    ['Switch back', () => main],
  ])('loses no row in: %s', async (section, next) => {
    await shop.server.shutDown();
    await follow(section);
    const { acknowledged } = shop;
    shop = shopAt(next());
    expect(await shop.open()).toBeGreaterThanOrEqual(acknowledged);
    await shop.write();
  });

  let lost: number;

  it('loses no more than the lag with the primary', async () => {
    const before = shop.acknowledged;
    await other.untilSynced('shop');
    await shop.goesOn();
    await shop.stop();
    await main.kill();
    await main.peer.loseMount();
    lost = shop.acknowledged;
    const at = Date.parse(
      /state of (\S+)/.exec(await follow('When the primary is lost'))?.[1] ?? '',
    );
    const owed = shop.acknowledgedBefore(at);
    expect(owed).toBeGreaterThanOrEqual(before);
    shop = shopAt(other);
    expect(await shop.open()).toBeGreaterThanOrEqual(owed);
    await shop.write();
  });

  it('keeps the rows that were not sent, and comes home with those of the standby', async () => {
    await main.revive();
    await main.peer.startMount();
    await until('the split-brain', async () => (await main.mirror('shop'))?.isSplitBrain === true);
    const kept = /'(split-brain-.*)'/.exec(await follow('When it comes back'))?.[1];
    await main.holdfast('volume', 'create', 'unsent', '--from', `db@${kept}`);
    const unsent = shopAt(main, 'unsent');
    expect(await unsent.open()).toBeGreaterThanOrEqual(lost);
    await unsent.server.shutDown();
    await other.untilSynced('shop');
    await shop.server.shutDown();
    await follow('Switch back');
    expect(await shopAt(main).open()).toBeGreaterThanOrEqual(shop.acknowledged);
    expect(followed.size).toBe(GUIDE.length);
  });
});
