/** Tells the cluster's events what a user has done without the admin API. What goes through that, the peer notes itself. */
import type { ClusterClient } from '@holdfast/client';
import { EventOutbox } from '@holdfast/history/events/outbox';
import { historyPeers } from '@holdfast/history/reports/history-peers';
import { REPORT_MS_MAX, routeOfClient } from '@holdfast/history/reports/reporter';

/** What somebody did with a volume. */
export interface AuditedAction {
  readonly user: string;
  readonly kind: string;
  /** The rest of a sentence that begins with the user. Viewers read it, so it names no file. */
  readonly did: string;
  readonly volume: string;
}

/** Sends the event once to each peer that keeps the history. It never rejects: the action is done either way. */
export async function reportAction(
  client: ClusterClient,
  { user, did, ...about }: AuditedAction,
): Promise<void> {
  const by = `${user} (dashboard)`;
  const outbox = new EventOutbox();
  outbox.note({ ...about, level: 'info', text: `${by} ${did}.`, by });
  const report = { source: 'dashboard', events: outbox.after(0).events };
  const { map, send } = routeOfClient(client.cluster);
  const signal = AbortSignal.timeout(REPORT_MS_MAX);
  await Promise.allSettled(historyPeers(map()).map((peer) => send(peer, report, signal)));
}
