/**
 * Decides which requests run now and which wait. Each volume has a lane with its own limit, so that an unreachable volume does
 * not block the others. Page cache reads and write-backs have a second lane, because requests in the first may wait until pages
 * are dropped. Non-blocking lock requests have a third, because they may wait a minute for a holder that has died.
 */
import { WRITE_FLAG } from '../kernel/flags.ts';
import type { RequestBody } from '../kernel/requests.ts';
import { MOUNT_LIMITS } from '../limits.ts';
import type { PendingRequest } from './pending-request.ts';

/** A request and what it asks. */
export interface Admitted {
  readonly request: PendingRequest;
  readonly body: RequestBody;
}

interface Lane {
  running: number;
  readonly queue: Admitted[];
}

/** Operations that change nothing, and so use none of a session's request numbers. */
const QUERIES: ReadonlySet<string> = new Set([
  'lookup',
  'getattr',
  'readlink',
  'read',
  'statfs',
  'getxattr',
  'listxattr',
  'opendir',
  'readdir',
  'readdirplus',
  'releasedir',
  'lseek',
]);

/** The request queues of one mount. */
export class Admission {
  readonly #lanes = new Map<number, Lane>();
  readonly #start: (admitted: Admitted) => void;
  #running = 0;
  #changes = 0;
  #queued = 0;
  #queuedBytes = 0;

  /** `start` begins work on a request; {@link finished} must follow once, later. */
  constructor(start: (admitted: Admitted) => void) {
    this.#start = start;
  }

  /** Requests under way. */
  get running(): number {
    return this.#running;
  }

  /** Whether no more requests should be read. */
  get isFull(): boolean {
    return (
      this.#queued >= MOUNT_LIMITS.queuedMax || this.#queuedBytes >= MOUNT_LIMITS.queuedBytesMax
    );
  }

  /** Whether reading may go on after {@link isFull}; the threshold is lower, to avoid flapping. */
  get hasSpace(): boolean {
    return (
      this.#queued <= MOUNT_LIMITS.queuedMax / 2 &&
      this.#queuedBytes <= MOUNT_LIMITS.queuedBytesMax / 2
    );
  }

  /** Starts a request now, or queues it. */
  admit(admitted: Admitted): void {
    const lane = this.#laneOf(admitted);
    if (lane.queue.length === 0 && this.#mayStart(lane, admitted)) {
      this.#begin(lane, admitted);
      return;
    }
    lane.queue.push(admitted);
    this.#queued += 1;
    this.#queuedBytes += payloadBytes(admitted);
  }

  /** Records that a running request has been answered, and starts the queued ones that may run now. */
  finished(admitted: Admitted): void {
    const lane = this.#laneOf(admitted);
    lane.running -= 1;
    this.#running -= 1;
    if (!isQuery(admitted)) this.#changes -= 1;
    if (lane.running === 0 && lane.queue.length === 0) this.#lanes.delete(laneNumber(admitted));
    this.#advance(lane);
    // Another volume may be waiting for the slot that this change has freed.
    for (const other of this.#queued > 0 ? [...this.#lanes.values()] : []) this.#advance(other);
  }

  /** Takes a waiting request out; false when it is not waiting. */
  withdraw(request: PendingRequest): boolean {
    for (const { queue } of this.#lanes.values()) {
      const index = queue.findIndex((admitted) => admitted.request === request);
      const [withdrawn] = index < 0 ? [] : queue.splice(index, 1);
      if (withdrawn === undefined) continue;
      this.#unqueued(withdrawn);
      return true;
    }
    return false;
  }

  /** Empties all queues. */
  clear(): void {
    for (const lane of this.#lanes.values()) {
      for (const admitted of lane.queue.splice(0)) this.#unqueued(admitted);
    }
  }

  #laneOf(admitted: Admitted): Lane {
    const number = laneNumber(admitted);
    return this.#lanes.getOrInsertComputed(number, () => ({ running: 0, queue: [] }));
  }

  #mayStart(lane: Lane, admitted: Admitted): boolean {
    if (lane.running >= MOUNT_LIMITS.runningPerVolumeMax) return false;
    const spare = isForPageCache(admitted) ? MOUNT_LIMITS.writeBacksMin : 0;
    return isQuery(admitted) || this.#changes < MOUNT_LIMITS.changesMax + spare;
  }

  #begin(lane: Lane, admitted: Admitted): void {
    lane.running += 1;
    this.#running += 1;
    if (!isQuery(admitted)) this.#changes += 1;
    this.#start(admitted);
  }

  #advance(lane: Lane): void {
    for (;;) {
      const next = lane.queue[0];
      if (next === undefined || !this.#mayStart(lane, next)) return;
      lane.queue.shift();
      this.#unqueued(next);
      this.#begin(lane, next);
    }
  }

  #unqueued(admitted: Admitted): void {
    this.#queued -= 1;
    this.#queuedBytes -= payloadBytes(admitted);
  }
}

function laneNumber(admitted: Admitted): number {
  const first = 3 * admitted.request.node.volume;
  if (isLockTry(admitted)) return first + 2;
  return isForPageCache(admitted) ? first + 1 : first;
}

function isLockTry({ body }: Admitted): boolean {
  return body.op === 'getlk' || (body.op === 'setlk' && body.lock.type !== 'unlock');
}

/** Whether the kernel may have locked pages for a request: it fills them, writes them back, or writes through them. */
export function isForPageCache({ body }: Pick<Admitted, 'body'>): boolean {
  // The kernel holds a file's write-backs up while its size is being set.
  if (body.op === 'setattr') return body.size !== undefined;
  if (body.op === 'read') return body.isForCache;
  return body.op === 'write' && (body.writeFlags & WRITE_FLAG.lockOwner) === 0;
}

/** A non-blocking lock request counts as a query: it has no command in flight while it waits. */
function isQuery(admitted: Admitted): boolean {
  return QUERIES.has(admitted.request.op) || isLockTry(admitted);
}

/** The bytes that a request brings along to be written. */
export function payloadBytes({ body }: Admitted): number {
  return body.op === 'write' ? body.bytes.length : 0;
}
