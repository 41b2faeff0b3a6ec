/** Tracks which hosts are currently changing a volume at the same time. */
import {
  type Command,
  INTERNAL_SESSION,
  type InodeNumber,
  LIMITS,
  type OperationName,
  placeOf,
  type SessionId,
  type VolumeNumber,
} from '@holdfast/protocol';

/** Milliseconds after a change for which its session counts as active in the volume. */
export const AT_WORK_MS = 1_000;
/**
 * Milliseconds after a change within which the next one is expected. This is shorter than a host's
 * backoff after a recall, so after a single change that host gets a new delegation as soon as it
 * asks.
 */
export const GOES_ON_MS = 400;

/** The steps in a batch from which its session counts as busy under its write delegation. */
export const BUSY_STEPS = 16;

/**
 * Changes that programs make to files. Batches are left out, because changes under a write
 * delegation disturb nobody.
 */
const CHANGES: ReadonlySet<OperationName> = new Set<OperationName>([
  'create',
  'link',
  'unlink',
  'rmdir',
  'rename',
  'set-attributes',
  'write-extents',
]);

type Noted = Pick<Command, 'operation' | 'volume' | 'session'>;

const NEVER = Number.NEGATIVE_INFINITY;

/** A session's latest activity in a volume. */
interface Work {
  changedAtMs: number;
  /** How often changes were noted since the session became active. Each change is noted twice. */
  notes: number;
  /** The place of the last change. */
  place?: InodeNumber | undefined;
  /**
   * The session has since got a subtree delegation, or has been busy in one, so its next changes
   * will disturb nobody.
   */
  hasMovedOn?: boolean;
  batchAtMs: number;
  /** When it had to downgrade a write delegation that it was still using. */
  interruptedAtMs: number;
}

/**
 * Hosts that change a volume at the same time get no read delegations for it. These would be
 * recalled at once, which is slow: a kernel cannot forget the names in a directory while a program
 * changes it, so two such hosts wait for each other until their caches expire. A host that arrives
 * while another is changing the volume gets none either, because it may be about to write too.
 */
export class RecentWriters {
  readonly #nowMs: () => number;
  readonly #volumes = new Map<VolumeNumber, Map<SessionId, Work>>();
  #prunedAtMs = 0;

  /** `nowMs` returns milliseconds of a monotonic clock. */
  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  /** Call for each command both when it arrives and when it ends, which may be seconds later. */
  note({ operation, volume, session }: Noted): void {
    const isDowngrade = operation.op === 'acquire-delegation' && operation.exclusive === false;
    if (!CHANGES.has(operation.op) && operation.op !== 'batch' && !isDowngrade) return;
    const nowMs = this.#nowMs();
    if (nowMs - this.#prunedAtMs > AT_WORK_MS) this.#prune(nowMs);
    const writers = this.#volumes.get(volume) ?? new Map<SessionId, Work>();
    const work = writers.get(session) ?? {
      changedAtMs: NEVER,
      notes: 0,
      batchAtMs: NEVER,
      interruptedAtMs: NEVER,
    };
    this.#volumes.set(volume, writers.set(session, work));
    if (operation.op === 'batch') {
      work.batchAtMs = nowMs;
      if (operation.steps.length >= BUSY_STEPS) work.hasMovedOn = true;
    } else if (!isDowngrade) {
      work.notes = nowMs - work.changedAtMs < AT_WORK_MS ? work.notes + 1 : 1;
      work.changedAtMs = nowMs;
      work.place = placeOf(operation);
      work.hasMovedOn = false;
    } else if (nowMs - work.batchAtMs < AT_WORK_MS) work.interruptedAtMs = nowMs;
  }

  /** Whether a session has just had {@link BUSY_STEPS} changes committed one by one, without a break. */
  isBusy({ volume, session }: Pick<Command, 'volume' | 'session'>): boolean {
    return (this.#volumes.get(volume)?.get(session)?.notes ?? 0) >= 2 * BUSY_STEPS;
  }

  /** Records that a session has got a subtree delegation. */
  movedOn({ volume, session }: Pick<Command, 'volume' | 'session'>): void {
    const work = this.#volumes.get(volume)?.get(session);
    if (work !== undefined) work.hasMovedOn = true;
  }

  /**
   * For a change of files: where other hosts are active, at most LIMITS.delegatedDirectoriesMax places.
   */
  othersAt({ operation, volume, session }: Noted): readonly InodeNumber[] {
    if (!CHANGES.has(operation.op)) return [];
    const sinceMs = this.#nowMs() - AT_WORK_MS;
    const places = [...(this.#volumes.get(volume) ?? [])]
      .filter(([other]) => other !== session && other !== INTERNAL_SESSION)
      .flatMap(([, { changedAtMs, place }]) => (changedAtMs > sinceMs ? (place ?? []) : []));
    return places.slice(0, LIMITS.delegatedDirectoriesMax);
  }

  /** Whether this session and another are both active in a volume, or another is about to write. */
  isBesideAnother({ volume, session }: Pick<Command, 'volume' | 'session'>): boolean {
    const nowMs = this.#nowMs();
    const writers = this.#volumes.get(volume) ?? new Map<SessionId, Work>();
    const changedAtMs = (work?: Work): number =>
      work === undefined || work.hasMovedOn === true ? NEVER : work.changedAtMs;
    const isAtWork = (work?: Work): boolean => nowMs - changedAtMs(work) < AT_WORK_MS;
    return writers.entries().some(([other, work]) => {
      if (other === session) return false;
      if (isAtWork(work) && isAtWork(writers.get(session))) return true;
      const lastMs = Math.max(changedAtMs(work), work.interruptedAtMs);
      return other !== INTERNAL_SESSION && nowMs - lastMs < GOES_ON_MS;
    });
  }

  #prune(nowMs: number): void {
    this.#prunedAtMs = nowMs;
    for (const [volume, writers] of this.#volumes) {
      for (const [session, { changedAtMs, batchAtMs, interruptedAtMs }] of writers)
        if (nowMs - Math.max(changedAtMs, batchAtMs, interruptedAtMs) > AT_WORK_MS)
          writers.delete(session);
      if (writers.size === 0) this.#volumes.delete(volume);
    }
  }
}
