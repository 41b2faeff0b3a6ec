/** Makes the kernel drop names, attributes and pages that another host has changed. */

import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import {
  type Invalidation,
  type NodeAnswer,
  type NodeReference,
  SET_ID,
  SNAPSHOT_NUMBERS_FROM,
  type VolumeNumber,
} from '@holdfast/protocol';
import { LRUCache } from 'lru-cache';
import type { Channel } from '../device/channel.ts';
import type { OpenHandles } from '../inodes/handles.ts';
import { VALID_MS_MAX } from '../kernel/encode.ts';
import { encodeInvalidateEntry, encodeInvalidateInode, encodePrune } from '../kernel/notify.ts';
import { type ByteSpan, WHOLE_FILE } from '../page-cache/write-order.ts';
import { type CallerWatch, LastFound, takenIn } from '../quirks/woken-callers.ts';

/** Offset of a notification that leaves the pages of a file alone. */
const NO_PAGES = -1;

/** An inode of which the kernel may have attributes, and the mode that it last got. */
interface AnsweredNode {
  readonly node: NodeReference;
  readonly mode: number;
}

/** A name that the kernel may have. */
interface AnsweredName {
  readonly parent: NodeReference;
  readonly name: string;
}

/** A request for a name: its directory, and the thread that waits for the reply. */
interface Asker {
  readonly node: NodeReference;
  readonly pid: number;
}

/** What the kernel may cache of one volume. */
interface MetadataCache {
  readonly nodes: Map<number, AnsweredNode>;
  readonly names: Map<string, AnsweredName>;
  /** When each thread (pid) last got a name in a reply. */
  readonly callers: Map<number, number>;
  /** The longest time for which one of these names was valid, in milliseconds. */
  validMs: number;
}

/**
 * The names of a volume that is being invalidated. A rename may move a cached entry to another name before its notification
 * arrives.
 */
interface Expiry {
  /** The names for which a notification has yet to be sent. */
  readonly names: Map<string, AnsweredName>;
  /** Keys of the names that may still be valid. Undefined before the first notifications, when any name may be. */
  valid?: Set<string>;
}

/** Inodes whose ACLs the kernel may cache. Beyond that, the least recently used is dropped, in the kernel too. */
const ACLS_MAX = 65_536;

/** Names of a volume beyond which the kernel may not cache negative entries, because each name lengthens a recall. */
const NAMES_MAX = 16_384;

/** Milliseconds that the kernel may keep a name longer than the reply allowed: it counts in ticks of up to 10 ms, and a few may be late. */
export const TICKS_MS = 100;

type Generation = Map<VolumeNumber, MetadataCache>;

/**
 * Invalidates the kernel's caches. It remembers which replies were cacheable. No reply is valid for longer than VALID_MS_MAX,
 * so two generations of that length hold everything that can still be cached, and no reference counts are needed. Snapshots
 * never change, and are not tracked.
 */
export class Invalidator {
  readonly #channel: Pick<Channel, 'notify' | 'notifyAll' | 'notifyNow'>;
  readonly #handles: OpenHandles;
  readonly #nowMs: () => number;
  readonly #watch: CallerWatch;
  readonly #lastFound: LastFound;
  /** Until then the kernel may cache replies of an earlier daemon. */
  readonly #unknownUntilMs: number;
  #current: Generation = new Map();
  #previous: Generation = new Map();
  #rotatedAtMs: number;
  /** Volumes that are being invalidated. A second caller finds nothing left to drop, but must still wait for the first. */
  readonly #dropping = new Map<VolumeNumber, Promise<unknown>>();
  /** How many drops of volumes have begun, and the number of each volume's last one. */
  #drops = 0;
  readonly #lastDrops = new Map<VolumeNumber, number>();
  readonly #expiries = new Map<Expiry, VolumeNumber>();
  /** Inodes whose ACLs the kernel may cache, by volume and inode. Cached ACLs never expire. */
  readonly #acls = new LRUCache<string, NodeReference>({
    maxSize: ACLS_MAX,
    sizeCalculation: () => 1,
    dispose: (node, _key, why) => {
      if (why === 'evict') void this.#channel.notify(encodeInvalidateInode(node, NO_PAGES));
    },
  });
  readonly #isCached: (node: NodeReference) => boolean;
  readonly #keepsPages: ((node: NodeReference) => boolean) | undefined;

  /** `isRestart`: an earlier daemon has answered on this connection. */
  constructor(
    options: CallerWatch & {
      readonly channel: Pick<Channel, 'notify' | 'notifyAll' | 'notifyNow'>;
      readonly handles: OpenHandles;
      /** FileSystem.isCached. */
      readonly isCached: (node: NodeReference) => boolean;
      /** Whether a file keeps its pages when its volume is invalidated. By default none does. */
      readonly keepsPages?: (node: NodeReference) => boolean;
      readonly isRestart: boolean;
      /** Milliseconds for which there was no daemon before this one. Earlier replies expire that much sooner. */
      readonly backoffMs: number;
    },
  ) {
    this.#channel = options.channel;
    this.#handles = options.handles;
    this.#isCached = options.isCached;
    this.#keepsPages = options.keepsPages;
    this.#nowMs = options.nowMs;
    this.#watch = options;
    this.#lastFound = new LastFound(options);
    this.#rotatedAtMs = options.nowMs();
    this.#unknownUntilMs = options.isRestart
      ? this.#rotatedAtMs + VALID_MS_MAX - options.backoffMs
      : 0;
  }

  /**
   * For replies that wait for something else before they are sent: an invalidation that begins meanwhile cannot know of them.
   * The returned function makes a reply uncacheable if its volume has been invalidated since this call.
   */
  watchDrops(): <Answer extends NodeAnswer>(answer: Answer) => Answer {
    const before = this.#drops;
    return (answer) =>
      (this.#lastDrops.get(answer.node.volume) ?? 0) > before ? { ...answer, validMs: 0 } : answer;
  }

  /** Records attributes that are about to be sent in a reply. */
  attributesAnswered(answer: NodeAnswer): void {
    if (!canChange(answer)) return;
    const { node, attributes } = answer;
    this.#metadataCache(node.volume).nodes.set(node.ino, { node, mode: attributes.mode });
  }

  /**
   * Must be called before the reply to a write that may have cleared the set-id bits. The reply carries no attributes, so the
   * kernel would keep the old mode and run the new content as the owner. This notification never blocks.
   */
  privilegesDropped(node: NodeReference): void {
    const known = [this.#current, this.#previous].map((generation) =>
      generation.get(node.volume)?.nodes.get(node.ino),
    );
    if (known.every((answered) => ((answered?.mode ?? 0) & SET_ID) === 0)) return;
    this.dropAttributes(node);
  }

  /** Makes the kernel forget a node's attributes at once. It also caches none from replies that it is still waiting for. */
  dropAttributes(node: NodeReference): void {
    this.#channel.notifyNow(encodeInvalidateInode(node, NO_PAGES));
  }

  /** Records a name that is about to be sent in a reply. */
  nameAnswered(asker: Asker, name: string, answer: NodeAnswer): void {
    this.#lastFound.answered(asker.pid, answer.node);
    if (!canChange(answer)) {
      for (const { valid } of this.#expiries.keys()) valid?.delete(keyOf(asker.node, name));
      return;
    }
    this.attributesAnswered(answer);
    this.#keepName(this.#metadataCache(answer.node.volume), asker, name, answer.validMs);
  }

  /** Records a negative entry that is about to be sent. Returns false if the kernel must not cache it. */
  absenceAnswered(asker: Asker, name: string, validMs: number): boolean {
    const metadataCache = this.#metadataCache(asker.node.volume);
    if (metadataCache.names.size >= NAMES_MAX) return false;
    this.#keepName(metadataCache, asker, name, validMs);
    return true;
  }

  #keepName(
    cache: MetadataCache,
    { node: parent, pid }: Asker,
    name: string,
    validMs: number,
  ): void {
    cache.names.set(keyOf(parent, name), { parent, name });
    cache.callers.set(pid, this.#nowMs());
    cache.validMs = Math.max(cache.validMs, validMs);
  }

  /**
   * Records the names of a rename before it runs. The kernel moves the cached entry, with its remaining validity, and no reply
   * mentions the new name.
   */
  namesMoving(from: AnsweredName, to: AnsweredName): void {
    const following = [...this.#expiries].flatMap(([expiry, volume]) => {
      const hasTime = expiry.valid?.has(keyOf(from.parent, from.name)) ?? true;
      return volume === from.parent.volume && hasTime ? [expiry] : [];
    });
    for (const moving of [from, to]) {
      const key = keyOf(moving.parent, moving.name);
      this.#metadataCache(moving.parent.volume).names.set(key, moving);
      for (const { names, valid } of following) {
        names.set(key, moving);
        valid?.add(key);
      }
    }
  }

  /**
   * Reads an ACL. The kernel caches it until it forgets the inode's attributes, whatever other hosts do. If no delegation
   * protects the ACL, the attributes are invalidated before the reply, so that the kernel uses it once and does not cache it.
   * That notification never blocks: it takes no locks, and the waiting caller holds the inode.
   */
  async askingAcl<T>(node: NodeReference, ask: () => Promise<T>): Promise<T> {
    if (node.volume >= SNAPSHOT_NUMBERS_FROM) return ask();
    const key = `${node.volume}/${node.ino}`;
    this.#acls.set(key, node);
    const wasCached = this.#isCached(node);
    try {
      return await ask();
    } finally {
      if (!wasCached || !this.#isCached(node)) {
        this.#acls.delete(key);
        this.dropAttributes(node);
      }
    }
  }

  /**
   * Resolves when the kernel no longer caches what is named. It may wait for requests that this
   * daemon must answer meanwhile, so no reply may wait for it.
   */
  async invalidate(
    what: Exclude<Invalidation, { what: 'handles' | 'overdue' | 'delegation-ends' }>,
  ): Promise<void> {
    if (what.what === 'inode') return this.#channel.notify(encodeInvalidateInode(what.node, 0));
    if (what.what === 'orphans') return this.#prune(what.nodes);
    if (what.what === 'entry') {
      return this.#channel.notify(encodeInvalidateEntry(what.parent, what.name));
    }
    const { volume } = what;
    this.#lastDrops.set(volume, ++this.#drops);
    const dropping = Promise.all([this.#dropping.get(volume), this.#invalidateVolume(volume)]);
    this.#dropping.set(volume, dropping);
    await dropping;
    if (this.#dropping.get(volume) === dropping) this.#dropping.delete(volume);
  }

  /**
   * A thread references the node that it has looked up only once it has woken up. A FORGET before then is for older replies,
   * such as those of a listing. It would be mistaken for this lookup's, and the file would be freed under the thread.
   */
  async #prune(nodes: readonly NodeReference[]): Promise<void> {
    await nextTurn(); // a lookup that has just ended is answered first
    await this.#lastFound.takenIn(nodes);
    await this.#channel.notify(encodePrune(nodes));
  }

  /** Resolves when the kernel has written back and dropped its pages of a part of a file. */
  async dropPages(node: NodeReference, { start, end }: ByteSpan): Promise<void> {
    const length = end === WHOLE_FILE.end ? 0 : end - start;
    await this.#channel.notify(encodeInvalidateInode(node, start, length));
  }

  async #invalidateVolume(volume: VolumeNumber): Promise<void> {
    const nodes = new Map<number, NodeReference>();
    const names = new Map<string, AnsweredName>();
    const callers = new Map<number, number>();
    let validMs = 0;
    // Open files come first: mapped pages stay however long ago they were read.
    for (const [, { node }] of this.#handles.entries()) {
      if (node.volume === volume) nodes.set(node.ino, node);
    }
    for (const generation of [this.#previous, this.#current]) {
      const metadataCache = generation.get(volume);
      if (metadataCache === undefined) continue;
      for (const [ino, { node }] of metadataCache.nodes) nodes.set(ino, node);
      for (const [key, name] of metadataCache.names) names.set(key, name);
      for (const [pid, atMs] of metadataCache.callers) callers.set(pid, atMs);
      validMs = Math.max(validMs, metadataCache.validMs);
      generation.delete(volume);
    }
    const messages = [...nodes.values()].map((node) =>
      encodeInvalidateInode(node, this.#keepsPages?.(node) ? NO_PAGES : 0),
    );
    const acls = [...this.#acls].filter(([, node]) => node.volume === volume);
    for (const [key, node] of acls) {
      this.#acls.delete(key);
      if (!nodes.has(node.ino)) messages.push(encodeInvalidateInode(node, NO_PAGES));
    }
    const expiry: Expiry = { names };
    this.#expiries.set(expiry, volume);
    try {
      // Pages go first: a caller that is processing its reply may sleep on the same pages, and would seem to have moved on.
      await this.#channel.notifyAll(messages);
      await Promise.all([...callers].map(([pid, atMs]) => takenIn(pid, atMs, this.#watch)));
      await this.#expire(expiry, validMs);
    } finally {
      this.#expiries.delete(expiry);
    }
    const waitMs = this.#unknownUntilMs - this.#nowMs();
    if (waitMs > 0) await sleep(waitMs);
  }

  /**
   * The kernel cannot expire a name while a program changes its directory. That change may wait for another host, whose own
   * change waits for this one. So it is enough to wait until the names have timed out.
   */
  async #expire(expiry: Expiry, validMs: number): Promise<void> {
    const { names } = expiry;
    const ranOut = Promise.withResolvers<'ran out'>();
    const timer = setTimeout(() => ranOut.resolve('ran out'), validMs + TICKS_MS);
    while (names.size > 0) {
      const messages = [...names.values()].map((one) =>
        encodeInvalidateEntry(one.parent, one.name),
      );
      expiry.valid = new Set(names.keys());
      names.clear();
      const end = await Promise.race([this.#channel.notifyAll(messages), ranOut.promise]);
      if (end === 'ran out') break;
    }
    clearTimeout(timer);
  }

  #metadataCache(volume: VolumeNumber): MetadataCache {
    if (this.#nowMs() - this.#rotatedAtMs > VALID_MS_MAX) {
      this.#previous = this.#current;
      this.#current = new Map();
      this.#rotatedAtMs = this.#nowMs();
    }
    return this.#current.getOrInsertComputed(volume, () => ({
      nodes: new Map(),
      names: new Map(),
      callers: new Map(),
      validMs: 0,
    }));
  }
}

/** The name of a volume's root is in the list of volumes. */
function keyOf({ volume, ino }: NodeReference, name: string): string {
  return `${volume}/${ino}/${name}`;
}

/** Whether the kernel caches a reply that can become stale. */
function canChange({ node, validMs }: NodeAnswer): boolean {
  return validMs > 0 && node.volume < SNAPSHOT_NUMBERS_FROM;
}
