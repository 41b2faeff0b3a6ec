/** Puts together the history of a peer: reports, events and the webhook. */
import type { DiskSet } from '@holdfast/chunk-store';
import type { HistoryOperations } from './api/http/routes.ts';
import type { Core } from './core.ts';
import { ClusterWebhook } from './history/cluster-webhook.ts';
import { HealthWatch } from './history/health-watch.ts';
import { noteHostStates } from './history/host-events.ts';
import { PeerHistory } from './history/peer-history.ts';
import type { ClusterStatus } from './status/status.ts';

/** Makes its parts, and adds their calls to the peer's servers. */
export function openHistory(
  core: Core,
  store: DiskSet,
  status: () => Promise<ClusterStatus>,
): {
  readonly operations: HistoryOperations;
  readonly hiddenVolumes: PeerHistory['hiddenVolumes'];
  readonly troubledImages: PeerHistory['troubledImages'];
  start(): void;
  close(): Promise<void>;
} {
  const { identity, outbox } = core;
  const history = new PeerHistory({ ...core, space: () => store.space() });
  history.serve(core.rpc, core.wire);
  noteHostStates(core);
  const webhook = new ClusterWebhook(core);
  const parts = [history, webhook, new HealthWatch({ ...core, history, status })];
  return {
    operations: { hostName: identity.name, outbox, askHistory: history.ask, webhook },
    hiddenVolumes: () => history.hiddenVolumes(),
    troubledImages: () => history.troubledImages(),
    start() {
      for (const part of parts) part.start();
    },
    async close() {
      await Promise.all(parts.map((part) => part.close()));
    },
  };
}
