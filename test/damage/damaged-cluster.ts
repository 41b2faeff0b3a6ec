/** Peers with mounts and a tree of everything; one of them is damaged, started and looked at. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { DirectorySource } from '@holdfast/file-tree';
import { type LocalCluster, type LocalPeer, until } from '../demo/local-cluster.ts';
import { seeded } from '../posix/support/random-use.ts';
import { makeSampleTree } from '../trees/sample-tree.ts';
import { type Seen, seeTree } from '../trees/whole-tree.ts';
import { type DamagedPart, strike } from './strokes.ts';

const SMALL_FILES = 100;
/** Bytes up to which a write rides in the metadata at first. */
const INLINE_BYTES = 32 * 1024;
/** Milliseconds for a damaged peer to be whole again. */
const WHOLE_MS_MAX = 120_000;

/** What is damaged, and who is told of it before it happens. */
export interface Blow {
  readonly seed: number;
  readonly parts: readonly DamagedPart[];
  readonly tell: (what: string) => void;
}

/** A cluster of three, or of one, with a tree in one of its volumes, of which it is known how it must look. */
export class DamagedCluster {
  readonly #cluster: LocalCluster;
  readonly #volume: string;
  readonly #right: ReadonlyMap<string, Seen>;

  private constructor(cluster: LocalCluster, volume: string, right: ReadonlyMap<string, Seen>) {
    this.#cluster = cluster;
    this.#volume = volume;
    this.#right = right;
  }

  /** Makes the tree in a volume that is there. */
  static async of(cluster: LocalCluster, volume: string, seed: number): Promise<DamagedCluster> {
    await until('all copies of all', () => isSettled(cluster));
    const tree = join(cluster.peer(0).mountPath, volume, 'tree');
    mkdirSync(tree);
    makeTree(tree, seeded(seed));
    execFileSync('sync', ['-f', tree]);
    return new DamagedCluster(cluster, volume, await seeTree(new DirectorySource(tree)));
  }

  /**
   * Stops a peer, damages its directory, starts it (or joins it again), and has it lead if it can. Answers
   * what any host then showed that was wrong; errors pass until the peer is whole, which it must become by
   * itself. Throws when it does not, or does not start.
   */
  async strike({ seed, parts, tell }: Blow): Promise<readonly string[]> {
    const random = seeded(seed);
    const victim = this.#cluster.peer(random(this.#cluster.peers.length));
    await (random(2) === 0 ? victim.killNode() : victim.stopNode());
    for (let count = 1 + random(3); count > 0; count--) {
      const part = parts[random(parts.length)] as DamagedPart;
      tell(`${seed} ${victim.name}: ${strike(victim.dataDirectory, part, random) ?? 'nothing'}`);
    }
    victim.startNode();
    await this.#readyOrJoined(victim, tell);
    const leader = await this.#cluster.leaderOf(this.#volume);
    if (leader !== victim) await leader.killNode();
    const wrong = await this.#lookFromAll('may fail');
    if (leader !== victim) leader.startNode();
    await leader.ready();
    await until('all copies are whole', () => this.#isWhole(), WHOLE_MS_MAX);
    return [...wrong, ...(await this.#lookFromAll('must answer'))];
  }

  /** A peer that has lost its log or identity may not go on as itself: it says so, and its advice is followed. */
  async #readyOrJoined(victim: LocalPeer, tell: Blow['tell']): Promise<void> {
    try {
      await victim.ready();
    } catch (error) {
      if (!/join (the cluster )?again|run 'holdfast join'/.test(victim.log('node'))) throw error;
      tell(`${victim.name} joins again, as it was told to`);
      await this.#cluster.rejoin(victim);
      await until('all copies are there again', () => this.#isWhole(), WHOLE_MS_MAX);
    }
  }

  async #isWhole(): Promise<boolean> {
    const missing = await this.#cluster.metric('holdfast_repair_missing_chunks');
    return missing === 0 && (await isSettled(this.#cluster));
  }

  /** What each host shows, apart from what is right. */
  async #lookFromAll(how: 'may fail' | 'must answer'): Promise<string[]> {
    await this.#forget();
    const looks = this.#cluster.peers.map(async ({ name, mountPath }) => {
      try {
        const seen = await seeTree(new DirectorySource(join(mountPath, this.#volume, 'tree')));
        return differences(this.#right, seen).map((one) => `${name}: ${one}`);
      } catch (error) {
        return how === 'may fail' ? [] : [`${name}: ${String(error)}`];
      }
    });
    return (await Promise.all(looks)).flat();
  }

  /** A change by another host makes each host ask the cluster again. */
  async #forget(): Promise<void> {
    const { peers } = this.#cluster;
    for (const { mountPath } of [...peers, ...peers.slice(0, 2)])
      await writeFile(join(mountPath, this.#volume, 'stamp'), String(performance.now()));
  }
}

/** One peer alone is never as healthy as it could be. */
async function isSettled(cluster: LocalCluster): Promise<boolean> {
  return cluster.peers.length === 1 || cluster.settled();
}

function makeTree(tree: string, random: (below: number) => number): void {
  const sample = join(tree, 'sample');
  mkdirSync(sample);
  makeSampleTree(sample);
  for (let i = 0; i < SMALL_FILES; i++) {
    const directory = join(tree, `d${i % 10}`);
    mkdirSync(directory, { recursive: true });
    const bytes = Buffer.alloc(random(i % 8 === 0 ? 4 * INLINE_BYTES : 2_000), `${i}-`);
    writeFileSync(join(directory, `f${i}`), bytes);
  }
}

function differences(right: ReadonlyMap<string, Seen>, seen: ReadonlyMap<string, Seen>): string[] {
  const paths = new Set([...right.keys(), ...seen.keys()]);
  return [...paths]
    .filter((path) => !isDeepStrictEqual(right.get(path), seen.get(path)))
    .map((path) => `${path} ${seen.has(path) ? 'is wrong' : 'is gone'}`);
}
