/**
 * This session's write delegation of one volume: all of it, or subtrees while others use the rest.
 */
import { DelegatedVolume } from '@holdfast/metadata';
import {
  HoldfastError,
  type InodeNumber,
  LIMITS,
  type Operation,
  type OperationAnswer,
  placeOf,
  ROOT_INODE,
  type View,
  type ViewAnswers,
} from '@holdfast/protocol';
import { cachedBytesDropped } from '@holdfast/wire';
import type { Session, VolumeAddress } from '../session/session.ts';
import { leaveRefusal } from '../write-back/outcomes.ts';
import { AwaitedLocks } from './awaited-locks.ts';
import {
  type DelegationRequest,
  type LastChanges,
  placesIn,
  type WishedPlaces,
} from './last-changes.ts';
import { SharedDirectories } from './shared-directories.ts';

/** Milliseconds between requests. */
const ASK_AGAIN_MS = 2_000;
/**
 * The backoff after a first refusal, which is mostly due to a recall that is about to end. It
 * doubles with each further refusal.
 */
const ASK_AGAIN_MS_FIRST = 150;
/**
 * The smallest and largest backoff after a delegation has ended, in milliseconds. An occasional
 * reader on another host costs a short pause each time. A host that works there makes it grow.
 */
const PAUSE_MS_MIN = 250;
const PAUSE_MS_MAX = 8_000;
/**
 * The steps of that backoff. None is a whole number of seconds: beside a host that reads once a
 * second, as `tail -f` does, each delegation would begin just before the next read and never pay.
 */
const PAUSES_MS = [600, 1_300, 2_300, 4_300, 7_300];
/** After a downgrade, the backoff is at least this many times the shard's response time. */
const PAUSE_ANSWERS = 8;
/**
 * After a busy delegation is recalled, the backoff is shorter still: this many times the grant's
 * duration, and at least this many milliseconds. So a delegation fits between another host's polls.
 */
const QUICK_GRANTS = 4;
const QUICK_MS_MIN = 20;
/** Milliseconds that a delegation must have lasted for the backoff not to grow. */
const WORTH_IT_MS = 500;
/** Or the changes that it must have served. Each saves a commit, and a delegation costs three. */
const WORTH_IT_CHANGES = 16;

/** Milliseconds without a change after which a subtree delegation may be displaced by another. */
const IDLE_MS = 2_000;
/** The same in favour of a place that is not busy. Slow tasks must not displace each other in turn. */
const LONG_IDLE_MS = 10_000;

/**
 * After this many milliseconds without a read delegation, others seem to use the volume too. A host
 * that is alone gets one sooner.
 */
const BESIDE_OTHERS_MS = 1_000;

/** What {@link WriteDelegation} works with. */
export interface WriteDelegationOptions {
  readonly address: VolumeAddress;
  readonly session: Pick<
    Session,
    'execute' | 'view' | 'idWith' | 'internalContext' | 'leaseLapses'
  >;
  /** Whether this session has the volume's read delegation, and so gets its recalls. */
  readonly isCached: () => boolean;
}

/** A query of an inode's attributes. */
export type AttributesView = Extract<View, { view: 'attributes' }>;

type Granted = NonNullable<OperationAnswer['delegation']>;

/** How a delegated directory has been used. */
interface DirectoryUse {
  readonly grantedAtMs: number;
  /** When it was granted or last changed. */
  atMs: number;
  /** When a query of it was last answered locally. */
  seenAtMs?: number;
  changes: number;
}

/**
 * Acquires and returns the write delegation. The caller must flush first, and block new writes
 * until the call ends.
 */
export class WriteDelegation {
  readonly #options: WriteDelegationOptions;
  #known: DelegatedVolume | undefined;
  /** The delegated subtrees. Empty while the whole volume is delegated. */
  readonly #directories = new Map<InodeNumber, DirectoryUse>();
  readonly #shared = new SharedDirectories(() => performance.now());
  readonly awaitedLocks = new AwaitedLocks();
  #askAtMs = 0;
  #pauseMs = PAUSE_MS_MIN;
  /** The time of the last grant. */
  #grantedAtMs = 0;
  /** Since when something has been delegated without a break. */
  #heldAtMs = 0;
  /** Changes served since `#heldAtMs`. */
  #changes = 0;
  #wasWanted = false;
  /** Whether the delegation had saved more than it cost when it was recalled. */
  #hasPaid = false;
  /** Whether the last delegation ended early, whether or not it had paid. */
  #wasCutShort = false;
  /** Milliseconds that the shard took for the last grant. */
  #grantMs = 0;
  /** How often other hosts have wanted the volume. */
  #looks = 0;
  /** Requests that were refused in a row. */
  #refusals = 0;
  /** Since when this host has been changing the volume without a read delegation. */
  #besideOthersSinceMs: number | undefined;
  /** The epoch, which grows whenever the delegation's scope changes. */
  #epoch = 0;
  /** The session's count of lease lapses at the time of the request. */
  #leaseLapses = 0;
  #madeWayFor: Operation | undefined;

  constructor(options: WriteDelegationOptions) {
    this.#options = options;
  }

  /** The local state of the delegated volume. Undefined without a write delegation. */
  get known(): DelegatedVolume | undefined {
    return this.#known;
  }

  /** The epoch. Once it has changed, what a query was reading may belong to other hosts. */
  get epoch(): number {
    return this.#epoch;
  }

  /** The number of subtree delegations. 0 while the whole volume is delegated. */
  get directoryCount(): number {
    return this.#directories.size;
  }

  /** Whether the whole volume is delegated. */
  get isWhole(): boolean {
    return this.#known !== undefined && this.#directories.size === 0;
  }

  /** Whether the shard may have revoked the delegation during a lease lapse. */
  get mayBeRevoked(): boolean {
    const { session, address } = this.#options;
    return this.#known !== undefined && session.leaseLapses(address.shard) !== this.#leaseLapses;
  }

  /** Whether it is worth asking for more. */
  get isDue(): boolean {
    const now = performance.now();
    if (this.isWhole || now < this.#askAtMs) return false;
    if (this.#shared.areOthersAtWork) return true;
    if (this.#options.isCached()) this.#besideOthersSinceMs = undefined;
    else this.#besideOthersSinceMs ??= now;
    return now - (this.#besideOthersSinceMs ?? Number.NEGATIVE_INFINITY) > BESIDE_OTHERS_MS;
  }

  /**
   * Requests the whole volume, or the subtrees of `wish`. Returns whether anything was granted.
   * Throws outages, after which the state is unknown and no delegation is relied on.
   */
  async acquire(wish: DelegationRequest | undefined): Promise<boolean> {
    this.#askAtMs = performance.now() + ASK_AGAIN_MS;
    const epoch = this.#epoch;
    const before = this.#directories.size;
    await this.#ask(wish, { mayBeWhole: true });
    // Other tasks on this host may be waiting for theirs.
    if (this.#directories.size > before) this.#askAtMs = 0;
    if (epoch !== this.#epoch) this.#refusals = 0;
    else {
      const soonMs = ASK_AGAIN_MS_FIRST * 2 ** this.#refusals++;
      this.#askAtMs = Math.min(this.#askAtMs, performance.now() + soonMs);
    }
    return epoch !== this.#epoch;
  }

  /** Requests all that the last changes make worthwhile. Throws as {@link acquire} does. */
  async acquireFor(changes: LastChanges): Promise<void> {
    if (!(await this.acquire(changes.takeWish()))) return;
    changes.granted();
    await this.#acquireToo(changes.takeMove());
  }

  /** Requests further subtrees, until one is shared or refused. */
  async #acquireToo(directories: readonly InodeNumber[]): Promise<void> {
    for (const around of directories) {
      if (this.#directories.size === 0 || this.#shared.all.includes(around)) return;
      if (this.#directories.has(around)) continue;
      const epoch = this.#epoch;
      await this.#ask({ around }, { mayBeWhole: false });
      if (epoch === this.#epoch) return;
    }
  }

  /**
   * The subtrees to return so that others can be requested. Never one that is in use, because each
   * new delegation costs the other hosts their caches.
   */
  surplus({ isBusy }: Pick<DelegationRequest, 'isBusy'>): readonly InodeNumber[] {
    const count = this.#directories.size + 1 - LIMITS.delegatedOnTrialMax;
    if (count <= 0) return [];
    const sinceMs = performance.now() - (isBusy ? IDLE_MS : LONG_IDLE_MS);
    const idle = [...this.#directories].filter(
      ([one, { atMs }]) => atMs < sinceMs && !this.isInUse(one),
    );
    return idle.slice(0, count).map(([directory]) => directory);
  }

  async #ask(
    wish: DelegationRequest | undefined,
    { mayBeWhole }: { readonly mayBeWhole: boolean },
  ): Promise<void> {
    const { session, address, isCached } = this.#options;
    const ask = async (where: WishedPlaces): Promise<Granted | undefined> => {
      const operation = { op: 'acquire-delegation', exclusive: true, ...where } as const;
      const context = session.internalContext();
      const { delegation } = await session.execute(address, operation, context);
      return delegation?.granted === true ? delegation : undefined;
    };
    const [leaseLapses, epoch] = [session.leaseLapses(address.shard), this.#epoch];
    const askedAtMs = performance.now();
    let granted: Granted | undefined;
    try {
      const shared = this.#shared.all;
      const whole = async () => (mayBeWhole && isCached() ? ask({}) : undefined);
      const part = async () => wish && ask({ ...placesIn(wish), shared });
      granted =
        shared.length > 0
          ? ((await part()) ?? (await whole()))
          : ((await whole()) ?? (await part()));
    } catch (error) {
      this.end();
      throw error;
    }
    // It was revoked meanwhile, and the grant may be for an ended session. If not, the shard
    // recalls it.
    if (granted === undefined || epoch !== this.#epoch) return;
    const now = performance.now();
    const before = new Map(this.#directories);
    this.lose();
    // The grant may include subtrees that an earlier process of this session acquired.
    for (const directory of granted.directories ?? [])
      this.#directories.set(
        directory,
        before.get(directory) ?? { grantedAtMs: now, atMs: now, changes: 0 },
      );
    // A delegation of the whole volume is always new, so reset the time of its last grant.
    if (granted.directories === undefined) this.#shared.held([]);
    this.#shared.held(granted.directories ?? [ROOT_INODE]);
    // It was recalled meanwhile, and is about to be returned.
    if (granted.directories === undefined && !isCached()) return;
    this.#grantedAtMs = now;
    if (before.size === 0 || granted.directories === undefined) {
      this.#heldAtMs = this.#grantedAtMs;
      this.#changes = 0;
    }
    this.#wasWanted = false;
    this.#hasPaid = false;
    this.#grantMs = now - askedAtMs;
    this.#leaseLapses = leaseLapses;
    this.awaitedLocks.granted(granted.awaited);
    this.#known = new DelegatedVolume({
      session: session.idWith(address.shard),
      volume: address.volume,
      ask: (from, count, since) =>
        session.view(address, {
          view: 'records',
          from,
          count,
          ...(since !== undefined && { since }),
        }),
      pause: () => new Promise((resolve) => setImmediate(resolve)),
    });
  }

  /**
   * Requests more inode numbers and another reservation of the quota, and returns the delegations
   * if that fails. It never asks for more of the volume, because changes elsewhere may be in flight
   * and would be missing from the local state.
   */
  async renew(): Promise<void> {
    const [directory] = this.#directories.keys();
    const spent = this.#known;
    if (directory === undefined || spent?.isSpent !== true) return;
    await this.#ask({ around: directory }, { mayBeWhole: false });
    if (this.#known === spent) await this.returnDelegation();
  }

  /** See OperationAnswer.othersAt. If that is new, the backoff is reset for a subtree request. */
  othersAt(places: readonly InodeNumber[]): void {
    if (!this.#shared.othersAt(places)) return;
    this.#pauseMs = PAUSE_MS_MIN;
    this.#askAtMs = 0;
  }

  /** See SharedDirectories.wasShared. */
  wasShared(place: InodeNumber): boolean {
    return this.#shared.wasShared(place);
  }

  /** Records a change that was applied locally. */
  served(operation: Operation): void {
    this.#changes += 1;
    // It may be for a file that another host has removed elsewhere.
    if (operation.op === 'release-orphans') return;
    const use = this.#useAt(operation.op === 'rename' ? operation.newParent : placeOf(operation));
    if (use === undefined) return;
    use.atMs = performance.now();
    use.changes += 1;
  }

  /** Records a query that was answered locally. */
  seen(view: View): void {
    const use = this.#useAt(placeOf(view));
    if (use !== undefined) use.seenAtMs = performance.now();
  }

  /** Whether programs have just changed or queried a delegated directory. */
  isInUse(directory: InodeNumber): boolean {
    const use = this.#directories.get(directory);
    return use !== undefined && performance.now() - Math.max(use.atMs, use.seenAtMs ?? 0) < IDLE_MS;
  }

  #useAt(place: InodeNumber | undefined): DirectoryUse | undefined {
    // Finding the directory takes time, so skip that if there is only one.
    if (this.#directories.size <= 1) return this.#directories.values().next().value;
    const directory = place && this.#known?.directoryWith(place);
    return directory && this.#directories.get(directory);
  }

  /** Records a recall of a delegation that has served `changes` changes since its grant. */
  #wantedAfter(changes: number, grantedAtMs: number): void {
    this.#wasWanted = true;
    // The recall for a host that was already waiting takes about as long as a grant.
    const wasLeftAlone =
      performance.now() - grantedAtMs >= Math.max(QUICK_MS_MIN, 2 * this.#grantMs);
    this.#hasPaid = wasLeftAlone && changes >= WORTH_IT_CHANGES;
  }

  /** The backoff after a delegation that has paid. The other host gets time for a few calls. */
  get #quickPauseMs(): number {
    return Math.min(PAUSE_MS_MIN, Math.max(QUICK_MS_MIN, QUICK_GRANTS * this.#grantMs));
  }

  /** Another host wants the volume, perhaps only to read it. */
  lookedAt(): void {
    this.#looks += 1;
    this.#wantedAfter(this.#changes, this.#heldAtMs);
    // After two short delegations in a row, that host evidently keeps reading. It can cache nothing
    // until this host's changes lie in a subtree delegation.
    const isShort = this.isWhole && performance.now() - this.#heldAtMs <= WORTH_IT_MS;
    if (isShort && this.#wasCutShort) this.wanted(ROOT_INODE);
  }

  /**
   * Sends the downgrade, after the write delegation has ended locally. Returns true if another
   * recall came meanwhile. Throws outages.
   */
  async share(): Promise<boolean> {
    const looks = this.#looks;
    const { session, address } = this.#options;
    const operation = { op: 'acquire-delegation', exclusive: false } as const;
    const askedAtMs = performance.now();
    await session.execute(address, operation, session.internalContext());
    // Each change begins with some queries. A slow shard would have to recall again between them.
    const now = performance.now();
    const pauseMs = Math.min(PAUSE_MS_MAX, PAUSE_ANSWERS * (now - askedAtMs));
    this.#askAtMs = Math.max(this.#askAtMs, now + pauseMs);
    return looks !== this.#looks;
  }

  /**
   * Records a recall of a directory, where the root stands for the volume. If the other host works
   * there too, a deeper one is requested soon.
   */
  wanted(directory: InodeNumber): void {
    const use = this.#directories.get(directory);
    this.#wantedAfter(use?.changes ?? this.#changes, use?.grantedAtMs ?? this.#heldAtMs);
    // Other subtrees stay delegated, so `end` will set no backoff.
    if (this.#directories.size > 1 && use !== undefined) {
      const atMs = this.#hasPaid
        ? performance.now() + this.#quickPauseMs
        : this.#grantedAtMs + ASK_AGAIN_MS;
      this.#askAtMs = Math.max(this.#askAtMs, atMs);
    }
    if (!this.#shared.recalled(directory)) return;
    this.#pauseMs = PAUSE_MS_MIN;
    this.#askAtMs = Math.min(this.#askAtMs, performance.now() + PAUSE_MS_MIN);
  }

  /**
   * Returns some subtree delegations, or all. Throws outages, after which no delegation is relied
   * on, and the recalls are repeated.
   */
  async returnDelegation(
    directories: readonly InodeNumber[] = [...this.#directories.keys()],
  ): Promise<void> {
    const { session, address } = this.#options;
    const [first, ...also] = directories;
    if (first === undefined) return;
    this.#epoch += 1;
    const operation = {
      op: 'return-delegation',
      directory: first,
      ...(also.length > 0 && { also }),
    } as const;
    try {
      await session.execute(address, operation, session.internalContext());
    } catch (error) {
      this.end();
      throw error;
    }
    this.#epoch += 1;
    for (const directory of directories)
      if (this.#directories.delete(directory) && this.#directories.size === 0) this.end();
    // Only now: records fetched earlier would say that they are still delegated.
    this.forget();
  }

  /**
   * Returns the subtrees that an operation for the shard touches, or all if none can be identified.
   * Those that paid may be requested again at once, since the operation costs other hosts their
   * caches anyway. Throws as {@link returnDelegation} does.
   */
  async makeWayFor(operation: Operation): Promise<void> {
    if (this.#directories.size === 0) return;
    const touched =
      this.#directories.size > 1
        ? await this.#known?.directoriesAt(operation).catch(leaveRefusal)
        : [];
    const all = [...this.#directories];
    const some = all.filter(([directory]) => touched?.includes(directory));
    const inTheWay = some.length > 0 ? some : all;
    await this.returnDelegation(inTheWay.map(([directory]) => directory));
    this.#madeWayFor = operation;
    const hasServed = inTheWay.some(([, { changes }]) => changes >= WORTH_IT_CHANGES);
    if (hasServed && !this.#wasWanted) this.#askAtMs = 0;
    else if (this.#known !== undefined) this.#askAtMs = performance.now() + ASK_AGAIN_MS;
  }

  /**
   * Whether subtrees were returned for an operation. It shows where work has ended, and only the
   * next one shows what to request.
   */
  hasMadeWayFor(operation: Operation): boolean {
    return operation === this.#madeWayFor;
  }

  /**
   * Sends a query outside the delegated subtrees to the shard. If it finds a delegated directory,
   * the attributes come from `queryHere`, since the shard's may be older.
   */
  async lookOutside<V extends View>(
    view: V,
    signal: AbortSignal | undefined,
    queryHere: (view: AttributesView) => Promise<ViewAnswers['attributes']>,
  ): Promise<ViewAnswers[V['view']]> {
    const { session, address } = this.#options;
    const answer = await session.view(address, view, signal);
    const ino = 'attributes' in answer ? answer.attributes.ino : undefined;
    if (ino === undefined || !this.#directories.has(ino)) return answer;
    return { ...answer, ...(await queryHere({ view: 'attributes', ino })) };
  }

  /** Drops the local records. Call only when all changes are sent. */
  forget(): void {
    cachedBytesDropped(this.#known?.bytes ?? 0);
    this.#known?.forget();
  }

  /**
   * Waits for a change that the shard decides, and then drops the local records. It does so after a
   * refusal too, because a refused flock releases the old lock. EDQUOT is exempt: it changes
   * nothing, and programs may hit it at each write. An unknown outcome ends the delegation, because
   * the change may take effect after records were fetched again. The next grant follows it in the
   * log.
   */
  async forgetAfter(change: Promise<OperationAnswer>): Promise<OperationAnswer> {
    try {
      const answer = await change;
      this.forget();
      return answer;
    } catch (error) {
      if (!(error instanceof HoldfastError) || error.kind !== 'refusal') this.end();
      else if (error.code !== 'EDQUOT') this.forget();
      throw error;
    }
  }

  /**
   * Ends the delegation locally, and sets the backoff. The shard knows, or is about to be notified.
   */
  end(): void {
    if (this.#known === undefined) return;
    this.lose();
    const now = performance.now();
    const hasServed = !this.#wasWanted && this.#changes >= WORTH_IT_CHANGES;
    this.#wasCutShort = !hasServed && now - this.#heldAtMs <= WORTH_IT_MS;
    const wasWorthIt = this.#hasPaid || !this.#wasCutShort;
    const longerMs = PAUSES_MS.find((ms) => ms > this.#pauseMs) ?? this.#pauseMs;
    this.#pauseMs = wasWorthIt ? PAUSE_MS_MIN : longerMs;
    this.#askAtMs = now + (this.#hasPaid ? this.#quickPauseMs : this.#pauseMs);
  }

  /** Drops the delegation without a backoff, as when the session has ended. */
  lose(): void {
    this.#epoch += 1;
    this.#known = undefined;
    this.#directories.clear();
  }
}
