/** Knows which hosts change a volume side by side just now. */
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

/** Milliseconds after a change for which its session counts as being at work in the volume. */
export const AT_WORK_MS = 1_000;
/**
 * Milliseconds after a change in which the next one is expected. Shorter than the pause of a host whose delegation was
 * recalled: after a single change it gets the next one as soon as it asks.
 */
export const GOES_ON_MS = 400;

/** Steps of a batch which show that its session is busy in what it holds. */
export const BUSY_STEPS = 16;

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

type Noted = Pick<Command, 'operation' | 'volume' | 'session'>;

const NEVER = Number.NEGATIVE_INFINITY;

/** When a session last did something to a volume. */
interface Work {
  changedAtMs: number;
  /** How often changes were noted since it was last not at work. Each is noted twice. */
  notes: number;
  /** Of the last change. */
  place?: InodeNumber | undefined;
  /** Since then it has got a directory to itself, or has been busy in one. So its next changes will disturb nobody. */
  hasMovedOn?: boolean;
  batchAtMs: number;
  /** It was changing the volume by itself, and had to let others look. */
  interruptedAtMs: number;
}

/**
 * Hosts that change a volume side by side are given no delegations of it. These would be recalled at once, and that is slow:
 * a kernel cannot forget the names of a directory while a program changes it, so two such hosts wait for each other until
 * their caches have run out. Nor is a host that comes to a volume which another one is changing: it may be about to change it too.
 */
export class RecentWriters {
  readonly #nowMs: () => number;
  readonly #volumes = new Map<VolumeNumber, Map<SessionId, Work>>();
  #prunedAtMs = 0;

  /** `nowMs`: milliseconds of a clock that never goes back. */
  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  /** To be told of each command of a session when it comes, and when it is over, which may be seconds later. */
  note({ operation, volume, session }: Noted): void {
    const letsOthersLook = operation.op === 'acquire-delegation' && operation.exclusive === false;
    if (!CHANGES.has(operation.op) && operation.op !== 'batch' && !letsOthersLook) return;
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
    } else if (!letsOthersLook) {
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

  /** A session has got a directory to itself. */
  movedOn({ volume, session }: Pick<Command, 'volume' | 'session'>): void {
    const work = this.#volumes.get(volume)?.get(session);
    if (work !== undefined) work.hasMovedOn = true;
  }

  /** For a change of files: where other hosts are at work. LIMITS.heldDirectoriesMax places at most. */
  othersAt({ operation, volume, session }: Noted): readonly InodeNumber[] {
    if (!CHANGES.has(operation.op)) return [];
    const sinceMs = this.#nowMs() - AT_WORK_MS;
    const places = [...(this.#volumes.get(volume) ?? [])]
      .filter(([other]) => other !== session && other !== INTERNAL_SESSION)
      .flatMap(([, { changedAtMs, place }]) => (changedAtMs > sinceMs ? (place ?? []) : []));
    return places.slice(0, LIMITS.heldDirectoriesMax);
  }

  /** Whether a session and another one are both at work in a volume, or the other is about to change it again. */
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
