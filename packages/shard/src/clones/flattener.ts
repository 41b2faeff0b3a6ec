/** Flattens clones and rolled back volumes, while this peer leads the shard. */
import { FlattenPlanner, type StateSource } from '@holdfast/metadata';
import type { Command, CommandResult, Operation, OperationName } from '@holdfast/protocol';
import type { Rounds, Workers } from '@holdfast/runtime';
import { refusalOf } from '../refusals.ts';

/** What {@link Flattener} works with. */
export interface FlattenerOptions {
  readonly state: StateSource;
  /** Proposes an internal operation. Rejects if this peer is no longer the leader, or its disk is nearly full. */
  readonly propose: (operation: Operation) => Promise<CommandResult>;
  readonly workers: Workers;
}

/** Operations that make a tree with a base. */
const MAKE_TREES: ReadonlySet<OperationName> = new Set<OperationName>([
  'clone-volume',
  'clone-remote',
  'rollback-volume',
]);

/** Other operations after which a tree may need flattening, or no longer wait for it. */
const CHANGE_BASES: ReadonlySet<OperationName> = new Set<OperationName>([
  'remove-snapshot',
  'destroy-volume',
  'note-loan',
  'raise-level',
]);

/** Milliseconds from such an operation to the work. What a series of them makes needless is never begun. */
const GATHER_MS = 500;
const RETRY_MS = 2_000;
/** Nothing is found by a timer, so this is only a safeguard. */
const IDLE_MS = 3_600_000;

/** It rests as long as each step took, which leaves clients at least half of the shard's time. */
export class Flattener {
  readonly #options: FlattenerOptions;
  readonly #rounds: Rounds;
  /** Undefined while this peer does not lead. */
  #planner: FlattenPlanner | undefined;

  constructor(options: FlattenerOptions) {
    this.#options = options;
    this.#rounds = options.workers.add('flatten', RETRY_MS, () => this.#round());
  }

  /** Goes on where the last leader has stopped. Called when this peer becomes the leader. */
  start(): void {
    this.#planner = new FlattenPlanner(this.#options.state);
    this.#rounds.start();
  }

  /** Stops after the current step. */
  stop(): Promise<void> {
    this.#planner = undefined;
    return this.#rounds.stop();
  }

  /** Called for each applied command. */
  applied({ operation: { op } }: Command): void {
    if (this.#planner === undefined || !(MAKE_TREES.has(op) || CHANGE_BASES.has(op))) return;
    this.#planner.lookAgain(MAKE_TREES.has(op));
    this.#rounds.wakeIn(GATHER_MS);
  }

  async #round(): Promise<number> {
    const startMs = performance.now();
    const step = await this.#planner?.next();
    if (step === undefined) return IDLE_MS;
    const result = await this.#options.propose(step);
    if (!result.ok) throw refusalOf(result);
    return performance.now() - startMs;
  }
}
