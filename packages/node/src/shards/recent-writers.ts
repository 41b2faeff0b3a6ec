/** Knows which hosts change a volume side by side just now. */
import type { Command, OperationName, SessionId, VolumeNumber } from '@holdfast/protocol';

/** Milliseconds after a change for which its session counts as being at work in the volume. */
export const AT_WORK_MS = 1_000;

/** What programs do to files. Not batches: what a host holds by itself it changes without disturbing anybody. */
const CHANGES: ReadonlySet<OperationName> = new Set<OperationName>([
  'create',
  'link',
  'unlink',
  'rmdir',
  'rename',
  'set-attributes',
  'write-extents',
]);

/**
 * Hosts that change a volume side by side are given no delegations of it. These would be recalled at once, and that is slow:
 * a kernel cannot forget the names of a directory while a program changes it, so two such hosts wait for each other until
 * their caches have run out.
 */
export class RecentWriters {
  readonly #nowMs: () => number;
  /** By volume: when each session last changed it. */
  readonly #volumes = new Map<VolumeNumber, Map<SessionId, number>>();
  #prunedAtMs = 0;

  /** `nowMs`: milliseconds of a clock that never goes back. */
  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  /** To be told of each command of a session when it is over, which may be seconds after it came. */
  note({ operation, volume, session }: Pick<Command, 'operation' | 'volume' | 'session'>): void {
    if (!CHANGES.has(operation.op)) return;
    const nowMs = this.#nowMs();
    if (nowMs - this.#prunedAtMs > AT_WORK_MS) this.#prune(nowMs);
    const writers = this.#volumes.get(volume) ?? new Map<SessionId, number>();
    this.#volumes.set(volume, writers.set(session, nowMs));
  }

  /** Whether a session and another one are both at work in a volume. */
  isBesideAnother({ volume, session }: Pick<Command, 'volume' | 'session'>): boolean {
    const sinceMs = this.#nowMs() - AT_WORK_MS;
    const atWork = [...(this.#volumes.get(volume) ?? [])].filter(([, atMs]) => atMs > sinceMs);
    return atWork.length > 1 && atWork.some(([one]) => one === session);
  }

  #prune(nowMs: number): void {
    this.#prunedAtMs = nowMs;
    for (const [volume, writers] of this.#volumes) {
      for (const [session, atMs] of writers) if (nowMs - atMs > AT_WORK_MS) writers.delete(session);
      if (writers.size === 0) this.#volumes.delete(volume);
    }
  }
}
