/** How fast a host is that comes second to a volume: when it reads what the first has made, and when it works beside it. */
import * as fs from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { LocalCluster } from '../demo/local-cluster.ts';

const PAGE = Buffer.alloc(4096, 'y');
/** Files of a directory that is read, and of one that is only listed. */
const FILES = 3_000;
const LISTED = 10_000;
/** Milliseconds for which each workload runs at most. */
const MEASURE_MS = 2_000;
/** Turns of 0.1 s until a host has the volume cached, or holds its directory. */
const SETTLE_TURNS = 30;

/** Operations in a second, by workload. */
type Rates = Record<string, number>;

/** One round, in a new volume. */
export async function measureSecondHost(cluster: LocalCluster, name: string): Promise<Rates> {
  const first = await cluster.volume(name);
  const second = join(cluster.peer(1).mountPath, name);
  for (const directory of ['code', 'input', 'large', 'first', 'second'])
    fs.mkdirSync(`${first}/${directory}`);
  for (const directory of ['code', 'input'])
    for (let i = 0; i < FILES; i++) fs.writeFileSync(`${first}/${directory}/${i}`, PAGE);
  for (let i = 0; i < LISTED; i++) fs.writeFileSync(`${first}/large/${i}`, '');
  fs.symlinkSync('code', `${first}/current`);
  await settle(() => fs.statSync(`${second}/code`));
  const rates = reading(second);
  for (const [workload, act] of Object.entries(changes(second))) {
    await settle((turn) => {
      fs.writeFileSync(`${first}/first/${turn}`, PAGE);
      fs.writeFileSync(`${second}/second/${turn}`, PAGE);
    });
    rates[workload] = perSecond(act);
  }
  return rates;
}

function reading(root: string): Rates {
  fs.readdirSync(`${root}/large`);
  return {
    'stat, the first time': perSecond((i) => fs.statSync(`${root}/code/${i}`), Infinity),
    'read 4 KiB files, the first time': perSecond((i) => fs.readFileSync(`${root}/code/${i}`)),
    'stat through a symbolic link': perSecond(() => fs.statSync(`${root}/current/0`)),
    'look for absent names in a listed directory': perSecond((i) =>
      fs.existsSync(`${root}/large/no-${i}`),
    ),
    'list 10,000 names again': perSecond(() => fs.readdirSync(`${root}/large`)),
  };
}

function changes(root: string): Record<string, (turn: number) => void> {
  const own = `${root}/second`;
  return {
    'copy files from a shared directory': (i) =>
      fs.writeFileSync(`${own}/copy-${i}`, fs.readFileSync(`${root}/input/${i}`)),
    'write a file that is already removed': () => {
      const file = fs.openSync(`${own}/temporary`, 'w');
      fs.unlinkSync(`${own}/temporary`);
      fs.writeSync(file, PAGE);
      fs.closeSync(file);
    },
    'write, link and unlink, as git does': (i) => {
      fs.writeFileSync(`${own}/new`, PAGE);
      fs.linkSync(`${own}/new`, `${own}/object-${i}`);
      fs.unlinkSync(`${own}/new`);
    },
  };
}

function perSecond(act: (turn: number) => unknown, forMs = MEASURE_MS): number {
  const beganAtMs = performance.now();
  let turns = 0;
  while (turns < FILES && performance.now() - beganAtMs < forMs) act(turns++);
  return Number(((turns * 1000) / (performance.now() - beganAtMs)).toPrecision(3));
}

async function settle(act: (turn: number) => unknown): Promise<void> {
  for (let turn = 0; turn < SETTLE_TURNS; turn++) {
    act(turn);
    await sleep(100);
  }
}
