/** One seed, one world: first everything goes wrong, then nothing does and all must come together. */
import type { Message, ReplicaId } from '@holdfast/raft';
import { CheckFailed } from './checkers/check.ts';
import { SimulatedClock, TICK } from './clock.ts';
import { LostWrites } from './lost-writes.ts';
import { CALM_NETWORK, Network } from './network.ts';
import { firstMembership, type Ground, SimNode } from './node.ts';
import { Observer } from './observer.ts';
import { Random } from './random.ts';
import { calmed, drawSettings, seldomUsed } from './settings.ts';
import { isQuorumWithout, SimulatedClients } from './workload.ts';
import { slipWrongMessage } from './wrong-messages.ts';

/** How long faults last. */
const FAULTY_TICKS = 400;
/** How long clients go on in the healed world; time enough for any election. */
const HEALED_TICKS = 200;
/** How long it may take to work off what is left. A backlog of entries that travel one by one is slow. */
const SETTLE_TICKS_MAX = 3000;

/** Faults beyond Raft's own model, and groups that idle. A world has at most one of them, and only when asked. */
export const EXTRA_FAULTS = ['wrong-messages', 'lost-writes', 'idle'] as const;

/** Options of {@link simulate}. */
export interface WorldOptions {
  readonly fault?: (typeof EXTRA_FAULTS)[number] | undefined;
  /** Gets every event. */
  readonly print?: ((line: string) => void) | undefined;
}

/** How a run ended, when it ended well. */
export interface RunOutcome {
  /** Of every event: equal for equal seeds. */
  readonly hash: number;
  readonly terms: number;
  readonly entries: number;
  readonly reads: number;
  readonly counts: Readonly<Record<string, number>>;
}

/** A broken promise, with what is needed to see it again. */
class SimulationFailed extends Error {
  readonly seed: number;

  constructor(seed: number, { fault }: WorldOptions, cause: unknown) {
    const reason = cause instanceof Error ? cause.message : String(cause);
    const flags = `--seed ${seed}${fault ? ` --fault ${fault}` : ''} --trace`;
    super(`seed ${seed}: ${reason}\n  replay: node test/simulation/run.ts ${flags}`, { cause });
    this.name = 'SimulationFailed';
    this.seed = seed;
  }
}

/** Runs one world to its end. Throws SimulationFailed. */
export function simulate(seed: number, options: WorldOptions = {}): RunOutcome {
  try {
    return new World(seed, options).run();
  } catch (cause) {
    throw new SimulationFailed(seed, options, cause);
  }
}

class World {
  readonly #random: Random;
  readonly #clock = new SimulatedClock();
  readonly #observer: Observer<SimNode>;
  readonly #ground: Ground;
  readonly #nodes: Map<ReplicaId, SimNode>;
  readonly #workload: SimulatedClients;
  /** No clients after the faults. */
  #isSilent = false;

  constructor(seed: number, { fault, print }: WorldOptions) {
    this.#random = new Random(seed);
    const drawn = drawSettings(this.#random.fork());
    const settings = fault === 'idle' ? seldomUsed(drawn) : drawn;
    this.#observer = new Observer<SimNode>(this.#clock, print);
    this.#nodes = this.#observer.nodes;
    const network = new Network(this.#clock, this.#random.fork(), (packet) =>
      this.#nodes.get(packet.message.to)?.receive(packet),
    );
    network.faults = settings.network;
    const lostWrites =
      fault === 'lost-writes'
        ? new LostWrites(this.#clock, this.#observer, new Random(~seed), settings.voters)
        : undefined;
    if (lostWrites) this.#observer.hasLost = (...entry) => lostWrites.hasLost(...entry);
    this.#ground = {
      clock: this.#clock,
      network,
      observer: this.#observer,
      settings,
      lostWrites,
      // In every other world, a third of the replicas run an earlier build.
      ...(fault === 'idle' && { mayIdle: (id) => seed % 2 === 0 || (id + seed) % 3 !== 0 }),
      ...(fault === 'wrong-messages' && { beforeStep: this.#wrongMessages(new Random(~seed)) }),
    };
    const membership = firstMembership(settings.voters);
    for (const id of membership.voters) {
      this.#nodes.set(id, new SimNode(id, membership, this.#ground, this.#random.fork()));
    }
    this.#workload = new SimulatedClients(this.#ground, this.#random.fork(), this.#nodes);
    print?.(JSON.stringify(settings));
  }

  /** With random numbers of its own and without a trace: the world must go on exactly as it does without them. */
  #wrongMessages(random: Random): (node: SimNode, real: Message) => void {
    const { counts } = this.#observer;
    return (node, real) => {
      if (!random.chance(0.05)) return;
      const name = `wrong ${slipWrongMessage(node, real, random)}`;
      counts[name] = (counts[name] ?? 0) + 1;
    };
  }

  run(): RunOutcome {
    try {
      this.#live();
    } catch (error) {
      const limit = this.#ground.lostWrites?.limit;
      if (limit === undefined) throw error;
      this.#observer.count(`limit: ${limit}`);
    }
    const { elections, states, reads, counts, hash } = this.#observer;
    return { hash, terms: elections.count, entries: states.count, reads: reads.answered, counts };
  }

  #live(): void {
    this.#clock.runUntil(FAULTY_TICKS * TICK);
    this.#heal();
    const entriesBefore = this.#observer.states.count;
    if (!this.#isSilent) this.#clock.runUntil(this.#clock.now + HEALED_TICKS * TICK);
    // Enough has happened; now nothing new, and the rest must settle.
    this.#workload.stop();
    const end = this.#clock.now + SETTLE_TICKS_MAX * TICK;
    while (!this.#isConverged()) {
      if (this.#clock.now > end) throw new CheckFailed('convergence', this.#describe());
      this.#clock.runUntil(this.#clock.now + TICK);
    }
    if (!this.#isSilent && this.#observer.states.count === entriesBefore)
      throw new CheckFailed('liveness', 'nothing was committed');
  }

  #heal(): void {
    this.#observer.trace(0, 'heal');
    this.#workload.isOver = true;
    const { network, lostWrites } = this.#ground;
    if (lostWrites) lostWrites.isOver = true;
    network.mend();
    network.faults = CALM_NETWORK;
    this.#ground.settings = calmed(this.#ground.settings);
    // Sometimes one host is gone for good: the others must do without.
    const lost = this.#random.pick([...this.#nodes.values()]);
    const isStateMissing = [...this.#nodes.values()].some(({ isStateLost }) => isStateLost);
    const maySpareOne = this.#random.chance(0.4) && !isStateMissing;
    if (maySpareOne && isQuorumWithout(this.#nodes.values(), lost)) {
      lost.crash();
      lost.isLost = true;
      this.#observer.trace(lost.id, 'lost');
    }
    for (const node of this.#nodes.values()) node.restart();
    // Sometimes no client helps: what was lost must be noticed without new entries behind it.
    this.#isSilent = this.#random.chance(0.3);
    if (this.#isSilent) this.#workload.stop();
    // The next proposal of a world that idles may lie beyond its end.
    else if (this.#ground.mayIdle) this.#workload.addWriter();
  }

  /** One leader, all its living members with its log and its state, no change half done. */
  #isConverged(): boolean {
    const up = [...this.#nodes.values()].filter((node) => node.isUp);
    const leaders = up.filter((node) => node.group.status().role === 'leader');
    if (leaders.length !== 1) return false;
    const leader = leaders[0]!;
    const { lastIndex, membership, isMembershipSettled } = leader.group.status();
    if (!isMembershipSettled || leader.state.index !== lastIndex) return false;
    const members = [...membership.voters, ...membership.learners];
    return members.every((id) => {
      const node = this.#nodes.get(id)!;
      return (
        node.isLost || (node.state.index === lastIndex && node.state.hash === leader.state.hash)
      );
    });
  }

  #describe(): string {
    const lines = [...this.#nodes.values()].map((node) => {
      const status = node.group.status();
      const life = node.isUp ? 'up' : node.isLost ? 'lost' : 'down';
      return `${life} state ${node.state.index} ${JSON.stringify(status)}`;
    });
    return `not converged after healing\n  ${lines.join('\n  ')}`;
  }
}
