/** How fast hosts read an application's files while all of them keep making files in one directory beside these. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { LocalCluster } from '../demo/local-cluster.ts';

/** Files in a second, of all hosts together. */
interface SharedDirectoryFigures {
  readonly madePerSecond: number;
  readonly readPerSecond: number;
}

const PAGE = Buffer.alloc(4096, 'y');
const CODE_FILES = 50;
/** Milliseconds between the files that a host makes. */
const PAUSE_MS = 200;
/** Milliseconds until the directory is no-cache, and for which files are counted. */
const SETTLE_MS = 8_000;
const MEASURE_MS = 8_000;

/** On each host one program reads, and one makes files. */
export async function measureSharedDirectory(
  cluster: LocalCluster,
  name: string,
): Promise<SharedDirectoryFigures> {
  const volume = await cluster.volume(name);
  for (const directory of ['code', 'uploads']) mkdirSync(join(volume, directory));
  for (let file = 0; file < CODE_FILES; file++) writeFileSync(join(volume, `code/${file}`), PAGE);
  const fromMs = performance.now() + SETTLE_MS;
  const perSecond = async (act: (root: string, host: string, turn: number) => Promise<unknown>) => {
    let count = 0;
    const hosts = cluster.peers.map(async (peer) => {
      for (let turn = 0; performance.now() < fromMs + MEASURE_MS; turn++) {
        await act(join(peer.mountPath, name), peer.name, turn);
        if (performance.now() > fromMs) count += 1;
      }
    });
    await Promise.all(hosts);
    return Math.round((count * 1000) / MEASURE_MS);
  };
  const [madePerSecond, readPerSecond] = await Promise.all([
    perSecond((root, host, turn) =>
      Promise.all([writeFile(join(root, `uploads/${host}.${turn}`), PAGE), sleep(PAUSE_MS)]),
    ),
    perSecond((root, _, turn) => readFile(join(root, `code/${turn % CODE_FILES}`))),
  ]);
  return { madePerSecond, readPerSecond };
}
