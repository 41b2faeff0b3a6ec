/** The cluster's webhook, on one peer. */
import { type ReportedEvent, sentence } from '@holdfast/history/events/event';
import { EventOutbox } from '@holdfast/history/events/outbox';
import { historyPeers } from '@holdfast/history/reports/history-peers';
import { postEvents, WebhookSender, webhookOrigin } from '@holdfast/history/webhook';
import { HoldfastError, membersOf, type PeerNumber, SYSTEM_SHARD } from '@holdfast/protocol';
import type { Rounds, Workers } from '@holdfast/runtime';
import type { MapCache } from '@holdfast/shard/system/map-cache';
import type { Registry } from '@holdfast/shard/system/registry';
import type { SystemShard } from '@holdfast/shard/system/system-shard';

/** Milliseconds between two questions for the URL, by the peer that is no voter in a cluster of two. */
const REFRESH_MS = 10_000;

/** What {@link ClusterWebhook} works with. */
export interface ClusterWebhookOptions {
  readonly self: PeerNumber;
  readonly identity: { readonly name: string; readonly clusterName: string };
  readonly map: Pick<MapCache, 'current'>;
  readonly registry: Pick<Registry, 'view' | 'execute'>;
  readonly systemShard: () => SystemShard | undefined;
  readonly outbox: EventOutbox;
  readonly workers: Workers;
  readonly stopping: AbortSignal;
}

/** Each such event arises on one peer, which sends it. */
function isTold({ kind, topic }: ReportedEvent): boolean {
  return topic !== undefined || kind === 'backup.failed';
}

/** The URL is in the registry. Sending reads this peer's own replica of that, so it needs no quorum. */
export class ClusterWebhook {
  readonly #options: ClusterWebhookOptions;
  readonly #sender: WebhookSender;
  readonly #refreshes: Rounds;
  /** On a peer without a replica: the URL that it was last told. */
  #heard: string | undefined;

  constructor(options: ClusterWebhookOptions) {
    this.#options = options;
    this.#refreshes = options.workers.add('webhook-url', REFRESH_MS, this.#refresh.bind(this));
    const { identity, outbox, systemShard } = options;
    this.#sender = new WebhookSender({
      workers: options.workers,
      cluster: identity.clusterName,
      url: () => (this.#isVoter ? systemShard()?.state.cluster?.webhook : this.#heard),
      onFailure: ({ message }) =>
        outbox.note({
          kind: 'webhook.failed',
          level: 'warning',
          text: sentence(`${message}; ${identity.name} tries again for a day`),
          host: identity.name,
        }),
    });
    outbox.onEvent((event) => {
      if (isTold(event)) this.#sender.tell(event);
    });
  }

  get #isVoter(): boolean {
    return membersOf(this.#options.map.current, SYSTEM_SHARD).includes(this.#options.self);
  }

  start(): void {
    this.#sender.start();
    this.#refreshes.start();
  }

  async close(): Promise<void> {
    await Promise.all([this.#sender.close(), this.#refreshes.stop()]);
  }

  async #refresh(): Promise<number> {
    const { self, map } = this.#options;
    // Without the leader, the URL stays as it was.
    if (!this.#isVoter && historyPeers(map.current).includes(self)) await this.#url();
    return REFRESH_MS;
  }

  async #url(): Promise<string | undefined> {
    this.#heard = (await this.#options.registry.view({ view: 'webhook' })).url;
    return this.#heard;
  }

  /** The scheme, host and port of the URL; undefined without a webhook. Throws an outage. */
  async origin(): Promise<string | undefined> {
    const url = await this.#url();
    return url === undefined ? undefined : webhookOrigin(url);
  }

  /** Sets the URL, and resolves to its origin. Throws BAD_REQUEST, or an outage. */
  async set(url: string): Promise<string> {
    const origin = webhookOrigin(url);
    await this.#options.registry.execute({ op: 'set-webhook', url });
    return origin;
  }

  /** Succeeds also when there is none. Throws an outage. */
  async remove(): Promise<void> {
    await this.#options.registry.execute({ op: 'set-webhook', url: '' });
  }

  /** Sends a test message once, and resolves to the origin. Throws NOT_FOUND, UNREACHABLE, or an outage. */
  async test(): Promise<string> {
    const { identity, stopping } = this.#options;
    const url = await this.#url();
    if (url === undefined)
      throw new HoldfastError('NOT_FOUND', "there is no webhook; 'holdfast webhook set' sets one");
    const test = new EventOutbox();
    test.note({
      kind: 'webhook.test',
      level: 'info',
      text: `This is a test from ${identity.name}. Changes of health and failed backups will be told here.`,
    });
    await postEvents(url, { cluster: identity.clusterName, ...test.after(0) }, stopping);
    return webhookOrigin(url);
  }
}
