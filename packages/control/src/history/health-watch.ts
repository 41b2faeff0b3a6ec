/** Notes as events when the health changes, and when its reasons begin and end. */
import type { NewEvent } from '@holdfast/history/events/event';
import { type HealthLook, healthEvents } from '@holdfast/history/events/health-events';
import type { EventOutbox } from '@holdfast/history/events/outbox';
import { HISTORY_LIMITS } from '@holdfast/history/limits';
import { SYSTEM_SHARD } from '@holdfast/protocol';
import type { Rounds, Workers } from '@holdfast/runtime';
import type { ClusterStatus } from '../health/status.ts';
import type { PeerHistory } from './peer-history.ts';

/** Milliseconds between two looks at the status, which asks every peer. */
const LOOK_MS = 15_000;
/** Milliseconds after which a change must still be there to count. An election or a restart is over by then. */
const CONFIRM_MS = 5_000;

/** What {@link HealthWatch} works with. */
export interface HealthWatchOptions {
  readonly history: Pick<PeerHistory, 'isFirstLiving' | 'store'>;
  readonly status: () => Promise<ClusterStatus>;
  readonly outbox: EventOutbox;
  readonly workers: Workers;
}

/**
 * Runs on every peer, and looks on one: the first living one of those that keep the history. That needs no election, so it
 * works without a quorum. Its successor finds in the events what was said already.
 */
export class HealthWatch {
  readonly #options: HealthWatchOptions;
  readonly #rounds: Rounds;
  /** The changes that the last look has found. */
  #unconfirmed = new Set<string>();

  constructor(options: HealthWatchOptions) {
    this.#options = options;
    this.#rounds = options.workers.add('health-events', LOOK_MS, this.#round.bind(this));
  }

  start(): void {
    // The other peers need time to report, and their events to arrive.
    this.#rounds.start(HISTORY_LIMITS.silentMs);
  }

  async close(): Promise<void> {
    await this.#rounds.stop();
  }

  async #round(): Promise<number> {
    const { history, status, outbox } = this.#options;
    const seen = this.#unconfirmed;
    this.#unconfirmed = new Set();
    if (!(await history.isFirstLiving())) return CONFIRM_MS;
    const look = lookOf(await status());
    for (const event of healthEvents(look, (await history.store()).events.latestByTopic())) {
      if (seen.has(keyOf(event))) outbox.note(event);
      else this.#unconfirmed.add(keyOf(event));
    }
    return this.#unconfirmed.size > 0 ? CONFIRM_MS : LOOK_MS;
  }
}

function keyOf({ kind, topic }: NewEvent): string {
  return `${kind} ${topic}`;
}

function lookOf({ health, reasons, shards, nodes }: ClusterStatus): HealthLook {
  return {
    health,
    reasons: reasons.flatMap(({ code, severity, message, fix, subject: { kind, name } }) => {
      if (severity === 'info') return [];
      const about = kind === 'host' || kind === 'volume' ? { [kind]: name } : {};
      return [{ code, level: severity, message, fix, ...about }];
    }),
    hasLeader: shards.some(({ shard, leader }) => shard === SYSTEM_SHARD && leader !== 0),
    // A peer that has answered has an epoch.
    silentHosts: nodes.filter(({ epoch }) => epoch === undefined).map(({ name }) => name),
  };
}
