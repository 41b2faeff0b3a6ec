/** Finds the events by which the cluster's health differs from what was said of it last. */
import { type ClusterEvent, type NewEvent, sentence } from './event.ts';

const HEALTH_TOPIC = 'health';
const BEGAN = 'reason.began';

/** One reason of the status. */
export interface HealthReason {
  readonly code: string;
  readonly level: 'warning' | 'error';
  readonly message: string;
  readonly fix: string;
  readonly host?: string | undefined;
  readonly volume?: string | undefined;
}

/** One look at the status. */
export interface HealthLook {
  readonly health: 'ok' | 'warning' | 'error';
  readonly reasons: readonly HealthReason[];
  /** Without a leader many reasons cannot be seen, so none counts as ended. */
  readonly hasLeader: boolean;
  /** Hosts that did not answer. No reason about them counts as ended either. */
  readonly silentHosts: readonly string[];
}

const HEALTH_TEXTS = {
  ok: 'The cluster is healthy.',
  warning: 'The health of the cluster is warning: it works, but needs attention.',
  error: 'The health of the cluster is error: some operations fail.',
} as const;

/**
 * The events that bring the record up to date: the health, then reasons that begin, then those that end. Reasons with the
 * same code and subject count as one.
 *
 * @param latest The last event of each topic. A cluster without one is taken to have been healthy.
 */
export function healthEvents(
  look: HealthLook,
  latest: ReadonlyMap<string, ClusterEvent>,
): NewEvent[] {
  const present = Map.groupBy(look.reasons, ({ code, host, volume }) =>
    [code, host, volume].filter((part) => part !== undefined).join(' '),
  );
  const begun = [...present]
    .filter(([topic]) => latest.get(topic)?.kind !== BEGAN)
    .flatMap(([topic, [first, ...others]]) => (first ? [began(topic, first, others.length)] : []));
  const over = [...latest]
    .filter(([topic, { kind }]) => kind === BEGAN && !present.has(topic))
    .filter(([, { host = '' }]) => look.hasLeader && !look.silentHosts.includes(host))
    .map(([, event]) => ended(event));
  return [...changedHealth(look.health, latest.get(HEALTH_TOPIC)), ...begun, ...over];
}

function changedHealth(health: HealthLook['health'], last: ClusterEvent | undefined): NewEvent[] {
  const kind = `health.${health}`;
  if (kind === (last?.kind ?? 'health.ok')) return [];
  const level = health === 'ok' ? 'info' : health;
  return [{ kind, level, text: HEALTH_TEXTS[health], topic: HEALTH_TOPIC }];
}

function began(topic: string, reason: HealthReason, others: number): NewEvent {
  const { level, message, fix, host, volume } = reason;
  const text = sentence(others === 0 ? message : `${message} (and ${others} more like it)`);
  return { kind: BEGAN, level, text, fix, host, volume, topic };
}

function ended({ text, host, volume, topic }: ClusterEvent): NewEvent {
  return { kind: 'reason.ended', level: 'info', text: `Resolved: ${text}`, host, volume, topic };
}
