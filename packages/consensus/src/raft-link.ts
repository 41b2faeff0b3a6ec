/** Sends Raft messages to one peer; heartbeats and votes go before entries. */
import type { PeerNumber } from '@holdfast/protocol';
import { encodeFrame, type GroupMessage } from './raft-codec.ts';

/** Bounds of what waits for one peer; beyond them messages are dropped, and Raft sends anew. */
const QUEUED_MESSAGES_MAX = 16_384;
const QUEUED_BYTES_MAX = 32 * 1024 * 1024;
/** Bytes of entries after which a frame is full. */
const FRAME_BYTES_MAX = 1024 * 1024;
/** Milliseconds before a broken connection is tried again: first, and at most. */
const RECONNECT_MS_MIN = 50;
const RECONNECT_MS_MAX = 2000;
/**
 * Milliseconds for which messages may go unanswered before the connection counts as dead. After a partition, TCP would try
 * again only up to two minutes later.
 */
const UNANSWERED_MS_MAX = 5000;
/** Milliseconds without a message of ours that begin this count anew: the last one needed no answer, or this process stood still. */
const PAUSE_MS = 2500;

/** One open stream to the peer, of either side's making. */
export interface LinkStream {
  /** `done` when the next frame may be written; with an error when the stream has broken. */
  write(frame: Buffer, done: (error?: Error | null) => void): void;
  /** Ends it in order: what was written arrives. */
  end(): void;
  /** Breaks it off. */
  cancel(): void;
}

/** Options of {@link PeerLink}. */
export interface PeerLinkOptions {
  readonly self: PeerNumber;
  readonly peer: PeerNumber;
  /** Opens a stream, or undefined when no address is known; it reports to `opened` and `closed`. */
  readonly dial: () => LinkStream | undefined;
  /** Closes the connection on which `dial` opens its streams. */
  readonly hangUp: () => void;
  readonly onUnreachable: () => void;
}

/**
 * All that goes to one peer. Heartbeats and votes overtake entries that wait. While a frame is not
 * taken by the network yet, the next one gathers.
 */
export class PeerLink {
  readonly #options: PeerLinkOptions;
  readonly #streams = new Map<LinkStream, 'dialed' | 'accepted' | 'ended'>();
  #active: LinkStream | undefined;
  #urgent: GroupMessage[] = [];
  #appends: GroupMessage[] = [];
  #appendBytes = 0;
  /** Whether the peer has answered since the last failure. */
  #isConnected = false;
  #isWriting = false;
  #isScheduled = false;
  #backOffMs = RECONNECT_MS_MIN;
  #retry: NodeJS.Timeout | undefined;
  /** When the first and the last message were sent since the peer was last heard on an open stream. */
  #unanswered: { readonly firstMs: number; lastMs: number } | undefined;
  #isClosed = false;

  constructor(options: PeerLinkOptions) {
    this.#options = options;
  }

  /** Queues a message; drops it when too much waits, or when the peer was not reachable just now. */
  send(message: GroupMessage): void {
    const bytes = entryBytes(message);
    const isFull =
      this.#urgent.length + this.#appends.length >= QUEUED_MESSAGES_MAX ||
      this.#appendBytes + bytes > QUEUED_BYTES_MAX;
    if (this.#isClosed) return;
    this.#watchForSilence();
    if (isFull || this.#retry !== undefined) {
      this.#options.onUnreachable();
      return;
    }
    // An empty one too: ahead of the others it would be refused, and they would all be sent again.
    if (message.message.kind === 'append') {
      this.#appends.push(message);
      this.#appendBytes += bytes;
    } else this.#urgent.push(message);
    this.#schedule();
  }

  /** A frame has arrived. */
  heard(): void {
    this.#unanswered = undefined;
  }

  #watchForSilence(): void {
    // Connecting has limits of its own.
    if (this.#active === undefined || !this.#isConnected) return;
    const nowMs = performance.now();
    if (this.#unanswered === undefined || nowMs - this.#unanswered.lastMs > PAUSE_MS)
      this.#unanswered = { firstMs: nowMs, lastMs: nowMs };
    this.#unanswered.lastMs = nowMs;
    if (nowMs - this.#unanswered.firstMs < UNANSWERED_MS_MAX) return;
    for (const stream of this.#streams.keys()) {
      this.closed(stream);
      stream.cancel();
    }
    this.#options.hangUp();
  }

  /** One frame for all that is sent in this turn of the event loop. */
  #schedule(): void {
    if (this.#isScheduled || this.#isWriting) return;
    this.#isScheduled = true;
    queueMicrotask(() => {
      this.#isScheduled = false;
      this.#write();
    });
  }

  #write(): void {
    if (this.#isWriting || this.#isClosed) return;
    const messages = this.#next();
    if (messages.length === 0) return;
    const stream = this.#active ?? this.#dial();
    if (stream === undefined) {
      this.#fail();
      return;
    }
    this.#isWriting = true;
    stream.write(encodeFrame(messages), (error) => {
      if (stream !== this.#active) return;
      this.#isWriting = false;
      if (!error) this.#schedule();
    });
  }

  #next(): GroupMessage[] {
    const messages = this.#urgent;
    this.#urgent = [];
    let bytes = 0;
    let count = 0;
    while (count < this.#appends.length && bytes < FRAME_BYTES_MAX) {
      bytes += entryBytes(this.#appends[count]!);
      count += 1;
    }
    this.#appendBytes -= bytes;
    messages.push(...this.#appends.splice(0, count));
    return messages;
  }

  #dial(): LinkStream | undefined {
    const stream = this.#options.dial();
    if (stream !== undefined) this.#add(stream, 'dialed');
    return stream;
  }

  /** The peer has opened a stream to us. */
  accepted(stream: LinkStream): void {
    if (this.#isClosed) stream.cancel();
    else {
      this.#add(stream, 'accepted');
      this.alive();
    }
  }

  /** The newest stream is used: one that was accepted is known to work, while our own dial may hang at a firewall. */
  #add(stream: LinkStream, origin: 'dialed' | 'accepted'): void {
    // When both sides dialed at once, the higher number ends its own stream, and both go on with the other.
    const keepsOwn = this.#options.self < this.#options.peer;
    for (const [other, state] of this.#streams) {
      if (state === 'ended' || (state === 'dialed' && keepsOwn)) continue;
      this.#streams.set(other, 'ended');
      other.end();
    }
    this.#streams.set(stream, origin);
    this.#use(stream);
  }

  #use(stream: LinkStream): void {
    this.#active = stream;
    this.#isWriting = false;
    if (this.#urgent.length + this.#appends.length > 0) this.#schedule();
  }

  /** The peer has answered: the next failure is a new one. */
  alive(): void {
    this.#isConnected = true;
    this.heard();
    this.#backOffMs = RECONNECT_MS_MIN;
    clearTimeout(this.#retry);
    this.#retry = undefined;
  }

  /** The stream is at its end, in order or not. */
  closed(stream: LinkStream): void {
    if (!this.#streams.delete(stream) || stream !== this.#active) return;
    this.#active = undefined;
    this.#isWriting = false;
    const [other] = [...this.#streams].find(([, state]) => state !== 'ended') ?? [];
    if (other !== undefined) this.#use(other);
    else if (!this.#isClosed) this.#fail();
  }

  /** Nothing gets through now: what waits is stale soon, and Raft must know. */
  #fail(): void {
    this.#isConnected = false;
    this.#urgent = [];
    this.#appends = [];
    this.#appendBytes = 0;
    if (this.#retry === undefined) {
      this.#retry = setTimeout(() => {
        this.#retry = undefined;
      }, this.#backOffMs).unref();
      this.#backOffMs = Math.min(2 * this.#backOffMs, RECONNECT_MS_MAX);
    }
    this.#options.onUnreachable();
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#retry);
    for (const stream of this.#streams.keys()) stream.cancel();
  }
}

function entryBytes({ message }: GroupMessage): number {
  if (message.kind !== 'append') return 0;
  return message.entries.reduce((sum, entry) => sum + entry.data.byteLength + 32, 0);
}
