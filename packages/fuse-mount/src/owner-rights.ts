/** Has the cluster confirm what the kernel allows only to the owner of a file. */
import {
  HoldfastError,
  type NodeAnswer,
  type NodeReference,
  type RequestContext,
  STICKY,
} from '@holdfast/protocol';
import { CAPABILITY, callerOf } from './device/caller.ts';
import type { PendingRequest } from './pending-request.ts';

/** Inodes that are remembered; twice as many at most. For others the caller is looked up, which takes 30 to 70 us. */
export const TOLD_MAX = 16_384;

/** The highest user id. In practice only a user namespace with all users has it. */
const LAST_USER = 2 ** 32 - 2;

/** What a change is about; `mode` includes ACLs. */
export type OwnersChange = 'mode' | 'owner' | 'times';

/** What the kernel has been told of an inode. */
interface Told {
  /** Undefined: it has heard of several, and may have judged by any of them. */
  readonly uid: number | undefined;
  /** False: the kernel may still go by an owner that it heard of before this entry was made. */
  readonly isComplete: boolean;
  readonly isSticky: boolean;
}

type Change<T> = (context: RequestContext) => Promise<T>;

/**
 * The kernel judges chmod(2) and its like by the owner that it last heard of, however long ago. And it judges a removal from a
 * sticky directory by the file that had the name a moment before. Another host may have changed both. So such a change names
 * the user whose rights it needs, and is refused when that is not the owner.
 */
export class OwnerRights {
  readonly #callerOf: typeof callerOf;
  /** By volume and inode: making a text of both for each entry slows listings down. */
  #told = new Map<number, Map<number, Told>>();
  #toldBefore = new Map<number, Map<number, Told>>();
  #count = 0;

  constructor(findCaller = callerOf) {
    this.#callerOf = findCaller;
  }

  /** To be called with all attributes that the kernel gets. It may ignore them, or have judged a request before it takes them. */
  told(answer: NodeAnswer): void {
    const before = this.#find(answer.node);
    const { uid, kind } = answer.attributes;
    if (before !== undefined)
      this.#note(answer, before.uid === uid ? uid : undefined, before.isComplete);
    else if (kind === 'directory') this.#note(answer, uid, false);
  }

  /** The request has made the inode, or holds its lock for SETATTR: from now on the kernel goes by nothing older than this answer. */
  settled(answer: NodeAnswer, { isResent }: PendingRequest): void {
    if (!isResent) this.#note(answer, answer.attributes.uid, true);
  }

  /** Runs a change of the request's inode that only its owner may make. Throws EPERM. */
  change<T>(request: PendingRequest, change: Change<T>, of: OwnersChange = 'mode'): Promise<T> {
    const told = this.#find(request.node);
    // overlayfs sets the times of directories with root's rights in calls of any user. Times give nobody more rights.
    const owner = told?.isComplete === true || of === 'times' ? told?.uid : undefined;
    const capability = of === 'owner' ? CAPABILITY.chown : CAPABILITY.fowner;
    request.asOwner = owner ?? this.#userOf(request, capability);
    return this.#confirmed(request, change, capability);
  }

  /** Runs a change that removes or replaces names in these directories. Throws EPERM. */
  remove<T>(
    request: PendingRequest,
    directories: readonly NodeReference[],
    change: Change<T>,
  ): Promise<T> {
    if (directories.some((node) => this.#find(node)?.isSticky !== false))
      request.asOwner = this.#userOf(request, CAPABILITY.fowner);
    return this.#confirmed(request, change, CAPABILITY.fowner);
  }

  async #confirmed<T>(request: PendingRequest, change: Change<T>, capability: number): Promise<T> {
    try {
      return await change(request);
    } catch (error) {
      const owner =
        error instanceof HoldfastError && error.code === 'EPERM' && error.detail['owner'];
      if (typeof owner !== 'number') throw error;
      const caller = this.#callerOf(request.pid);
      const isExempt =
        caller?.isCapable(capability, owner) === true || caller?.mayBeMapped() === true;
      request.asOwner = isExempt ? undefined : caller?.uid;
      return change(request.secondStep());
    }
  }

  /** Undefined for root with its usual rights, and for whoever is not visible: then the kernel's word counts. */
  #userOf({ pid }: PendingRequest, capability: number): number | undefined {
    const caller = this.#callerOf(pid);
    const isRoot = caller?.uid === 0 && caller.isCapable(capability, LAST_USER);
    return isRoot ? undefined : caller?.uid;
  }

  #note({ node, attributes }: NodeAnswer, uid: number | undefined, isComplete: boolean): void {
    const inodes = this.#told.get(node.volume) ?? new Map<number, Told>();
    if (!inodes.has(node.ino)) this.#count += 1;
    inodes.set(node.ino, { uid, isComplete, isSticky: (attributes.mode & STICKY) !== 0 });
    this.#told.set(node.volume, inodes);
    if (this.#count < TOLD_MAX) return;
    this.#count = 0;
    this.#toldBefore = this.#told;
    this.#told = new Map();
  }

  #find({ volume, ino }: NodeReference): Told | undefined {
    return this.#told.get(volume)?.get(ino) ?? this.#toldBefore.get(volume)?.get(ino);
  }
}
