/** Catches renames that the kernel would skip, because another host moved the file a moment ago. */
import { basename } from 'node:path';
import { type FileSystem, HoldfastError, type NodeAnswer } from '@holdfast/protocol';
import type { PendingRequest } from '../server/pending-request.ts';
import { type RenameCall, renameCallOf } from './rename-call.ts';

/** Callers of which the last lookup is remembered; the longest silent is dropped first. */
const CALLERS_MAX = 1024;

interface Found extends Pick<NodeAnswer, 'node'> {
  readonly parent: PendingRequest['node'];
  readonly name: string;
  readonly call: RenameCall;
  /** A lookup was refused because of it. */
  readonly hasRefused?: true;
}

/**
 * For a rename the kernel looks for the old name, then for the new one. When it finds the same file under
 * both, it says that all is done, and asks nobody. But another host may have moved the file in between: then
 * both hosts would be told that they have moved it.
 *
 * A lookup does not say what it is for. The arguments of the caller's system call tell the old name from the new one, and both
 * from directories on the way and from the lookups of an earlier call.
 */
export class MovedNames {
  readonly #fileSystem: Pick<FileSystem, 'lookup' | 'forgotten'>;
  readonly #renameCallOf: typeof renameCallOf;
  /** What each caller (pid) has found under the old name of its rename, if the kernel may not cache it. */
  readonly #last = new Map<number, Found>();

  constructor(
    fileSystem: Pick<FileSystem, 'lookup' | 'forgotten'>,
    callOf: typeof renameCallOf = renameCallOf,
  ) {
    this.#fileSystem = fileSystem;
    this.#renameCallOf = callOf;
  }

  /**
   * To be told of each name that was found, before it is answered. Throws what the kernel has to hear
   * instead when this is the new name of a file that has lost its old one: ENOENT, so that it asks for the
   * rename and gets its true outcome, or ESTALE, so that it looks for both names again.
   */
  async found(name: string, answer: NodeAnswer, request: PendingRequest): Promise<void> {
    const { node, validMs } = answer;
    const last = this.#last.get(request.pid);
    if (validMs > 0 && (last === undefined || !isSameNode(last.node, node))) return;
    const call = await this.#renameCallOf(request.pid);
    const isSameCall =
      last !== undefined && last.call.from === call?.from && last.call.to === call.to;
    if (!isSameCall) this.#last.delete(request.pid);
    if (call === undefined) return;
    if (isSameCall && name === basename(call.to) && !isSameName(last, name, request))
      await this.#foundNewName(last, node, request);
    else if (validMs === 0 && name === basename(call.from))
      this.#remember(request.pid, { node, parent: request.node, name, call });
  }

  async #foundNewName(old: Found, node: Found['node'], request: PendingRequest): Promise<void> {
    // The kernel may end the call without a further request: it refuses RENAME_NOREPLACE itself, for example.
    this.#last.delete(request.pid);
    if (!isSameNode(old.node, node) || (await this.#isThere(old, request))) return;
    this.#fileSystem.forgotten(node, 1);
    // One call asks twice at most: to check a name that it has cached, and anew.
    if (!old.hasRefused) this.#remember(request.pid, { ...old, hasRefused: true });
    throw new HoldfastError(old.call.isExchange ? 'ESTALE' : 'ENOENT');
  }

  #remember(pid: number, found: Found): void {
    this.#last.set(pid, found);
    const [oldest] = this.#last.keys();
    if (this.#last.size > CALLERS_MAX && oldest !== undefined) this.#last.delete(oldest);
  }

  /** The kernel has found both names, and asks for the rename. */
  renaming({ pid }: Pick<PendingRequest, 'pid'>): void {
    this.#last.delete(pid);
  }

  async #isThere({ parent, name, node }: Found, request: PendingRequest): Promise<boolean> {
    try {
      // Without an id, the answer is none that the kernel will forget.
      const { uid, gid, pid, signal } = request;
      const context = { uid, gid, pid, signal, requestId: 0 };
      return isSameNode((await this.#fileSystem.lookup(parent, name, context)).node, node);
    } catch (error) {
      if (error instanceof HoldfastError && error.code === 'ENOENT') return false;
      throw error;
    }
  }
}

function isSameNode(one: NodeAnswer['node'], other: NodeAnswer['node']): boolean {
  return one.ino === other.ino && one.volume === other.volume;
}

function isSameName(found: Found, name: string, { node }: PendingRequest): boolean {
  return found.name === name && isSameNode(found.parent, node);
}
