/** What hooks need of a Docker Engine, or of Kubernetes. */
import type { HookLabels, MisplacedLabels } from './labels.ts';

/** A container, or a pod, of this host. */
export interface HookContainer {
  /** No other one ever has it. */
  readonly id: string;
  /** For people, such as "container db". */
  readonly name: string;
  readonly labels: HookLabels;
  /** Where people also write hooks, by mistake. */
  readonly misplaced?: MisplacedLabels | undefined;
}

/** Characters that are kept of the end of a hook's output. */
export const HOOK_OUTPUT_MAX = 2_000;

/** How a command has ended. */
export interface HookExit {
  readonly status: number;
  readonly output: string;
}

/** One command. `variable` is NAME=VALUE, for its environment. `signal` ends the wait, and need not end the command. */
export interface HookCommand {
  readonly words: readonly string[];
  readonly variable: string;
  readonly signal: AbortSignal;
}

/** All methods throw outages. */
export interface HookContainers<Container extends HookContainer = HookContainer> {
  /** Whether any of them has a volume. It asks nobody. */
  hasVolumes(): boolean;
  /** Those that run, and have this volume. */
  usersOf(volume: string): Promise<Container[]>;
  /** Undefined when it was removed. One that is stopped may start again. */
  find(id: string): Promise<Container | undefined>;
  /** Throws another error than an outage when the command is refused, and so has not begun. */
  exec(container: Container, command: HookCommand): Promise<HookExit>;
}
