/**
 * What is said about the commands that containers run around a scheduled snapshot. No command is ever among it: a host takes
 * that from the container itself. Since feature level 3.
 */
import type { VolumeNumber } from '../ids.ts';

/** In milliseconds. */
export const HOOK_TIMES = {
  /** That the leader keeps a call waiting for news. */
  pollMs: 4_000,
  /** Without a word, after which a driver, a leader or the taker of a snapshot counts as gone. */
  silentMs: 12_000,
  /** That a container may allow one hook. */
  limitMsMax: 600_000,
} as const;

/** Characters of what is said of a failure. */
export const HOOK_FAILURE_MAX = 500;

/** What a volume's hooks did at its last scheduled snapshot. */
export interface VolumeHooks {
  /** The hosts whose containers had hooks. If one of them does not answer the next time, that is a failure. */
  readonly hosts: readonly string[];
  readonly failure?: string;
  /** ISO 8601. */
  readonly failedAt?: string;
}

/** From the taker of a snapshot. `begin` and `hold` are repeated, and keep the request alive. */
export interface HookWish {
  /** A UUID. */
  readonly id: string;
  readonly volume: VolumeNumber;
  readonly step: 'begin' | 'hold' | 'end';
}

/** `none`: no container has hooks, and the request is over. `ready`: the pre hooks have ended. */
export interface HookProgress {
  readonly state: 'none' | 'waiting' | 'ready';
  /** The failure of a pre hook whose container wants no snapshot then. */
  readonly refusal?: string;
}

/** A driver is to run the pre hooks of a volume's containers, and their post hooks once this is no longer asked. */
export interface HookOrder {
  readonly id: string;
  readonly volume: string;
}

/** How far a driver is with an order. */
export interface HookRun extends HookOrder {
  readonly state: 'pre' | 'ready' | 'post' | 'done';
  /** Absent until the containers are known, and if the engine does not tell them. */
  readonly hasHooks?: boolean | undefined;
  readonly failure?: string | undefined;
  /** See {@link HookProgress}. */
  readonly refusal?: string | undefined;
}

/** From a driver. `driver` is a UUID of its process. */
export interface HookReport {
  readonly host: string;
  readonly driver: string;
  readonly runs: readonly HookRun[];
}
