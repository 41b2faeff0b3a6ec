/** `pnpm bench --move-in`: a shop with PostgreSQL and uploads leaves GlusterFS, and its stop is compared with that of rsync. */
import { randomBytes } from 'node:crypto';
import { chownSync, mkdirSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { stopReason } from '@holdfast/host/stop-signal';
import type { MovedIn } from '../../packages/volume-jobs/src/move-in/move-in.ts';
import { installPrograms } from '../../scripts/debian-packages.ts';
import { Postgres } from '../applications/postgres.ts';
import { Acknowledger, command } from '../applications/processes.ts';
import type { LocalPeer } from '../demo/local-cluster.ts';
import { glusterfs } from './against/glusterfs.ts';
import { MeasuredPlace } from './against/place.ts';
import { withCluster } from './cluster.ts';

/** The options of each type of volume. */
export const MOVED_TYPES = { file: [], block: ['--type', 'block', '--size', '20G'] } as const;
export type VolumeType = keyof typeof MOVED_TYPES;

const UPLOADS_PER_DIRECTORY = 400;
const UPLOAD_BYTES = 4_096;
/** What the shop does between the pass before a stop and the stop. */
const BEFORE_STOP = { commits: 200, uploads: 20 };
/** Milliseconds between two commits, so that the shop leaves the machine to the copies. */
const COMMIT_PAUSE_MS = 20;
/** Milliseconds after which GlusterFS has forgotten the attributes that the last copy has asked for. */
const CACHE_MS = 2_000;
/** The second brings along what a move does: hard links, ACLs, extended attributes and holes. */
const RSYNC = { plain: '-a', whole: '-aHAXS' } as const;

/** A database that commits all the time, and a directory of uploads. */
class Shop {
  readonly acknowledged: string[] = [];
  readonly #directory: string;
  readonly #database: Postgres;
  #writer: Acknowledger | undefined;
  #rows = 0;
  #uploads = 0;

  constructor(directory: string) {
    this.#directory = directory;
    this.#database = new Postgres(join(directory, 'db'), Postgres.owner());
  }

  async fill(uploads: number): Promise<void> {
    const { uid, gid } = Postgres.owner();
    chownSync(this.#directory, uid, gid);
    await Promise.all([this.#database.initialise('--no-sync'), this.#upload(uploads)]);
    await this.#database.start();
    await this.#database.query('CREATE TABLE orders (id bigint PRIMARY KEY, text text)');
    await this.#database.shutDown();
  }

  async open(): Promise<void> {
    await this.#database.start();
    const writer = new Acknowledger(...this.#database.interactive());
    this.#writer = writer;
    const commit = (): void => {
      const row = `(${++this.#rows}, repeat('x', 200))`;
      writer.child.stdin?.write(`INSERT INTO orders VALUES ${row} RETURNING id;\n`);
    };
    writer.child.stdin?.on('error', () => {}); // the server is stopped while it is written to
    writer.child.stdout?.on('data', () => setTimeout(commit, COMMIT_PAUSE_MS));
    commit();
  }

  /** Does the same work before each stop. */
  async workAndStop(): Promise<void> {
    const writer = this.#writer;
    await writer?.atLeast(writer.acknowledged.length + BEFORE_STOP.commits);
    await this.#upload(BEFORE_STOP.uploads);
    await this.#database.shutDown();
    await writer?.kill();
    this.acknowledged.push(...(writer?.acknowledged ?? []));
  }

  async close(): Promise<void> {
    await this.#writer?.kill();
    await this.#database.stop();
  }

  async #upload(count: number): Promise<void> {
    const end = this.#uploads + count;
    const uploader = async (): Promise<void> => {
      while (this.#uploads < end) {
        const number = this.#uploads++;
        const folder = join(
          this.#directory,
          'uploads',
          String(Math.floor(number / UPLOADS_PER_DIRECTORY)),
        );
        if (number % UPLOADS_PER_DIRECTORY === 0) mkdirSync(folder, { recursive: true });
        await writeFile(join(folder, `${number}.jpg`), randomBytes(UPLOAD_BYTES));
      }
    };
    await Promise.all(Array.from({ length: 4 }, uploader));
  }
}

/** What the move into one type of volume has shown. Times are seconds. */
export interface MoveFigures {
  readonly type: VolumeType;
  readonly firstPass: number;
  /** What the pass before the stop has said of it. */
  readonly announced: number;
  readonly stop: number;
  readonly rsync: Readonly<Record<keyof typeof RSYNC, number>>;
  readonly acknowledgedRows: number;
  readonly lostRows: number;
}

async function secondsOf(work: () => Promise<unknown>): Promise<number> {
  await sleep(CACHE_MS);
  const beganMs = performance.now();
  await work();
  return (performance.now() - beganMs) / 1_000;
}

async function attached(peer: LocalPeer, name: string): Promise<AsyncDisposable> {
  await peer.holdfast('volume', 'attach', name);
  return {
    async [Symbol.asyncDispose]() {
      await peer.holdfast('volume', 'detach', name);
    },
  };
}

/** How many acknowledged rows the database in a volume lacks. Throws if any file differs from the source's. */
async function lostRowsIn(
  peer: LocalPeer,
  name: string,
  source: string,
  shop: Shop,
): Promise<number> {
  await using held = new AsyncDisposableStack();
  held.use(await attached(peer, name));
  await command('diff', ['-r', source, join(peer.mountPath, name)]);
  const database = new Postgres(join(peer.mountPath, name, 'db'), Postgres.owner());
  held.defer(() => database.shutDown().then(() => database.stop()));
  await database.start();
  const present = new Set((await database.query('SELECT id FROM orders')).split('\n'));
  return shop.acknowledged.filter((id) => !present.has(id)).length;
}

/** The shop is stopped twice, once for each way to call rsync. Each timed pass follows one that ran while the shop was open. */
async function moveShop(
  peer: LocalPeer,
  source: string,
  shop: Shop,
  type: VolumeType,
): Promise<MoveFigures> {
  const [moved, synced] = [`moved-${type}`, `synced-${type}`];
  const pass = async (...options: readonly string[]): Promise<MovedIn> =>
    JSON.parse(
      await peer.holdfast('--json', 'volume', 'move-in', moved, source, '--engine', '', ...options),
    );
  // Status 24 says that a file has vanished. The copy is made durable, as that of a move is.
  const script = 'rsync "$0" --delete "$1/" "$2/" || [ $? = 24 ] && sync -f "$2"';
  const rsync = (flags: string): Promise<string> =>
    command('sh', ['-c', script, flags, source, join(peer.mountPath, synced)]);
  await using held = new AsyncDisposableStack();
  await peer.holdfast('volume', 'create', synced, ...MOVED_TYPES[type]);
  held.use(await attached(peer, synced));

  await shop.open();
  const firstPass = await secondsOf(() => pass(...MOVED_TYPES[type]));
  console.error(`${type}: the first pass took ${firstPass.toFixed(1)} s`);
  await rsync(RSYNC.plain);
  await shop.workAndStop();
  const plain = await secondsOf(() => rsync(RSYNC.plain));

  await shop.open();
  await rsync(RSYNC.plain);
  const { stopSeconds: announced = 0 } = await pass();
  await shop.workAndStop();
  const stop = await secondsOf(() => pass('--finish'));
  const whole = await secondsOf(() => rsync(RSYNC.whole));
  const rows = {
    acknowledgedRows: shop.acknowledged.length,
    lostRows: await lostRowsIn(peer, moved, source, shop),
  };
  return { type, firstPass, announced, stop, rsync: { plain, whole }, ...rows };
}

/** Starts GlusterFS and a cluster, and moves the shop into a volume of each type. */
export async function measureMoves(
  { uploads, peers, types }: { uploads: number; peers: number; types: readonly VolumeType[] },
  stop: AbortSignal = new AbortController().signal,
): Promise<MoveFigures[]> {
  await using held = new AsyncDisposableStack();
  const place = held.adopt(new MeasuredPlace(stop), (one) => one.close());
  await place.connect();
  const source = await glusterfs.start(place);
  const shop = held.adopt(new Shop(source), (one) => one.close());
  console.error(`filling GlusterFS with a database and ${uploads} uploads`);
  await shop.fill(uploads);
  return await withCluster(peers, async (cluster) => {
    const figures: MoveFigures[] = [];
    for (const type of types) figures.push(await moveShop(cluster.peer(0), source, shop, type));
    return figures;
  });
}

/** Installs what is missing, measures with three peers, and returns a table in Markdown. */
export async function moveTable(uploads: number, types: readonly VolumeType[]): Promise<string> {
  const programs = {
    ...glusterfs.packages,
    rsync: 'rsync',
    postgresql: '/usr/lib/postgresql/*/bin/initdb',
  };
  installPrograms(programs, {
    why: 'to measure a move',
    say: console.error,
    refuse: (sentence) => {
      throw new Error(sentence);
    },
  });
  // Ctrl-C ends the programs that it waits for, and it then cleans up.
  const stop = stopReason((signal) => `stopped by ${signal}`);
  const all = await measureMoves({ uploads, peers: 3, types }, stop);
  const row = (title: string, cell: (one: MoveFigures) => string): string =>
    `| ${title} | ${all.map(cell).join(' | ')} |`;
  return [
    row(`PostgreSQL and ${uploads} uploads`, ({ type }) => `${type} volume`),
    `|---|${'--:|'.repeat(all.length)}`,
    row('first pass, s', ({ firstPass }) => firstPass.toFixed(1)),
    row('stop as announced, s', ({ announced }) => String(announced)),
    row('stop with `move-in --finish`, s', ({ stop }) => stop.toFixed(1)),
    row(`stop with \`rsync ${RSYNC.whole}\`, s`, ({ rsync }) => rsync.whole.toFixed(1)),
    row(`stop with \`rsync ${RSYNC.plain}\`, s`, ({ rsync }) => rsync.plain.toFixed(1)),
    row('rows lost', ({ lostRows, acknowledgedRows }) => `${lostRows} of ${acknowledgedRows}`),
  ].join('\n');
}
