/** Feeds the delegation policy with what reaches the leader, and carries out its decisions. */
import {
  cachingSessions,
  changesNoCache,
  delegationsOf,
  exclusiveHolderOf,
  inodeNamed,
  noCacheSubtreesOf,
  type Position,
  positionOf,
  type StateReader,
  standingOf,
  subtreesBelow,
} from '@holdfast/metadata';
import {
  type BatchStep,
  type Command,
  HoldfastError,
  INTERNAL_SESSION,
  type InodeNumber,
  LIMITS,
  mayBeSentLater,
  type Operation,
  type OperationAnswer,
  placeOf,
  ROOT_INODE,
  type SessionId,
  type SessionNotice,
  type View,
  type VolumeNumber,
} from '@holdfast/protocol';
import { LRUCache } from 'lru-cache';
import { type Change, DelegationPolicy } from './policy.ts';

/** The most volumes that are tracked; the least recently used is evicted. */
const VOLUMES_MAX = 256;
/** Steps of a batch that stand for all of it. Finding the place of each would take too long. */
const STEPS_SAMPLED = 32;

const AT_ROOT: Position = { ino: ROOT_INODE, isDirectory: true, above: [], part: undefined };

/** What {@link Delegator} works with. */
export interface DelegatorOptions {
  readonly state: StateReader;
  /** Applies an internal operation, after the recalls that it needs. */
  readonly run: (volume: VolumeNumber, operation: Operation) => Promise<unknown>;
  readonly notify: (session: SessionId, notice: SessionNotice) => void;
  /** Whether a recall is in progress in the volume. */
  readonly isRecalling: (volume: VolumeNumber) => boolean;
  /** Milliseconds of a monotonic clock. */
  readonly nowMs: () => number;
}

/** Adds the leader's hints to the answer of a command. They are not in the log. */
export type WithHints = (answer: OperationAnswer) => OperationAnswer;

/** The delegation policies of one shard's volumes. It acts only when a session uses a volume. */
export class Delegator {
  readonly #options: DelegatorOptions;
  readonly #policies = new LRUCache<VolumeNumber, DelegationPolicy>({ max: VOLUMES_MAX });
  /** Volumes whose no-cache subtrees are being changed. Each new one costs all hosts their caches. */
  readonly #changingNoCache = new Set<VolumeNumber>();

  constructor(options: DelegatorOptions) {
    this.#options = options;
  }

  /** Drops all statistics. Call when leadership ends. */
  forget(): void {
    this.#policies.clear();
  }

  /** Whether a session gets a read delegation. None during a recall, or readers could starve a writer. */
  mayCache({ volume, session }: Command): boolean {
    const { isRecalling, nowMs } = this.#options;
    return !isRecalling(volume) && this.#of(volume).mayCache(session, nowMs());
  }

  /** Whether hosts take turns at a directory. */
  hasTurns(volume: VolumeNumber, directory: InodeNumber): boolean {
    return this.#policies.peek(volume)?.hasTurns(directory, this.#options.nowMs()) === true;
  }

  /** Call for each query of a session. */
  queried(volume: VolumeNumber, session: SessionId, view: View): void {
    const place = placeOf(view);
    if (place === undefined || view.at !== undefined) return;
    const { state, nowMs } = this.#options;
    const policy = this.#reviewed(volume);
    if (!policy.isActive(nowMs())) return;
    const found = view.view === 'lookup' ? inodeNamed(state, volume, view) : undefined;
    policy.queried(session, this.#positionOf(volume, found ?? place), nowMs());
  }

  /** Call when a command arrives, and call the result if it succeeds. */
  arrived(command: Command): WithHints {
    const { operation, session } = command;
    if (session === INTERNAL_SESSION) return (answer) => answer;
    if (mayBeSentLater(operation)) return this.#changing(command);
    return (answer) => {
      if (operation.op === 'batch') return this.#wroteBack(command, operation.steps, answer);
      if (operation.op === 'acquire-delegation') return this.#acquired(command, operation, answer);
      if (operation.op === 'downgrade-delegation') this.#returned(command);
      if (operation.op === 'return-delegation') this.#returned(command, operation.directories);
      return answer;
    };
  }

  #changing(command: Command): WithHints {
    const { volume, session, operation } = command;
    const { state, nowMs, isRecalling } = this.#options;
    const positions = placesOf(operation).map((ino) => this.#positionOf(volume, ino));
    if (positions.length === 0) return (answer) => answer;
    const change: Change = { session, positions, kind: kindOf(operation) };
    const policy = this.#reviewed(volume);
    const recalls = change.kind === 'files' && !changesNoCache(state, command);
    if (recalls) policy.recallsCaches(session, nowMs());
    const part = policy.changed(change, nowMs());
    if (part !== undefined && this.#mayStopCaching(volume))
      this.#changeNoCache(volume, { op: 'stop-caching', ...part });
    return (answer) => {
      // The change may have waited for seconds, and its session is still at work.
      if (recalls) policy.recallsCaches(session, nowMs());
      for (const position of positions) policy.queried(session, position, nowMs());
      const standing = standingOf(state, command);
      if (standing === undefined || isRecalling(volume)) return answer;
      const offer = policy.offer(change, standing, nowMs());
      if (offer !== undefined) return { ...answer, offer };
      if (!standing.isVolumeFree && policy.isAlone(session, nowMs()))
        this.#refused(command, [ROOT_INODE]);
      return answer;
    };
  }

  #wroteBack(
    command: Command,
    steps: readonly BatchStep[],
    answer: OperationAnswer,
  ): OperationAnswer {
    const { volume, session } = command;
    const { state, nowMs, isRecalling } = this.#options;
    const policy = this.#reviewed(volume);
    const hinted = { ...answer, noCache: noCacheSubtreesOf(state, volume).map(({ ino }) => ino) };
    if (exclusiveHolderOf(state, volume) === session) {
      policy.wroteBack(session, AT_ROOT, steps.length, nowMs());
      policy.recallsCaches(session, nowMs());
      return hinted;
    }
    const stride = Math.ceil(steps.length / STEPS_SAMPLED);
    for (let index = 0; index < steps.length; index += stride)
      for (const ino of placesOf((steps[index] as BatchStep).operation))
        policy.wroteBack(session, this.#positionOf(volume, ino), stride, nowMs());
    const standing = isRecalling(volume) ? undefined : standingOf(state, command);
    const isOffered = standing !== undefined && policy.offersVolume(session, standing, nowMs());
    return isOffered ? { ...hinted, offer: 'volume' } : hinted;
  }

  #acquired(
    command: Command,
    { mode, directories: wanted = [ROOT_INODE] }: Extract<Operation, { op: 'acquire-delegation' }>,
    answer: OperationAnswer,
  ): OperationAnswer {
    const { volume, session } = command;
    const { state, nowMs } = this.#options;
    const { delegation } = answer;
    if (delegation?.granted !== true) {
      if (mode === 'read') return answer;
      this.#refused(command, wanted);
      // Its own idle subtrees may be in the way, because their number is limited.
      const own = subtreesBelow(state, volume, ROOT_INODE).filter((one) => one.session === session);
      const tops = own.map(({ directory }) => directory);
      this.#recallSurplus(command, tops);
      return answer;
    }
    const policy = this.#of(volume);
    if (mode === 'read') {
      policy.granted(session, 'read', nowMs());
      const isShared = delegationsOf(state, volume) > 1;
      return isShared ? { ...answer, delegation: { ...delegation, isShared } } : answer;
    }
    const { directories = [ROOT_INODE] } = delegation;
    for (const top of wanted) if (directories.includes(top)) policy.granted(session, top, nowMs());
    this.#recallSurplus(command, directories);
    return answer;
  }

  #recallSurplus({ volume, session }: Command, subtrees: readonly InodeNumber[]): void {
    const { nowMs, notify } = this.#options;
    for (const directory of this.#of(volume).surplusAmong(subtrees, nowMs()))
      notify(session, { notice: 'recall', volume, directory });
  }

  #returned({ volume, session }: Command, scopes: readonly InodeNumber[] = [ROOT_INODE]): void {
    const policy = this.#of(volume);
    for (const scope of scopes) policy.returned(session, scope, this.#options.nowMs());
  }

  /**
   * Recalls what finished tasks have left in the way of a busy session. Nobody waits for that. A
   * reader sends no requests, so only it knows whether its delegation is idle.
   */
  #refused({ volume, session }: Command, wanted: readonly InodeNumber[]): void {
    const { state, nowMs, notify } = this.#options;
    const policy = this.#of(volume);
    const lowest = wanted.filter((top) => policy.refused(session, top, nowMs())).at(-1);
    if (lowest === undefined) return;
    const readers = lowest === ROOT_INODE ? cachingSessions(state, volume) : [];
    const others = readers.filter((reader) => reader !== session);
    for (const reader of others) notify(reader, { notice: 'recall-if-idle', volume });
    // While a reader remains, the subtrees of others are not what keeps the session from the volume.
    if (others.length > 0) return;
    for (const { session: holder, directory } of subtreesBelow(state, volume, lowest))
      if (holder !== session) notify(holder, { notice: 'recall', volume, directory });
  }

  /** A volume that cannot have subtrees is one place. */
  #positionOf(volume: VolumeNumber, ino: InodeNumber): Position {
    return positionOf(this.#options.state, volume, ino) ?? AT_ROOT;
  }

  #mayStopCaching(volume: VolumeNumber): boolean {
    const { state } = this.#options;
    const hasSubtrees = positionOf(state, volume, ROOT_INODE) !== undefined;
    return hasSubtrees && noCacheSubtreesOf(state, volume).length < LIMITS.noCacheSubtreesMax;
  }

  #of(volume: VolumeNumber): DelegationPolicy {
    let policy = this.#policies.get(volume);
    if (policy === undefined) {
      policy = new DelegationPolicy();
      this.#policies.set(volume, policy);
    }
    return policy;
  }

  /** A volume's policy, after resuming caching in a subtree that has calmed down. */
  #reviewed(volume: VolumeNumber): DelegationPolicy {
    const { state, nowMs } = this.#options;
    const policy = this.#of(volume);
    const ino = policy.calmAmong(noCacheSubtreesOf(state, volume), nowMs());
    if (ino !== undefined) this.#changeNoCache(volume, { op: 'resume-caching', ino });
    return policy;
  }

  /** Refusals and outages are ignored: the operation is tried again when it is next due. */
  #changeNoCache(volume: VolumeNumber, operation: Operation): void {
    if (this.#changingNoCache.has(volume)) return;
    this.#changingNoCache.add(volume);
    void this.#options
      .run(volume, operation)
      .catch((error: unknown) => {
        if (!(error instanceof HoldfastError)) throw error;
      })
      .finally(() => this.#changingNoCache.delete(volume));
  }
}

/** The inode that an operation is about, or the directories of its names. */
function placesOf(operation: Operation): readonly InodeNumber[] {
  const place = placeOf(operation);
  if (place === undefined) return [];
  const isAcross = operation.op === 'rename' && operation.newParent !== place;
  return isAcross ? [place, operation.newParent] : [place];
}

function kindOf(operation: Operation): Change['kind'] {
  if (operation.op === 'release-locks') return 'read-lock';
  if (operation.op !== 'set-lock') return 'files';
  return operation.lock.type === 'write' ? 'write-lock' : 'read-lock';
}
