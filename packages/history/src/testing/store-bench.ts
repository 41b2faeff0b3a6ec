/** A store in a temporary directory, with a clock that a test moves. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { EventFields } from '@holdfast/runtime';
import { onTestFinished } from 'vitest';
import { HistoryStore } from '../history-store.ts';
import { BUCKETS } from '../limits.ts';
import type { HistoryQuery, LoadHistory } from '../questions.ts';
import type { MeasuredLoad } from '../reports/report.ts';

/** Midnight of yesterday: slots of all tiers begin there, and the times of files are later. */
export const START_MS = (Math.floor(Date.now() / 86_400_000) - 1) * 86_400_000;

/** Five seconds of load. */
export function loadOf(fields: Partial<MeasuredLoad> = {}): MeasuredLoad {
  const none = Array.from({ length: BUCKETS }, () => 0);
  const traffic = { readBytes: 0, writtenBytes: 0, operations: 0, waitedSeconds: 0 };
  const rest = { cpuShare: 0, failures: 0, requests: none, flushes: none, volumes: [] };
  return { ms: 5_000, ...traffic, ...rest, ...fields };
}

/** Five seconds in which so many bytes were written to the volume 'db', by one request. */
export function written(writtenBytes: number): MeasuredLoad {
  const traffic = { readBytes: 0, writtenBytes, operations: 1, waitedSeconds: 0.001 };
  return loadOf({ ...traffic, volumes: [{ name: 'db', ...traffic }] });
}

/** One peer's store. Several can share a clock. */
export class StoreBench {
  readonly directory = mkdtempSync(join(tmpdir(), 'holdfast-history-'));
  readonly warnings: EventFields[] = [];
  readonly clock: { nowMs: number };
  store!: HistoryStore;

  private constructor(clock: { nowMs: number }) {
    this.clock = clock;
  }

  /** It is removed when the test ends. */
  static async open(clock = { nowMs: START_MS }): Promise<StoreBench> {
    const bench = new StoreBench(clock);
    onTestFinished(() => rmSync(bench.directory, { recursive: true, force: true }));
    await bench.restart();
    return bench;
  }

  /** As after a kill: what was not saved is gone. */
  async restart(): Promise<void> {
    const warn = (line: EventFields): void => void this.warnings.push(line);
    const log = { debug() {}, info() {}, warn, error: warn };
    const now = (): number => this.clock.nowMs;
    this.store = await HistoryStore.open({ directory: this.directory, now, log });
  }

  /** A report of a host's mount. */
  report(host: string, load: MeasuredLoad): void {
    this.store.take({ name: host, isPeer: false }, { source: 'mount', load });
  }

  /** From {@link START_MS} on by default. */
  history(query: Partial<HistoryQuery> = {}): Promise<LoadHistory> {
    return this.store.ask({ ask: 'history', sinceMs: START_MS, points: 3_000, ...query });
  }
}
