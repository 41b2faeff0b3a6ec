/** What this session holds exclusively of one volume: all of it, or some directories while others use the rest. */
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
import { type LastChanges, placesIn, type Wish, type WishedPlaces } from './last-changes.ts';
import { SharedDirectories } from './shared-directories.ts';

/** Milliseconds until it is asked again. */
const ASK_AGAIN_MS = 2_000;
/** The same after a first refusal, which is mostly for a recall that is about to end. It doubles with each further one. */
const ASK_AGAIN_MS_FIRST = 150;
/**
 * Milliseconds until it is asked again after a hold has ended. A host that looks in now and then costs a short pause each
 * time. Beside one that is at work there, pauses grow to the longest.
 */
const PAUSE_MS_MIN = 250;
const PAUSE_MS_MAX = 8_000;
/**
 * The steps in between. None is a whole number of seconds: beside a host that looks once a second, as `tail -f` does, each
 * hold would then begin just before the next look, and never be worth it.
 */
const PAUSES_MS = [600, 1_300, 2_300, 4_300, 7_300];
/** After another host has looked, the pause is at least this many times as long as the shard took to answer. */
const PAUSE_ANSWERS = 8;
/**
 * After a busy hold that another host has interrupted, the pause is shorter still: so many times as long as the grant took, and
 * at least so many milliseconds. So a hold fits between the looks of a host that polls.
 */
const QUICK_GRANTS = 4;
const QUICK_MS_MIN = 20;
/** Milliseconds that a hold must have lasted for the pauses not to grow. */
const WORTH_IT_MS = 500;
/** Changes that it must have served otherwise. Each saves a commit, and a hold costs three. */
const WORTH_IT_CHANGES = 16;

/** Milliseconds without a change after which a held directory may have to make room for another. */
const IDLE_MS = 2_000;
/** The same in favour of a place that is not busy. Slow tasks must not displace each other in turn. */
const LONG_IDLE_MS = 10_000;

/** Milliseconds without a delegation after which others seem to use the volume too: who is alone has one sooner. */
const BESIDE_OTHERS_MS = 1_000;

/** What {@link WriteDelegation} works with. */
export interface WriteDelegationOptions {
  readonly address: VolumeAddress;
  readonly session: Pick<Session, 'execute' | 'view' | 'idWith' | 'internalContext' | 'silences'>;
  /** Whether this session has a delegation of the volume, so that it is told when others want it. */
  readonly isCached: () => boolean;
}

/** A look at an inode. */
export type AttributesView = Extract<View, { view: 'attributes' }>;

type Granted = NonNullable<OperationAnswer['delegation']>;

/** How a held directory has been used. */
interface DirectoryUse {
  readonly grantedAtMs: number;
  /** When it was granted or last changed. */
  atMs: number;
  /** When a look at it was last answered here. */
  seenAtMs?: number;
  changes: number;
}

/** Asks for it, and gives it back. Who calls has sent all that was done, and does nothing meanwhile. */
export class WriteDelegation {
  readonly #options: WriteDelegationOptions;
  #known: DelegatedVolume | undefined;
  /** None while the whole volume is held. */
  readonly #directories = new Map<InodeNumber, DirectoryUse>();
  readonly #shared = new SharedDirectories(() => performance.now());
  readonly awaitedLocks = new AwaitedLocks();
  #askAtMs = 0;
  #pauseMs = PAUSE_MS_MIN;
  /** Of the last grant. */
  #grantedAtMs = 0;
  /** Since when something has been held without a break. */
  #heldAtMs = 0;
  /** Since then. */
  #changes = 0;
  #wasWanted = false;
  /** Whether the hold had saved more than it cost when another host wanted it. */
  #hasPaid = false;
  /** Whether the last hold ended early, paid or not. */
  #wasCutShort = false;
  /** Milliseconds that the shard took for the last grant. */
  #grantMs = 0;
  /** How often other hosts have wanted the volume. */
  #looks = 0;
  /** Wishes that were refused in a row. */
  #refusals = 0;
  /** Since when it is being changed without a delegation of the volume. */
  #besideOthersSinceMs: number | undefined;
  /** Grows whenever something else is held than before. */
  #turn = 0;
  /** Of the session, when it asked for what is held. */
  #silences = 0;
  #madeWayFor: Operation | undefined;

  constructor(options: WriteDelegationOptions) {
    this.#options = options;
  }

  /** The volume, as far as it is known and held; undefined: nothing of it is held. */
  get known(): DelegatedVolume | undefined {
    return this.#known;
  }

  /** Different whenever what is held has changed: what was being looked at then may belong to others by now. */
  get turn(): number {
    return this.#turn;
  }

  /** 0 while the whole volume is held. */
  get directoryCount(): number {
    return this.#directories.size;
  }

  /** Whether all of the volume is held. */
  get isWhole(): boolean {
    return this.#known !== undefined && this.#directories.size === 0;
  }

  /** Whether the shard may have taken back what is held, without a word. */
  get isDoubtful(): boolean {
    const { session, address } = this.#options;
    return this.#known !== undefined && session.silences(address.shard) !== this.#silences;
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
   * Asks for the whole volume, or else for a part of it, if one is wished for. True: it was granted. Throws outages:
   * then nobody can say what is held, and nothing is counted on.
   */
  async acquire(wish: Wish | undefined): Promise<boolean> {
    this.#askAtMs = performance.now() + ASK_AGAIN_MS;
    const turn = this.#turn;
    const before = this.#directories.size;
    await this.#ask(wish, { mayBeWhole: true });
    // Other tasks on this host may be waiting for theirs.
    if (this.#directories.size > before) this.#askAtMs = 0;
    if (turn !== this.#turn) this.#refusals = 0;
    else {
      const soonMs = ASK_AGAIN_MS_FIRST * 2 ** this.#refusals++;
      this.#askAtMs = Math.min(this.#askAtMs, performance.now() + soonMs);
    }
    return turn !== this.#turn;
  }

  /** Asks for all that the last changes make worth holding. Throws as {@link acquire}. */
  async acquireFor(changes: LastChanges): Promise<void> {
    if (!(await this.acquire(changes.takeWish()))) return;
    changes.granted();
    await this.#acquireToo(changes.takeMove());
  }

  /** Asks for more directories beside those that are held, until one is shared or refused. */
  async #acquireToo(directories: readonly InodeNumber[]): Promise<void> {
    for (const around of directories) {
      if (this.#directories.size === 0 || this.#shared.all.includes(around)) return;
      if (this.#directories.has(around)) continue;
      const turn = this.#turn;
      await this.#ask({ around }, { mayBeWhole: false });
      if (turn === this.#turn) return;
    }
  }

  /**
   * The directories to give back so that others have room. Never one that is in use: each new hold costs the other hosts their caches.
   */
  surplus({ isBusy }: Pick<Wish, 'isBusy'>): readonly InodeNumber[] {
    const count = this.#directories.size + 1 - LIMITS.heldOnTrialMax;
    if (count <= 0) return [];
    const sinceMs = performance.now() - (isBusy ? IDLE_MS : LONG_IDLE_MS);
    const idle = [...this.#directories].filter(
      ([one, { atMs }]) => atMs < sinceMs && !this.isInUse(one),
    );
    return idle.slice(0, count).map(([directory]) => directory);
  }

  async #ask(
    wish: Wish | undefined,
    { mayBeWhole }: { readonly mayBeWhole: boolean },
  ): Promise<void> {
    const { session, address, isCached } = this.#options;
    const ask = async (where: WishedPlaces): Promise<Granted | undefined> => {
      const operation = { op: 'acquire-delegation', exclusive: true, ...where } as const;
      const context = session.internalContext();
      const { delegation } = await session.execute(address, operation, context);
      return delegation?.granted === true ? delegation : undefined;
    };
    const [silences, turn] = [session.silences(address.shard), this.#turn];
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
    // Lost meanwhile: it may have been granted to a session that has ended. If not, the shard recalls it.
    if (granted === undefined || turn !== this.#turn) return;
    const now = performance.now();
    const before = new Map(this.#directories);
    this.lose();
    // An earlier process of the same session may have held some.
    for (const directory of granted.directories ?? [])
      this.#directories.set(
        directory,
        before.get(directory) ?? { grantedAtMs: now, atMs: now, changes: 0 },
      );
    // A hold of the whole volume is always new: the time of the last grant must not count for it.
    if (granted.directories === undefined) this.#shared.held([]);
    this.#shared.held(granted.directories ?? [ROOT_INODE]);
    // Recalled meanwhile: it is about to be given back.
    if (granted.directories === undefined && !isCached()) return;
    this.#grantedAtMs = now;
    if (before.size === 0 || granted.directories === undefined) {
      this.#heldAtMs = this.#grantedAtMs;
      this.#changes = 0;
    }
    this.#wasWanted = false;
    this.#hasPaid = false;
    this.#grantMs = now - askedAtMs;
    this.#silences = silences;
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
   * Asks for more numbers for new inodes, and another share of the quota; without them nothing is held any more. Never for
   * more of the volume: changes elsewhere may be on their way to the shard, and would be missing in what is known here.
   */
  async renew(): Promise<void> {
    const [directory] = this.#directories.keys();
    const spent = this.#known;
    if (directory === undefined || spent?.isSpent !== true) return;
    await this.#ask({ around: directory }, { mayBeWhole: false });
    if (this.#known === spent) await this.giveBack();
  }

  /** See OperationAnswer.othersAt. When that is news, a part of the volume is asked for at once, whatever was refused before. */
  othersAt(places: readonly InodeNumber[]): void {
    if (!this.#shared.othersAt(places)) return;
    this.#pauseMs = PAUSE_MS_MIN;
    this.#askAtMs = 0;
  }

  /** See SharedDirectories.wasShared. */
  wasShared(place: InodeNumber): boolean {
    return this.#shared.wasShared(place);
  }

  /** A change was done here, to be sent later. */
  served(operation: Operation): void {
    this.#changes += 1;
    // It may be for a file that another host has removed elsewhere.
    if (operation.op === 'release-orphans') return;
    const use = this.#useAt(operation.op === 'rename' ? operation.newParent : placeOf(operation));
    if (use === undefined) return;
    use.atMs = performance.now();
    use.changes += 1;
  }

  /** A look was answered here. */
  seen(view: View): void {
    const use = this.#useAt(placeOf(view));
    if (use !== undefined) use.seenAtMs = performance.now();
  }

  /** Whether programs have just changed a held directory, or looked into it. */
  isInUse(directory: InodeNumber): boolean {
    const use = this.#directories.get(directory);
    return use !== undefined && performance.now() - Math.max(use.atMs, use.seenAtMs ?? 0) < IDLE_MS;
  }

  #useAt(place: InodeNumber | undefined): DirectoryUse | undefined {
    // Finding its directory takes time.
    if (this.#directories.size <= 1) return this.#directories.values().next().value;
    const directory = place && this.#known?.directoryWith(place);
    return directory && this.#directories.get(directory);
  }

  /** Another host wants something that has served so many changes since it was granted. */
  #wantedAfter(changes: number, grantedAtMs: number): void {
    this.#wasWanted = true;
    // The recall for a host that was already waiting takes about as long as a grant.
    const wasLeftAlone =
      performance.now() - grantedAtMs >= Math.max(QUICK_MS_MIN, 2 * this.#grantMs);
    this.#hasPaid = wasLeftAlone && changes >= WORTH_IT_CHANGES;
  }

  /** The pause after a hold that has paid. The other host gets time for a few calls. */
  get #quickPauseMs(): number {
    return Math.min(PAUSE_MS_MIN, Math.max(QUICK_MS_MIN, QUICK_GRANTS * this.#grantMs));
  }

  /** Another host wants the volume, perhaps only to look at it. */
  lookedAt(): void {
    this.#looks += 1;
    this.#wantedAfter(this.#changes, this.#heldAtMs);
    // After two short holds in a row, that host keeps reading. It can cache nothing until the changes here lie in a held part.
    const isShort = this.isWhole && performance.now() - this.#heldAtMs <= WORTH_IT_MS;
    if (isShort && this.#wasCutShort) this.wanted(ROOT_INODE);
  }

  /** Tells the shard that others may look, after the hold has ended. True: it was wanted again meanwhile. Throws outages. */
  async share(): Promise<boolean> {
    const looks = this.#looks;
    const { session, address } = this.#options;
    const operation = { op: 'acquire-delegation', exclusive: false } as const;
    const askedAtMs = performance.now();
    await session.execute(address, operation, session.internalContext());
    // Each change begins with some looks. A slow shard would have to recall the volume again between them.
    const now = performance.now();
    const pauseMs = Math.min(PAUSE_MS_MAX, PAUSE_ANSWERS * (now - askedAtMs));
    this.#askAtMs = Math.max(this.#askAtMs, now + pauseMs);
    return looks !== this.#looks;
  }

  /** Another host wants a directory; the root stands for the volume. If it works there too, a lower one is asked for soon. */
  wanted(directory: InodeNumber): void {
    const use = this.#directories.get(directory);
    this.#wantedAfter(use?.changes ?? this.#changes, use?.grantedAtMs ?? this.#heldAtMs);
    // Other directories stay held, so `end` will set no pause.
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
   * Gives some directories back, or all of them. Throws outages: then nothing is counted on any more, and whoever wants a
   * directory asks again.
   */
  async giveBack(
    directories: readonly InodeNumber[] = [...this.#directories.keys()],
  ): Promise<void> {
    const { session, address } = this.#options;
    const [first, ...also] = directories;
    if (first === undefined) return;
    this.#turn += 1;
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
    this.#turn += 1;
    for (const directory of directories)
      if (this.#directories.delete(directory) && this.#directories.size === 0) this.end();
    // Not before: the shard would have told that they are still held.
    this.forget();
  }

  /**
   * Gives back the directories that an operation for the shard touches; all, when none can be named. Throws as {@link giveBack}.
   * Those that were worth holding may be asked for again at once: the operation costs other hosts their caches anyway.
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
    await this.giveBack(inTheWay.map(([directory]) => directory));
    this.#madeWayFor = operation;
    const hasServed = inTheWay.some(([, { changes }]) => changes >= WORTH_IT_CHANGES);
    if (hasServed && !this.#wasWanted) this.#askAtMs = 0;
    else if (this.#known !== undefined) this.#askAtMs = performance.now() + ASK_AGAIN_MS;
  }

  /** Such an operation tells where work has ended. Only the next one tells what to ask for. */
  hasMadeWayFor(operation: Operation): boolean {
    return operation === this.#madeWayFor;
  }

  /**
   * Has the shard answer a look elsewhere. A name there may lead to directories that are held, of which the shard may
   * know less than `lookHere`.
   */
  async lookOutside<V extends View>(
    view: V,
    signal: AbortSignal | undefined,
    lookHere: (view: AttributesView) => Promise<ViewAnswers['attributes']>,
  ): Promise<ViewAnswers[V['view']]> {
    const { session, address } = this.#options;
    const answer = await session.view(address, view, signal);
    const ino = 'attributes' in answer ? answer.attributes.ino : undefined;
    if (ino === undefined || !this.#directories.has(ino)) return answer;
    return { ...answer, ...(await lookHere({ view: 'attributes', ino })) };
  }

  /** Forgets what is known of the volume. Only when all that was done has been sent. */
  forget(): void {
    cachedBytesDropped(this.#known?.bytes ?? 0);
    this.#known?.forget();
  }

  /**
   * Waits for a change that the shard judges, and then forgets. It does so after a refusal too: that of a flock gives up the old
   * lock. But a full quota changes nothing, and programs may run into it at each write. Without a verdict the hold ends: the
   * change may take effect after records were asked for again. The next grant comes after it in the log.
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

  /** Nothing is held any more; the shard knows, or is about to be told. */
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

  /** The session has ended. */
  lose(): void {
    this.#turn += 1;
    this.#known = undefined;
    this.#directories.clear();
  }
}
