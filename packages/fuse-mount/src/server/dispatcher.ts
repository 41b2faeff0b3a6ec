/** Hands each request to its handler, and makes sure that it gets exactly one reply. */
import { setTimeout as sleep } from 'node:timers/promises';
import { errnoOf, HoldfastError, type NodeReference, type VolumeNumber } from '@holdfast/protocol';
import { BodyBuffers } from '@holdfast/wire';
import { IMAGE_IO, stallCauseOf } from '../block-volumes/stalls.ts';
import type { ServerFile } from '../daemon/database-servers.ts';
import { BusyWait } from '../device/busy-wait.ts';
import type { Channel, ChannelListener, Reply } from '../device/channel.ts';
import { hasFatalSignal } from '../device/fatal-signal.ts';
import type { VolumeFences } from '../fencing/fences.ts';
import type { Handler, MountState } from '../handlers/handler.ts';
import { HANDLERS } from '../handlers/table.ts';
import type { ReplayerReply } from '../inotify/replayer/replayer-answers.ts';
import type { Watches } from '../inotify/watches.ts';
import { SILENT_OPCODES } from '../kernel/abi.ts';
import { type Dialect, decodeRequest } from '../kernel/decode.ts';
import { WRITE_FLAG } from '../kernel/flags.ts';
import { MAX_BACKGROUND } from '../kernel/negotiate.ts';
import type {
  BodyOf,
  ForgottenNode,
  InitRequest,
  RequestBody,
  RequestHeader,
  RequestName,
} from '../kernel/requests.ts';
import { MOUNT_LIMITS } from '../limits.ts';
import { Admission, type Admitted } from './admission.ts';
import { IoLimits, type LimitsOf } from './io-limits.ts';
import { PendingRequest } from './pending-request.ts';

/** The kernel holds some write-backs back until others are answered. The limit is for programs that never cease to store. */
const WRITE_BACK_ROUNDS = 4;

type ReplayerReplyTo = Watches['answerReplayer'];

/** Receives the events of a mount. */
export interface MountObserver {
  /**
   * A request was answered: its operation, the seconds since it was read, its errno (0: success), how many bytes
   * of a file it read or wrote, and the number of its volume.
   */
  onRequest?(op: RequestName, seconds: number, errno: number, bytes: number, volume: number): void;
  /** The set of stale open files has changed: see MountServer.staleFiles. */
  onStale?(): void;
  /** A program makes or looks up a file as a database server does: see `isMadeByServer` and `LOOKED_UP_BY_SERVER`. */
  onServerFile?(file: ServerFile): void;
  /** Something that an operator or programmer must know; `event` is a noun and a verb. */
  onProblem?(event: string, fields: Readonly<Record<string, unknown>>): void;
}

/**
 * Decodes requests, runs their handlers and sends the replies. Every request gets exactly one reply, whatever happens: a
 * request without a reply would leave its caller unkillable.
 */
export class Dispatcher implements ChannelListener {
  readonly #channel: Channel;
  readonly #state: () => MountState;
  readonly #observer: MountObserver;
  readonly #fences: VolumeFences | undefined;
  readonly #hasImage: ((volume: VolumeNumber) => boolean) | undefined;
  readonly #replayerReplyTo: ReplayerReplyTo | undefined;
  readonly #dialect: () => Dialect | undefined;
  readonly #onInit: (body: InitRequest, header: RequestHeader) => Reply;
  readonly #onRead: (header: RequestHeader, oldest: number) => void;
  readonly #onAnswered: (requestId: number) => void;
  readonly #onFailing: (requestId: number) => void;
  readonly #onEnd: (error: HoldfastError | undefined) => void;
  readonly #inFlight = new Map<number, PendingRequest>();
  readonly #admission = new Admission((admitted) => this.#start(admitted));
  readonly #limits: IoLimits;
  readonly #payloads = new BodyBuffers();
  readonly #copyOf = (bytes: Uint8Array): Uint8Array => this.#payloads.copyOf(bytes);
  readonly #busyWait = new BusyWait({
    nowMs: () => performance.now(),
    nextTurn: setImmediate,
    readNext: () => this.#channel.readNext(),
  });
  readonly #lockWaits = new Set<PendingRequest>();
  readonly #writeBacks = new Set<PendingRequest>();
  /** Requests of an earlier daemon, until all of them are read. */
  readonly #resent: Admitted[] = [];
  #onIdle: (() => void) | undefined;

  constructor(options: {
    readonly channel: Channel;
    readonly state: () => MountState;
    readonly observer: MountObserver;
    readonly fences?: VolumeFences | undefined;
    /** See MountServerOptions. */
    readonly hasImage?: ((volume: VolumeNumber) => boolean) | undefined;
    readonly limitsOf?: LimitsOf | undefined;
    readonly replayerReplyTo?: ReplayerReplyTo;
    /** The layout of requests, once INIT has agreed on it. Called for each request. */
    readonly dialect: () => Dialect | undefined;
    /** Decides on INIT; throws to refuse the connection. */
    readonly onInit: (body: InitRequest, header: RequestHeader) => Reply;
    /** Called for every request that will be answered later, with the lowest id in flight. */
    readonly onRead: (header: RequestHeader, oldest: number) => void;
    /** Called after a reply was sent, once for each id under which the request may have changed something. */
    readonly onAnswered: (requestId: number) => void;
    /** Called before a request is answered with an error. */
    readonly onFailing: (requestId: number) => void;
    readonly onEnd: (error: HoldfastError | undefined) => void;
  }) {
    this.#channel = options.channel;
    this.#state = options.state;
    this.#observer = options.observer;
    this.#fences = options.fences;
    this.#hasImage = options.hasImage;
    this.#limits = new IoLimits(options.limitsOf ?? (() => undefined), (admitted) => {
      // Otherwise the next daemon gets it again.
      if (!this.#channel.isClosed) this.#admission.admit(admitted);
    });
    this.#replayerReplyTo = options.replayerReplyTo;
    this.#dialect = options.dialect;
    this.#onInit = options.onInit;
    this.#onRead = options.onRead;
    this.#onAnswered = options.onAnswered;
    this.#onFailing = options.onFailing;
    this.#onEnd = options.onEnd;
  }

  /** The requests that have been read and not yet answered. */
  get inFlight(): Iterable<PendingRequest> {
    return this.#inFlight.values();
  }

  /** Whether a request has been read and not yet answered. */
  isInFlight(requestId: number): boolean {
    return this.#inFlight.has(requestId);
  }

  /**
   * Resolves when the RELEASE requests of a file that were read (before `request`, if it is given) have been handled. Their
   * close(2) has already returned, so the program expects their locks to be free.
   */
  async released({ volume, ino }: NodeReference, request?: PendingRequest): Promise<void> {
    const closes: Promise<void>[] = [];
    for (const other of this.#inFlight.values()) {
      // Resent requests were not read in order.
      if (other === request && !request.isResent) break;
      if (request?.isResent === true && other.requestId > request.requestId) continue;
      const { op, node } = other;
      if (op === 'release' && node.ino === ino && node.volume === volume)
        closes.push(other.answered());
    }
    if (closes.length > 0) await Promise.all(closes);
  }

  /**
   * Resolves when every RELEASE of a file whose close(2) has returned has been handled. It first reads the kernel's queue,
   * including the requests that the kernel holds back because too many background requests are in flight.
   */
  async allReleased(node: NodeReference): Promise<void> {
    for (;;) {
      await this.#channel.drained();
      const others = [...this.#inFlight.values()].filter(({ op }) => BACKGROUND.has(op));
      if (others.length < MAX_BACKGROUND) break;
      await Promise.race(others.map((request) => request.answered()));
    }
    await this.released(node);
  }

  /**
   * Resolves when the write-backs that the kernel has begun for a file, or for all files of a volume, are answered. Before Linux 6.16
   * it sends a copy of a page and takes the page for clean at once, so a drop does not wait for them.
   */
  async writtenBack({ volume, ino }: { volume: VolumeNumber; ino?: number }): Promise<void> {
    for (let round = 0; round < WRITE_BACK_ROUNDS; round++) {
      do this.onNotifying();
      while (this.#channel.readNext());
      const begun = [...this.#writeBacks].filter(
        ({ node }) => node.volume === volume && (ino === undefined || node.ino === ino),
      );
      if (begun.length === 0) return;
      await Promise.all(begun.map((request) => request.answered()));
    }
  }

  onRequest(bytes: Buffer): void {
    this.#busyWait.requested();
    const decoded = decodeRequest(bytes, this.#dialect(), this.#copyOf);
    if (decoded === undefined) {
      this.#observer.onProblem?.('request.unreadable', { bytes: bytes.length });
      return;
    }
    const { header } = decoded;
    if ('refusal' in decoded) this.#refuse(header, decoded.refusal);
    else if (decoded.body.op === 'init') this.#init(header, decoded.body);
    else if (decoded.body.op === 'interrupt') this.#interrupt(decoded.body.requestId);
    else if (decoded.body.op === 'forget') this.#forget([{ ...decoded.body, node: header.node }]);
    else if (decoded.body.op === 'batchForget') this.#forget(decoded.body.nodes);
    else this.#admit(header, decoded.body);
  }

  #forget(nodes: readonly ForgottenNode[]): void {
    const { fileSystem, freshEntries } = this.#state();
    for (const { node, times } of nodes) {
      fileSystem.forgotten(node, times);
      freshEntries.forget(node);
    }
  }

  onEnd(error: HoldfastError | undefined): void {
    this.#limits.clear();
    this.#admission.clear();
    for (const request of this.#inFlight.values()) request.interrupt();
    this.#onEnd(error);
  }

  /** Resolves when nothing but lock waits is under way, or after `waitMs`; reading must have been stopped. */
  async settle(waitMs: number): Promise<void> {
    if (this.#admission.running === 0) return;
    const idle = new Promise<void>((resolve) => {
      this.#onIdle = resolve;
    });
    const timer = setTimeout(() => this.#onIdle?.(), waitMs);
    await idle;
    clearTimeout(timer);
  }

  #refuse(header: RequestHeader, refusal: HoldfastError): void {
    // Any program can cause these two, and would fill the log.
    if (refusal.code !== 'ENOSYS' && refusal.code !== 'EFBIG') {
      const { opcode, length } = header;
      this.#observer.onProblem?.('request.refused', { opcode, length, reason: refusal.message });
    }
    if (!SILENT_OPCODES.has(header.opcode)) this.#channel.replyError(header, errnoOf(refusal));
  }

  #init(header: RequestHeader, body: InitRequest): void {
    try {
      this.#channel.reply(header, this.#onInit(body, header));
    } catch (error) {
      this.#channel.replyError(header, errnoOf(error));
      this.#channel.close();
      const cause = error instanceof HoldfastError ? error : new HoldfastError('INTERNAL');
      this.onEnd(cause);
    }
  }

  #admit(header: RequestHeader, body: RequestBody): void {
    const known = this.#inFlight.get(header.requestId);
    if (known !== undefined) {
      known.isResent ||= header.isResent;
      return;
    }
    const request = new PendingRequest(header, body.op, performance.now());
    this.#inFlight.set(header.requestId, request);
    if (body.op === 'write' && isFromCache(body)) this.#writeBacks.add(request);
    this.#onRead(header, this.#oldestInFlight() ?? header.requestId);
    if (!header.isResent && this.#resent.length > 0) this.#admitResent();
    if (!header.isResent) this.#letIn({ request, body });
    else if (this.#resent.push({ request, body }) === 1)
      void this.#channel.drained().then(() => this.#admitResent());
    if (this.#admission.isFull && !this.#channel.isNotifying) this.#channel.pause();
  }

  /** Sorts them first: the kernel sends them again in any order. A write-back that passed an earlier write would undo it. */
  #admitResent(): void {
    const resent = this.#resent.splice(0).sort((a, b) => a.request.requestId - b.request.requestId);
    for (const admitted of resent) this.#letIn(admitted);
  }

  #letIn(admitted: Admitted): void {
    if (this.#answerReplayer(admitted)) return;
    if (isLockWait(admitted.body)) this.#startLockWait(admitted.request, admitted.body);
    else this.#limits.admit(admitted);
    if (this.#channel.isNotifying) this.#limits.unlockPages();
  }

  /** The requests of the inotify replayer are no program's work. They wait in no queue, and count in no limit or metric. */
  #answerReplayer({ request, body }: Admitted): boolean {
    const answer = this.#replayerReplyTo?.(body, request);
    const send = (reply: ReplayerReply): void => {
      if (this.#channel.isClosed) return;
      request.markAnswered();
      this.#inFlight.delete(request.requestId);
      if (typeof reply === 'number') this.#channel.replyError(request, reply);
      else this.#channel.reply(request, reply);
    };
    if (answer instanceof Promise) void answer.then(send);
    else if (answer !== undefined) send(answer);
    return answer !== undefined;
  }

  /**
   * Resumes reading even if the queue is full: all running requests may wait for the notification, which may need an unread
   * request.
   */
  onNotifying(): void {
    this.#limits.unlockPages();
    if (this.#onIdle === undefined) this.#channel.resume();
  }

  /** Ids come in growing order, and a Map keeps it. */
  #oldestInFlight(): number | undefined {
    return this.#inFlight.keys().next().value;
  }

  #start(admitted: Admitted): void {
    void this.#work(admitted.request, admitted.body).then(() => {
      this.#admission.finished(admitted);
      if (this.#onIdle !== undefined) {
        if (this.#admission.running === 0) this.#onIdle();
      } else if (this.#admission.hasSpace) this.#channel.resume();
      if (this.#admission.running === 0) this.#busyWait.answered();
    });
  }

  #startLockWait(request: PendingRequest, body: RequestBody): void {
    if (this.#lockWaits.size >= MOUNT_LIMITS.lockWaitsMax) {
      this.#answerError(request, new HoldfastError('ENOLCK', 'too many requests wait for locks'));
      return;
    }
    this.#lockWaits.add(request);
    void this.#work(request, body).then(() => {
      this.#lockWaits.delete(request);
    });
  }

  /** Never rejects: an exception becomes an error reply. */
  async #work(request: PendingRequest, body: RequestBody): Promise<void> {
    try {
      const handler = HANDLERS[body.op as keyof typeof HANDLERS] as Handler<RequestName>;
      const state = this.#state();
      refuseStale(body, state);
      this.#fences?.refuse(body.op, request.node.volume);
      const isOfImage = IMAGE_IO.has(body.op) && this.#hasImage?.(request.node.volume) === true;
      const reply = await (isOfImage
        ? this.#untilDone(handler, body, request)
        : handler(body as never, request, state));
      // This daemon has closed its journals. Without a reply, the next daemon gets the request again and journals it.
      if (this.#channel.isClosed) return;
      // The handle may have become stale meanwhile. Then it is unknown which version of the file the result belongs to.
      refuseStale(body, state);
      this.#answer(request, reply, fileBytes(body, reply));
      if (body.op === 'write' && !isFromCache(body)) this.#payloads.release(body.bytes);
    } catch (error) {
      // It has failed because this daemon ends. The next one gets the request again.
      if (this.#channel.isClosed) return;
      // Log the loss: the program that stored the bytes may have exited, and learns of it from msync(2) or close(2) at best.
      if (body.op === 'write' && isFromCache(body)) {
        const { volume, ino } = request.node;
        this.#observer.onProblem?.('pages.lost', { volume, ino, offset: body.offset, error });
      }
      this.#answerError(request, error);
    }
  }

  /**
   * Repeats I/O on an image through outages, also of the bucket, and while the peers are full: one error would end the journal of its file system.
   * It is repeated here, and not below, because each try must find its handle valid. Otherwise a write of a session that has
   * ended could land in the next one, over the work of another host.
   */
  async #untilDone(
    handler: Handler<RequestName>,
    body: RequestBody,
    request: PendingRequest,
  ): Promise<Reply> {
    for (let tries = 0; ; tries++) {
      try {
        return await handler(body as never, request, this.#state());
      } catch (error) {
        request.waitsFor = stallCauseOf(error);
        if (request.waitsFor === undefined) throw error;
        if (tries === 0) this.#observer.onProblem?.('request.postponed', { op: body.op, error });
        await sleep(MOUNT_LIMITS.imageRetryMs);
        if (this.#channel.isClosed || request.signal.aborted) throw error;
        refuseStale(body, this.#state());
      }
    }
  }

  #answer(request: PendingRequest, reply: Reply, bytes: number): void {
    this.#finish(request, 0, bytes);
    this.#channel.reply(request, reply);
    for (const id of request.steps) this.#onAnswered(id);
  }

  #answerError(request: PendingRequest, error: unknown): void {
    const errno = errnoOf(error);
    if (!(error instanceof HoldfastError) || error.kind !== 'refusal') {
      this.#observer.onProblem?.('request.failed', { op: request.op, errno, error });
    }
    if (request.isAnswered) return; // thrown after the reply: reported above, but not to the caller
    this.#onFailing(request.requestId);
    this.#finish(request, errno);
    this.#channel.replyError(request, errno);
    for (const id of request.steps) this.#onAnswered(id);
  }

  #finish(request: PendingRequest, errno: number, bytes = 0): void {
    request.markAnswered();
    this.#inFlight.delete(request.requestId);
    this.#writeBacks.delete(request);
    this.#limits.answered(request, bytes);
    const seconds = (performance.now() - request.readAtMs) / 1000;
    this.#observer.onRequest?.(request.op, seconds, errno, bytes, request.node.volume);
  }

  /**
   * Handles a signal to a waiting caller. Any signal ends a wait for a lock, but not an unlock. All other requests end only
   * when the caller is being killed, as on a local disk (databases take EINTR from fsync for a lost disk). The kernel reports
   * only the first signal, so the check is repeated.
   */
  #interrupt(requestId: number): void {
    const request = this.#inFlight.get(requestId);
    if (request === undefined) return;
    if (!this.#lockWaits.has(request) && !hasFatalSignal(request.pid)) {
      setTimeout(() => this.#interrupt(requestId), MOUNT_LIMITS.fatalCheckMs).unref();
      return;
    }
    request.interrupt();
    if (this.#limits.withdraw(request) || this.#admission.withdraw(request)) {
      this.#answerError(request, new HoldfastError('EINTR'));
    }
  }
}

/** Operations that the kernel sends without a caller who waits, at most {@link MAX_BACKGROUND} at a time. */
const BACKGROUND: ReadonlySet<RequestName> = new Set<RequestName>([
  'read',
  'write',
  'release',
  'releasedir',
]);

/** Whether pages of a mapping are written back. */
function isFromCache({ writeFlags }: BodyOf<'write'>): boolean {
  return (writeFlags & WRITE_FLAG.fromCache) !== 0;
}

function isLockWait(body: RequestBody): boolean {
  return body.op === 'setlkw' && body.lock.type !== 'unlock';
}

/** Bytes of a file that were read or written. */
function fileBytes(body: RequestBody, reply: Reply): number {
  if (body.op === 'write') return body.bytes.length;
  if (body.op !== 'read' || !('data' in reply)) return 0;
  return reply.data.reduce((sum, part) => sum + part.length, 0);
}

/** The requests that close a handle, which work on stale handles too. */
const CLOSING: ReadonlySet<RequestName> = new Set<RequestName>(['flush', 'release', 'releasedir']);

/** Throws ESTALE for a request on a stale handle, unless it closes the handle. */
function refuseStale(body: RequestBody, { handles }: MountState): void {
  if (!('handle' in body) || body.handle === undefined || CLOSING.has(body.op)) return;
  handles.refuseStale(body.handle);
}
