/** Posts events to the cluster's webhook. Its URL is a secret: no error and no log line has more of it than the origin. */

import { HoldfastError } from '@holdfast/protocol';
import { pause, type Rounds, Workers } from '@holdfast/runtime';
import { sendHttp } from '@holdfast/runtime/http';
import type { ReportedEvent } from './events/event.ts';

/** Milliseconds that the receiver has to answer. */
const ANSWER_MS_MAX = 10_000;
/** Milliseconds until the first retry, which double up to the second figure. */
const BACKOFF_MS = 2_000;
const BACKOFF_MS_MAX = 300_000;
/** Milliseconds after which an event is given up. */
const WAITING_MS_MAX = 86_400_000;
/** Events that wait; beyond that the oldest are dropped. */
const WAITING_MAX = 100;
/** Characters of a message's text. Discord takes 2,000, and ntfy 4,096 bytes. */
const TEXT_MAX = 1_900;
const URL_MAX = 2_048;

/** The origin of a webhook's URL, which may be shown. Throws BAD_REQUEST if it is no HTTP URL. */
export function webhookOrigin(url: string): string {
  const parsed = url.length > URL_MAX ? null : URL.parse(url);
  if (parsed !== null && /^https?:$/.test(parsed.protocol)) return parsed.origin;
  throw new HoldfastError(
    'BAD_REQUEST',
    `a webhook is a URL of at most ${URL_MAX} characters that begins with https:// or http://`,
  );
}

/**
 * The body of a message. Slack, Mattermost and Rocket.Chat show `text`; Gotify and ntfy show `title` and `message`. Programs
 * read `cluster` and `events`.
 */
function bodyOf(cluster: string, events: readonly ReportedEvent[]): object {
  const title = `Holdfast cluster ${cluster}`;
  const lines = events.map(({ text, fix }) => (fix ? `${text} What to do: ${fix}` : text));
  let shown = lines.length;
  while (shown > 1 && lines.slice(0, shown).join('\n').length > TEXT_MAX) shown--;
  const rest =
    shown < lines.length ? [`And ${lines.length - shown} more: see holdfast events.`] : [];
  const message = [...lines.slice(0, shown), ...rest].join('\n');
  // Slack would take <…> for a link or a mention.
  const text = `${title}\n${message}`
    .replaceAll('&', '&amp;')
    .replaceAll('<', '&lt;')
    .replaceAll('>', '&gt;');
  return { text, title, message, cluster, events };
}

/** Posts one message. Redirects are not followed. Throws UNREACHABLE unless the receiver answers with a status of 2xx. */
export async function postEvents(
  url: string,
  message: { readonly cluster: string; readonly events: readonly ReportedEvent[] },
  signal: AbortSignal,
): Promise<void> {
  const origin = webhookOrigin(url);
  const headers = {
    // With these, ntfy shows the two fields instead of the whole body.
    'x-template': 'yes',
    'x-title': '{{.title}}',
    'x-message': '{{.message}}',
  };
  const bounded = AbortSignal.any([signal, AbortSignal.timeout(ANSWER_MS_MAX)]);
  const body = bodyOf(message.cluster, message.events);
  const problem = await sendHttp({ url }, { method: 'POST', headers, body, signal: bounded }).then(
    (response) => {
      const { statusCode = 0 } = response.destroy();
      return statusCode >= 200 && statusCode < 300 ? undefined : `answered with ${statusCode}`;
    },
    ({ code, name }: NodeJS.ErrnoException) =>
      bounded.aborted ? 'did not answer in time' : `cannot be reached (${code ?? name})`,
  );
  if (problem !== undefined)
    throw new HoldfastError('UNREACHABLE', `the webhook at ${origin} ${problem}`);
}

/** Options of {@link WebhookSender}. */
export interface WebhookSenderOptions {
  /** The cluster's name. */
  readonly cluster: string;
  /** Asked at each try; undefined while there is none. */
  readonly url: () => string | undefined;
  /** Called at the first failure after a success. */
  readonly onFailure: (error: Error) => void;
  /** Milliseconds until the first retry, and between two messages. Default 2,000. */
  readonly backoffMs?: number;
  readonly workers?: Workers;
}

/** Sends events in their order, all that wait in one message, and tries again for a day. They are lost when the process ends. */
export class WebhookSender {
  readonly #options: WebhookSenderOptions;
  readonly #rounds: Rounds;
  #waiting: ReportedEvent[] = [];
  #failures = 0;

  constructor(options: WebhookSenderOptions) {
    this.#options = options;
    const { workers = new Workers() } = options;
    this.#rounds = workers.add('webhook', BACKOFF_MS, this.#round.bind(this));
  }

  start(): void {
    this.#rounds.start();
  }

  async close(): Promise<void> {
    await this.#rounds.stop();
  }

  /** Sends an event soon, if there is a webhook. */
  tell(event: ReportedEvent): void {
    if (this.#options.url() === undefined) return;
    this.#waiting = [...this.#waiting, event].slice(-WAITING_MAX);
    this.#rounds.wake();
  }

  async #round(signal: AbortSignal): Promise<number> {
    const { cluster, onFailure, backoffMs = BACKOFF_MS } = this.#options;
    const url = this.#options.url();
    const events = this.#waiting.filter(({ at }) => Date.now() - Date.parse(at) < WAITING_MS_MAX);
    if (url === undefined || events.length === 0) {
      this.#waiting = [];
      return WAITING_MS_MAX;
    }
    try {
      await postEvents(url, { cluster, events }, signal);
      this.#waiting = this.#waiting.filter((event) => !events.includes(event));
      this.#failures = 0;
      // Receivers limit the rate of messages. What comes meanwhile goes into one.
      await pause(backoffMs, signal);
      return 0;
    } catch (error) {
      if (this.#failures === 0 && !signal.aborted) onFailure(error as Error);
      return Math.min(backoffMs * 2 ** this.#failures++, BACKOFF_MS_MAX);
    }
  }
}
