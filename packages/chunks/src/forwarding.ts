/** Decides when a peer passes a chunk on to the other replicas, so that the writer's link carries it only once. */
import { codeOf, type PeerNumber } from '@holdfast/protocol';

/** Bytes on their way to other hosts from which the link counts as busy. Below that, a second hop would only add latency. */
const BUSY_BYTES = 4 * 2 ** 20;
/** Bytes of the smallest chunk that is worth the second call. */
const CHUNK_BYTES_MIN = 256 * 1024;
/** Milliseconds without any answer from a peer, after which the others get their copies directly. */
const STALLED_MS = 1_000;
/** Milliseconds without forwarding after it has failed: the two peers may not reach each other. */
const PAUSE_MS = 30_000;

/** The copies that this writer is sending to one peer itself. */
interface Link {
  bytes: number;
  /** The last copy has failed, or none has been answered for STALLED_MS. */
  isInDoubt: boolean;
  timer?: NodeJS.Timeout;
  readonly onStall: Set<() => void>;
}

/** How the copies of one chunk are made. Each function resolves when its copy is durable. */
export interface CopyCalls {
  /** Sends the bytes to a peer, which passes them on to `forward`. */
  readonly send: (peer: PeerNumber, forward?: readonly PeerNumber[]) => Promise<void>;
  /** Asks `through` for the outcome of the copy that it has passed on to `peer`. */
  readonly forwarded: (peer: PeerNumber, through: PeerNumber) => Promise<void>;
}

/**
 * Forwarding affects only speed. Each replica's answer still reaches the writer, which sends the copy itself whenever the
 * detour fails.
 */
export class Forwarding {
  readonly #nowMs: () => number;
  readonly #links = new Map<PeerNumber, Link>();
  #pausedUntilMs = 0;

  /** `nowMs`: milliseconds of a clock that never goes back. */
  constructor(nowMs = (): number => performance.now()) {
    this.#nowMs = nowMs;
  }

  /**
   * Returns the function that makes the copy on each of the `remote` peers. It must be called for all of them if `mayForward`
   * is set, and throws as `calls` do.
   */
  plan(
    remote: readonly PeerNumber[],
    { bytes, mayForward }: { readonly bytes: number; readonly mayForward: boolean },
    calls: CopyCalls,
  ): (peer: PeerNumber) => Promise<void> {
    const send = (peer: PeerNumber, forward?: readonly PeerNumber[]): Promise<void> =>
      this.#counted(peer, bytes, calls.send(peer, forward));
    const first = mayForward ? this.#firstOf(remote, bytes) : undefined;
    if (first === undefined) return send;
    const stored = send(
      first,
      remote.filter((peer) => peer !== first),
    );
    const isStored = this.#unlessStalled(first, stored);
    return async (peer) => {
      if (peer === first) return stored;
      if (!(await isStored)) return send(peer);
      try {
        await calls.forwarded(peer, first);
      } catch (error) {
        // If the peer itself is the cause, a second try would only double the time for which this chunk holds up later ones.
        if (codeOf(error) === 'DEADLINE' || this.#linkTo(peer).isInDoubt) throw error;
        this.#pausedUntilMs = this.#nowMs() + PAUSE_MS;
        await send(peer);
      }
    };
  }

  /** The peer with the shortest queue, if the chunk is to be forwarded. */
  #firstOf(remote: readonly PeerNumber[], bytes: number): PeerNumber | undefined {
    if (remote.length < 2 || bytes < CHUNK_BYTES_MIN) return undefined;
    const queued = this.#links.values().reduce((sum, link) => sum + link.bytes, 0);
    if (queued < BUSY_BYTES || this.#nowMs() < this.#pausedUntilMs) return undefined;
    if (remote.some((peer) => this.#linkTo(peer).isInDoubt)) return undefined;
    return remote.reduce((best, peer) =>
      this.#linkTo(peer).bytes < this.#linkTo(best).bytes ? peer : best,
    );
  }

  #linkTo(peer: PeerNumber): Link {
    return this.#links.getOrInsertComputed(peer, () => ({
      bytes: 0,
      isInDoubt: false,
      onStall: new Set(),
    }));
  }

  async #counted(peer: PeerNumber, bytes: number, copy: Promise<void>): Promise<void> {
    const link = this.#linkTo(peer);
    if (link.bytes === 0) watch(link);
    link.bytes += bytes;
    try {
      await copy;
      link.isInDoubt = false;
    } catch (error) {
      link.isInDoubt = true;
      throw error;
    } finally {
      link.bytes -= bytes;
      clearTimeout(link.timer);
      if (link.bytes > 0) watch(link);
    }
  }

  /** Whether a copy succeeds before its peer stalls. */
  #unlessStalled(peer: PeerNumber, copy: Promise<void>): Promise<boolean> {
    const { onStall } = this.#linkTo(peer);
    return new Promise((resolve) => {
      const giveUp = (): void => resolve(false);
      onStall.add(giveUp);
      void copy.then(() => resolve(true), giveUp).finally(() => onStall.delete(giveUp));
    });
  }
}

function watch(link: Link): void {
  link.timer = setTimeout(() => {
    link.isInDoubt = true;
    for (const giveUp of link.onStall) giveUp();
  }, STALLED_MS).unref();
}
