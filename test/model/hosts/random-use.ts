/** Lets several hosts use one volume at random. Now one of them holds it exclusively, now another, now none. */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { InodeNumber, PeerNumber } from '@holdfast/protocol';
import { Random } from '../../simulation/random.ts';
import { Caller } from './caller.ts';
import { History } from './history.ts';
import { TestHost } from './host.ts';
import { KnownInodes } from './known-inodes.ts';
import { ModelChunks } from './model-chunks.ts';
import type { Mistake } from './mount.ts';
import { TestShard } from './shard.ts';
import { inVirtualTime, pause } from './virtual-time.ts';

const HOSTS = 3;
const CALLERS_PER_HOST = 2;
const CALLS = 40;
/** Milliseconds until a host looks again whether it is its turn. */
const TURN_LOOK_MS = 50;

/** What happens to hosts and leaders meanwhile, each once in so many milliseconds; 0: never. */
export interface Faults {
  /** The leader of the shard loses its place. */
  readonly leaderEveryMs: number;
  /** A mount daemon is killed. */
  readonly killEveryMs: number;
  /** A host is cut off, for longer than its lease or not. */
  readonly cutEveryMs: number;
  /** The leader has some part of the volume no-cache, however it is used. */
  readonly uncacheEveryMs: number;
  /** Only one host works at a time, for so long; 0: all do. */
  readonly turnMs: number;
  /** At first all hosts keep changing one directory. */
  readonly isShared?: boolean;
  /** Then they do so as fast as they can. */
  readonly isBusy?: boolean;
  /** At first each host links, removes and writes open files in a directory of its own. */
  readonly withFiles?: boolean;
  /** At first each host works in a directory of its own, and keeps looking into that of another. */
  readonly withReaders?: boolean;
  /** At first each host works in several directories. The leader recalls them all once in so many milliseconds. */
  readonly recallEveryMs?: number;
  /** What all hosts do wrong. */
  readonly mistake?: Mistake;
}

/** Nothing goes wrong. */
export const NO_FAULTS: Faults = {
  leaderEveryMs: 0,
  killEveryMs: 0,
  cutEveryMs: 0,
  uncacheEveryMs: 0,
  turnMs: 0,
};

/** Runs one seed. Undefined when one order explains every answer; else where it ends. */
export function useAtRandom(seed: number, faults = NO_FAULTS): Promise<string | undefined> {
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-hosts-'));
  return inVirtualTime(() => new World(seed, directory, faults).run()).finally(() => {
    rmSync(directory, { recursive: true });
  });
}

class World {
  readonly #faults: Faults;
  readonly #random: Random;
  readonly #shard: TestShard;
  readonly #hosts: readonly TestHost[];
  readonly #callers: readonly Caller[];
  readonly #known = Array.from({ length: HOSTS }, () => new KnownInodes());
  readonly #history = new History(HOSTS * CALLERS_PER_HOST);
  /** Changes are lost that programs were told of, and no host was cut off. */
  #hasLostForNothing = false;
  /** Whose turn it is. */
  #host = 0;
  #isOver = false;
  #onSynced: ((host: number) => void) | undefined;

  constructor(seed: number, directory: string, faults: Faults) {
    this.#faults = faults;
    const random = new Random(seed);
    this.#random = random;
    const chunks = new ModelChunks(random.fork());
    const shard = new TestShard(3, random.fork(), {
      deleteChunks: (gone) => chunks.delete(gone),
      areIntentsLost: faults.mistake === 'forgets-intents',
    });
    shard.lead(1 as PeerNumber);
    this.#shard = shard;
    this.#hosts = Array.from({ length: HOSTS }, (_, index) => {
      const host = `host-${index}`;
      const place = join(directory, host);
      mkdirSync(place);
      const numbers = this.#callersOn(index);
      return new TestHost({
        host,
        mistake: faults.mistake,
        directory: place,
        shard,
        chunks,
        random: random.fork(),
        onLost: (requests) => {
          if (requests.length > 0 && faults.cutEveryMs === 0) this.#hasLostForNothing = true;
          this.#history.lost(numbers, requests);
        },
        onStale: (cutAt) => {
          this.#history.ended(numbers, cutAt);
          for (const number of numbers) this.#callers[number]?.lose();
          this.#known[index]?.forget();
        },
        moment: () => this.#history.moment,
      });
    });
    this.#callers = Array.from({ length: HOSTS * CALLERS_PER_HOST }, (_, number) => {
      const host = this.#hosts[number % HOSTS] as TestHost;
      const known = this.#known[number % HOSTS] as KnownInodes;
      const history = this.#history;
      const onHost = this.#callersOn(number % HOSTS);
      const onSynced = () => this.#onSynced?.(number % HOSTS);
      return new Caller({ number, onHost, onSynced, host, history, known, random: random.fork() });
    });
  }

  #callersOn(host: number): readonly number[] {
    return Array.from({ length: CALLERS_PER_HOST }, (_, index) => host + index * HOSTS);
  }

  async run(): Promise<string | undefined> {
    const faults = this.#faults;
    const disturbing = Promise.all([
      this.#every(faults.leaderEveryMs, () => this.#changeLeader()),
      this.#every(faults.killEveryMs, async () => this.#random.pick(this.#hosts).restart()),
      this.#every(faults.cutEveryMs, () => this.#cutOne()),
      this.#every(faults.uncacheEveryMs, () => this.#uncache()),
      this.#every(faults.recallEveryMs ?? 0, () => this.#shard.recallAll()),
      this.#every(faults.turnMs, async () => {
        this.#host = (this.#host + 1) % HOSTS;
      }),
    ]);
    const tasks = this.#callers.slice(0, HOSTS);
    const lot = this.#random.unit();
    if (faults.isShared === true)
      await Promise.all(tasks.map((caller) => caller.share(faults.isBusy)));
    else if (faults.recallEveryMs !== undefined)
      await Promise.all(tasks.map((caller, host) => caller.runTasks(host)));
    else if (lot < 0.4 || faults.withFiles === true || faults.withReaders === true)
      await Promise.all(tasks.map((caller, host) => caller.moveIn(host, faults)));
    else if (lot < 0.7) await Promise.all(tasks.map((caller, host) => caller.keepLog(host)));
    if (faults.withReaders === true)
      await Promise.all(tasks.map((caller, host) => caller.workAndRead(host)));
    await Promise.all(this.#callers.map((caller, number) => this.#work(caller, number % HOSTS)));
    this.#isOver = true;
    await disturbing;
    await this.#callers[0]?.lookAtAll();
    await Promise.all(this.#hosts.map((host) => host.end()));
    await this.#shard.close();
    if (this.#hasLostForNothing) return 'changes are lost, and no host was cut off';
    return this.#history.unexplained();
  }

  /** Calls follow closely, but for some long pauses in which other hosts have the volume to themselves. */
  async #work(caller: Caller, host: number): Promise<void> {
    const random = this.#random.fork();
    for (let call = 0; call < CALLS; call += 1) {
      await pause(random.chance(0.1) ? random.around(3_000) : random.around(10));
      while (this.#faults.turnMs > 0 && this.#host !== host) await pause(TURN_LOOK_MS);
      await caller.act();
    }
    await caller.close();
  }

  async #every(ms: number, act: () => Promise<void>): Promise<void> {
    if (ms === 0) return;
    const random = this.#random.fork();
    for (;;) {
      await pause(random.around(ms));
      if (this.#isOver) return;
      await act();
    }
  }

  async #changeLeader(): Promise<void> {
    this.#shard.lead(0);
    await pause(this.#random.around(200));
    this.#shard.lead(this.#random.pick(this.#shard.peers));
  }

  async #uncache(): Promise<void> {
    const known = this.#random.pick(this.#known);
    const ino = this.#random.pick(known.newest(6)) as InodeNumber;
    await this.#shard.run({ op: 'stop-caching', ino, isTree: this.#random.chance(0.3) });
    // One of the recent parts may end, which recalls nothing.
    const ending = this.#random.pick(known.newest(6)) as InodeNumber;
    if (this.#random.chance(0.5)) await this.#shard.run({ op: 'resume-caching', ino: ending });
  }

  /** Where hosts take turns, mostly right after an fsync: the shard would have its changes a moment later. */
  async #cutOne(): Promise<void> {
    const isAfterSync = this.#faults.turnMs > 0 && this.#random.chance(0.7);
    const number = isAfterSync ? await this.#nextSync() : undefined;
    const host = this.#hosts[number ?? this.#random.between(0, HOSTS - 1)] as TestHost;
    host.cut(this.#random.chance(0.5));
    await pause(this.#random.around(8_000));
    host.mend();
  }

  /** The host on which an fsync returns next; undefined: none within a turn. */
  #nextSync(): Promise<number | undefined> {
    const synced = new Promise<number>((resolve) => {
      this.#onSynced = resolve;
    });
    return Promise.race([synced, pause(this.#faults.turnMs).then(() => undefined)]);
  }
}
