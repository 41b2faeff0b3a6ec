/** Metrics of a mount. */
import { createServer, type RequestListener, type Server } from 'node:http';
import type { ListenOptions } from 'node:net';
import { Counter, Gauge, Histogram, Registry } from 'prom-client';
import type { MountObserver } from '../server/dispatcher.ts';

/** Seconds; a cached answer takes tens of microseconds, a synced write some milliseconds, an outage half a minute. */
const BUCKETS_SECONDS = [0.0001, 0.0005, 0.002, 0.01, 0.05, 0.2, 1, 5, 30];
/** Requests that are entered into the histogram together. */
const UNOBSERVED_MAX = 256;

/** Values that are counted elsewhere, and read at each scrape. */
export interface MountFacts {
  readonly openFiles: number;
  readonly delegatedVolumes: number;
  readonly delegatedDirectories: number;
  readonly unsentChanges: number;
  readonly dirtyBytes: number;
  readonly recalls: number;
  readonly noCacheAnswers: number;
  /** Requests without an answer, the oldest first; times are those of `performance.now()`. */
  readonly inFlight: Iterable<{ readonly op: string; readonly readAtMs: number }>;
}

/** The histogram has a request only after its answer, so it does not show a program that is stuck. */
function longestWaits(facts: () => MountFacts): Gauge<'op'> {
  return new Gauge({
    name: 'holdfast_mount_longest_wait_seconds',
    help: 'Age of the oldest request that has no answer yet, by operation; setlkw waits for a lock.',
    labelNames: ['op'] as const,
    registers: [],
    collect() {
      this.reset();
      for (const { op, readAtMs } of [...facts().inFlight].reverse())
        this.set({ op }, (performance.now() - readAtMs) / 1000);
    },
  });
}

/** Metrics of one mount. */
export class MountMetrics implements MountObserver {
  /** The registry of all metrics of the mount. */
  readonly registry = new Registry();
  readonly #requests: Histogram<'op'> = new Histogram({
    name: 'holdfast_mount_request_seconds',
    help: 'Time from reading a request of the kernel to its answer, by operation.',
    labelNames: ['op'] as const,
    buckets: BUCKETS_SECONDS,
    registers: [this.registry],
    collect: () => this.#observe(),
  });
  /** Requests that are not in the histogram yet. Adding them in a batch costs a fraction of adding each by itself. */
  readonly #unobserved: { readonly op: string; readonly seconds: number }[] = [];
  readonly #failures = new Counter({
    name: 'holdfast_mount_request_failures_total',
    help: 'Requests answered with an errno that is not an ordinary refusal (EIO, ETIMEDOUT), by operation.',
    labelNames: ['op'] as const,
    registers: [this.registry],
  });

  /** Plain numbers: reads and writes are many, and a labelled counter costs more than they do. */
  #readBytes = 0;
  #writtenBytes = 0;

  constructor(facts: () => MountFacts) {
    const gauge = (name: string, help: string, value: () => number): void => {
      new Gauge({
        name,
        help,
        registers: [this.registry],
        collect() {
          this.set(value());
        },
      });
    };
    const counter = (name: string, help: string, value: () => number): void => {
      new Counter({
        name,
        help,
        registers: [this.registry],
        collect() {
          this.reset();
          this.inc(value());
        },
      });
    };
    this.registry.registerMetric(longestWaits(facts));
    gauge(
      'holdfast_mount_open_files',
      'Files that the kernel holds open.',
      () => facts().openFiles,
    );
    gauge(
      'holdfast_mount_delegated_volumes',
      'Volumes of which this host has a write delegation, whole or of subtrees, so that it uses write-back.',
      () => facts().delegatedVolumes,
    );
    gauge(
      'holdfast_mount_delegated_directories',
      'Directories and files that are delegated to this host in volumes which other hosts use too.',
      () => facts().delegatedDirectories,
    );
    gauge(
      'holdfast_mount_unsent_changes',
      'Changes that the shard has not got yet; synced ones among them are safe in intent logs.',
      () => facts().unsentChanges,
    );
    gauge(
      'holdfast_mount_dirty_bytes',
      'Bytes of unsent changes, and of contents that are not on their replicas yet.',
      () => facts().dirtyBytes,
    );
    counter(
      'holdfast_mount_recalls_total',
      'Times that the cluster recalled a read or write delegation of this host, since another host wants it.',
      () => facts().recalls,
    );
    counter(
      'holdfast_mount_no_cache_answers_total',
      'Answers about files and directories that this host may not cache, because other hosts keep changing them.',
      () => facts().noCacheAnswers,
    );
    counter(
      'holdfast_mount_read_bytes_total',
      'Bytes of files that the kernel read.',
      () => this.#readBytes,
    );
    counter(
      'holdfast_mount_written_bytes_total',
      'Bytes of files that the kernel wrote.',
      () => this.#writtenBytes,
    );
  }

  onRequest(op: string, seconds: number, _errno = 0, bytes = 0): void {
    if (this.#unobserved.push({ op, seconds }) >= UNOBSERVED_MAX) this.#observe();
    if (op === 'read') this.#readBytes += bytes;
    else if (op === 'write') this.#writtenBytes += bytes;
  }

  #observe(): void {
    for (const { op, seconds } of this.#unobserved.splice(0))
      this.#requests.observe({ op }, seconds);
  }

  onProblem(event: string, fields: Readonly<Record<string, unknown>>): void {
    if (event === 'request.failed') this.#failures.inc({ op: String(fields['op']) });
  }

  /** Answers GET /metrics at a host and port, or at the path of a unix socket; resolves when it listens. `others` gets all other requests. */
  async serve(
    address: Pick<ListenOptions, 'host' | 'port' | 'path'>,
    others: RequestListener = (_request, response) => response.writeHead(404).end(),
  ): Promise<Server> {
    const server = createServer((request, response) => {
      if (request.method !== 'GET' || request.url !== '/metrics') {
        others(request, response);
        return;
      }
      void this.registry.metrics().then((text) => {
        response.writeHead(200, { 'content-type': this.registry.contentType }).end(text);
      });
    });
    await new Promise<void>((resolve, reject) => {
      server.once('error', reject);
      server.listen(address, resolve);
    });
    server.unref();
    return server;
  }
}
