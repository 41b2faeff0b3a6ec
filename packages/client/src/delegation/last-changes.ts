/** Infers from the changes that went to the shard which write delegations are worth requesting. */
import {
  type InodeNumber,
  LIMITS,
  type Operation,
  type OperationAnswer,
  placeOf,
  ROOT_INODE,
} from '@holdfast/protocol';
import { LRUCache } from 'lru-cache';
import { OF_LOCKS } from '../write-back/steps.ts';

/** Changes that are remembered. */
const CHANGES_KEPT = 32;
/** A place is busy if this many of those changes were in it. Creating a small file takes fewer. */
const BUSY_CHANGES = 8;
/** After this many consecutive closes of locked files, many more are expected. */
const RELEASES_IN_A_ROW = 128;
/** Milliseconds after which a steady place is forgotten, unless it is named again. */
const STEADY_KEPT_MS = 2_000;

/** A request for subtree delegations. */
export interface DelegationRequest {
  /** See 'acquire-delegation'. */
  readonly around: InodeNumber;
  /**
   * Many more changes are expected there, so it is worth a delegation even as a single file, or in
   * place of an idle one.
   */
  readonly isBusy?: boolean;
  /** See 'acquire-delegation'. */
  readonly steady?: readonly InodeNumber[];
}

/** The fields of 'acquire-delegation' that say what to delegate. */
export type WishedPlaces = Omit<
  Extract<Operation, { op: 'acquire-delegation' }>,
  'op' | 'exclusive'
>;

/** A request as the shard takes it. A busy place counts as steady, so its grant is not on trial. */
export function placesIn({ around, isBusy, steady = [] }: DelegationRequest): WishedPlaces {
  if (isBusy !== true) return { around, ...(steady.length > 0 && { steady }) };
  return {
    around,
    orFile: true,
    steady: [around, ...steady].slice(0, LIMITS.delegatedDirectoriesMax),
  };
}

/** Knows the place of the last change, and whether this host keeps coming back to it. */
export class LastChanges {
  readonly #places: InodeNumber[] = [];
  /** When each steady place was last named. */
  readonly #steady = new LRUCache<InodeNumber, number>({ max: LIMITS.delegatedDirectoriesMax });
  #wish: DelegationRequest | undefined;
  #releases = 0;
  /** The two directories of the last move, and how many changes came after it. */
  #move: { readonly ends: readonly InodeNumber[]; age: number } | undefined;
  /** The last link. With an unlink of the same file after it, it is a move. */
  #link: Extract<Operation, { op: 'link' }> | undefined;

  /** Records a change that the shard has applied. With `withLocks`, a write lock counts as one. */
  add(
    operation: Operation,
    { attributes, directories = [], steady = [] }: OperationAnswer = {},
    { withLocks = false } = {},
  ): void {
    // A program that makes a directory mostly works in it next.
    const isMkdir = operation.op === 'create' && operation.kind === 'directory';
    const around = isMkdir ? attributes?.ino : placeOf(operation);
    // Readers take locks too, and a write delegation for those would cost all other readers their
    // caches.
    const isLock = OF_LOCKS.has(operation.op);
    this.#releases = operation.op === 'release-locks' ? this.#releases + 1 : 0;
    // A program with many locked files is ending, and the kernel closes them one by one.
    if (around !== undefined && this.#releases > RELEASES_IN_A_ROW) this.#wish = { around };
    if (around === undefined || (isLock && !(withLocks && isWriteLock(operation)))) return;
    if (this.#places.push(around) > CHANGES_KEPT) this.#places.shift();
    // Others keep changing a no-cache subtree too, so most delegations there would be recalled
    // unused.
    const isNoCache = (directories[0] ?? attributes)?.isNoCache === true;
    if (this.#isBusy(around)) this.#wish = { around, isBusy: true };
    else if (!isLock) this.#wish = isNoCache ? undefined : { around };
    this.addSteady(steady);
    const isShared = directories.some((directory) => directory.isNoCache);
    if (operation.op === 'link') this.#link = isShared ? undefined : operation;
    const to = this.#movedTo(operation, attributes?.ino) ?? around;
    if (to !== around && !isShared) this.#move = { ends: [around, to], age: 0 };
    else if (this.#move !== undefined && ++this.#move.age > CHANGES_KEPT) this.#move = undefined;
  }

  #movedTo(operation: Operation, ino: InodeNumber | undefined): InodeNumber | undefined {
    if (operation.op === 'rename') return operation.newParent;
    return operation.op === 'unlink' && this.#link?.ino === ino ? this.#link?.parent : undefined;
  }

  #isBusy(place: InodeNumber): boolean {
    return this.#places.filter((other) => other === place).length >= BUSY_CHANGES;
  }

  /** Tasks on this host keep changing these places. They are added to the next request. */
  addSteady(places: readonly InodeNumber[]): void {
    const now = performance.now();
    for (const place of places) this.#steady.set(place, now);
  }

  /** See Wish.isBusy. */
  get isBusy(): boolean {
    return this.#wish?.isBusy === true;
  }

  /** The request that is worth making, if any. It is returned once for each change. */
  takeWish(): DelegationRequest | undefined {
    const wish = this.#wish;
    this.#wish = undefined;
    const sinceMs = performance.now() - STEADY_KEPT_MS;
    const steady = [...this.#steady]
      .reverse()
      .flatMap(([place, atMs]) => (atMs > sinceMs ? place : []));
    // The root as the target requests nothing beside the steady places.
    return steady.length === 0 ? wish : { around: ROOT_INODE, ...wish, steady };
  }

  /** Call when a request was granted, even in part. After a refusal, its steady places stay. */
  granted(): void {
    this.#steady.clear();
  }

  /**
   * Both directories of a recent move, once. If only one were delegated, the next such move would
   * end all subtree delegations.
   */
  takeMove(): readonly InodeNumber[] {
    const ends = this.#move?.ends ?? [];
    this.#move = undefined;
    return ends;
  }
}

function isWriteLock(operation: Operation): boolean {
  return operation.op === 'set-lock' && operation.lock.type === 'write';
}
