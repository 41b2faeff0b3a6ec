/** Makes the cluster confirm operations that the kernel allows only to the owner of a file. */
import {
  type AttributeChange,
  type CreateOptions,
  type FileSystem,
  HoldfastError,
  type NodeAnswer,
  type NodeReference,
  type RequestContext,
  SET_GROUP_ID,
  STICKY,
} from '@holdfast/protocol';
import { CAPABILITY, type Caller, callerOf } from '../device/caller.ts';
import type { PendingRequest } from '../server/pending-request.ts';

/** Inodes remembered in each of two generations. For any other inode the caller is looked up, which takes 30 to 70 us. */
export const TOLD_MAX = 16_384;

/** The highest user id. In practice only a user namespace with all users has it. */
const LAST_USER = 2 ** 32 - 2;

/** The mode bits of a program that runs with its file's group. */
const RUNS_AS_GROUP = SET_GROUP_ID | 0o010;

/** The attributes of an inode that were reported to the kernel. */
interface Told {
  /** Undefined when the kernel has seen several values, and may have checked against any of them. */
  readonly uid: number | undefined;
  readonly gid: number | undefined;
  /** False when the kernel may still use an owner that it saw before this entry was made. */
  readonly isComplete: boolean;
  readonly isSticky: boolean;
}

/** `ifGroup`: see AttributeChange. */
type Change<T> = (context: RequestContext, ifGroup?: number) => Promise<T>;

/**
 * The kernel checks chmod(2) and similar calls against the owner that it last saw, however long ago. It checks a removal from a
 * sticky directory against the file that had the name a moment before. Another host may have changed both. So such a change
 * names the user whose rights it needs, and the cluster refuses it when that is not the owner. A change that was checked
 * against the file's group names the group too.
 */
export class OwnerRights {
  readonly #callerOf: typeof callerOf;
  /** By volume and inode, because building a string key for every entry slows listings down. */
  #told = new Map<number, Map<number, Told>>();
  #toldBefore = new Map<number, Map<number, Told>>();
  #count = 0;

  constructor(findCaller = callerOf) {
    this.#callerOf = findCaller;
  }

  /**
   * Must be called with all attributes that the kernel gets. It may ignore them, or may have checked a request before it
   * applies them.
   */
  told(answer: NodeAnswer): void {
    const before = this.#find(answer.node);
    if (before !== undefined) this.#note(answer, before, before.isComplete);
    else if (answer.attributes.kind === 'directory') this.#note(answer, answer.attributes, false);
  }

  /**
   * Call this when the request has created the inode, or holds its lock for SETATTR: from now on the kernel uses nothing older
   * than this reply.
   */
  settled(answer: NodeAnswer, { isResent }: PendingRequest): void {
    if (!isResent) this.#note(answer, answer.attributes, true);
  }

  /** Runs a change that only the inode's owner may make. `of`: the attributes that it sets; none for an ACL. Throws EPERM. */
  change<T>(request: PendingRequest, change: Change<T>, of: AttributeChange = {}): Promise<T> {
    const told = this.#find(request.node);
    // overlayfs sets the times of directories with root's rights in calls of any user. Times give nobody more rights.
    const known = told?.isComplete === true || isOnlyTimes(of) ? told : undefined;
    const isKnown = known?.uid !== undefined && (known.gid !== undefined || !dependsOnGroup(of));
    const caller = isKnown ? undefined : this.#callerToCheck(request, capabilityFor(of));
    request.asOwner = known?.uid ?? caller?.uid;
    // If the kernel's group is unknown, name one for which the change is always allowed.
    const ifGroup = known?.gid ?? (caller && (of.gid ?? caller.gid));
    return this.#confirmed(request, change, of, dependsOnGroup(of) ? ifGroup : undefined);
  }

  /** Runs a change that removes or replaces names in these directories. Throws EPERM. */
  remove<T>(
    request: PendingRequest,
    directories: readonly NodeReference[],
    change: Change<T>,
  ): Promise<T> {
    if (directories.some((node) => this.#find(node)?.isSticky !== false))
      request.asOwner = this.#callerToCheck(request, CAPABILITY.fowner)?.uid;
    return this.#confirmed(request, change, {});
  }

  /** Adds `setGroupOf` for a new set-group-id program: another host may have changed the group that it inherits. */
  async forNewFile(
    request: PendingRequest,
    options: CreateOptions,
    fileSystem: Pick<FileSystem, 'getAttributes'>,
  ): Promise<CreateOptions> {
    const { mode, unmaskedMode = mode } = options;
    if ((unmaskedMode & RUNS_AS_GROUP) !== RUNS_AS_GROUP) return options;
    const caller = this.#callerOf(request.pid);
    if (caller === undefined || caller.mayBeMapped()) return options;
    const { attributes: parent } = await fileSystem.getAttributes(request.node, request);
    const group = (parent.mode & SET_GROUP_ID) === 0 ? request.gid : parent.gid;
    const setGroupOf = groupNeeded({ mode }, caller, { owner: request.uid, group });
    return setGroupOf === undefined ? options : { ...options, setGroupOf };
  }

  async #confirmed<T>(
    request: PendingRequest,
    change: Change<T>,
    of: AttributeChange,
    ifGroup?: number,
  ): Promise<T> {
    try {
      return await change(request, ifGroup);
    } catch (error) {
      if (!(error instanceof HoldfastError) || error.code !== 'EPERM') throw error;
      const { owner, group, isKept } = error.detail;
      if (typeof owner !== 'number' || typeof group !== 'number') throw error;
      const caller = this.#callerOf(request.pid);
      // The next daemon begins with the first id. It must find the refusal there, or the change.
      const again = isKept === false ? request : request.secondStep();
      request.asOwner = undefined;
      if (caller === undefined || caller.mayBeMapped()) return change(again);
      if (!caller.isCapable(capabilityFor(of), owner)) request.asOwner = caller.uid;
      return change(again, groupNeeded(of, caller, { owner, group }));
    }
  }

  /** Undefined for root with its usual rights, and for a caller that is not visible: then the kernel's check is trusted. */
  #callerToCheck({ pid }: PendingRequest, capability: number): Caller | undefined {
    const caller = this.#callerOf(pid);
    const isRoot = caller?.uid === 0 && caller.isCapable(capability, LAST_USER);
    return isRoot ? undefined : caller;
  }

  #note(
    { node, attributes }: NodeAnswer,
    before: Pick<Told, 'uid' | 'gid'>,
    isComplete: boolean,
  ): void {
    const inodes = this.#told.get(node.volume) ?? new Map<number, Told>();
    if (!inodes.has(node.ino)) this.#count += 1;
    inodes.set(node.ino, {
      uid: before.uid === attributes.uid ? before.uid : undefined,
      gid: before.gid === attributes.gid ? before.gid : undefined,
      isComplete,
      isSticky: (attributes.mode & STICKY) !== 0,
    });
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

function isOnlyTimes({ mode, uid, gid, atime, mtime }: AttributeChange): boolean {
  return (mode ?? uid ?? gid) === undefined && (atime ?? mtime) !== undefined;
}

/** The capability that lets a caller make the change to another user's file. */
function capabilityFor({ uid, gid }: AttributeChange): number {
  return (uid ?? gid) === undefined ? CAPABILITY.fowner : CAPABILITY.chown;
}

/** An owner may "give" a file the group that it has (chown(2)), and may set set-group-id as a member of that group (chmod(2)). */
function dependsOnGroup({ gid, mode = 0 }: AttributeChange): boolean {
  return gid !== undefined || (mode & SET_GROUP_ID) !== 0;
}

/** The group that a file must have for a caller to make a change; undefined: any. */
function groupNeeded(
  change: AttributeChange,
  caller: Caller,
  { owner, group }: { readonly owner: number; readonly group: number },
): number | undefined {
  const capability = change.gid === undefined ? CAPABILITY.fsetid : CAPABILITY.chown;
  if (!dependsOnGroup(change) || caller.isCapable(capability, LAST_USER)) return undefined;
  const isMember = [caller.gid, ...caller.groups].includes(change.gid ?? group);
  if (isMember && change.gid !== undefined) return undefined;
  return isMember || caller.isCapable(capability, owner, group)
    ? group
    : (change.gid ?? caller.gid);
}
