/**
 * Catches renames that the kernel would skip, because another host moved the file a moment ago:
 * docs/decisions/0013-names-expire.md.
 *
 * Kernels: all.
 */
import { basename } from 'node:path';
import { type FileSystem, HoldfastError, type NodeAnswer } from '@holdfast/protocol';
import type { PendingRequest } from '../server/pending-request.ts';
import { type RenameCall, renameCallOf } from './rename-call.ts';

/** Callers whose last lookup is remembered. The oldest entry is dropped first. */
const CALLERS_MAX = 1024;

interface Found extends Pick<NodeAnswer, 'node'> {
  readonly parent: PendingRequest['node'];
  readonly name: string;
  readonly call: RenameCall;
  /** A lookup was refused because of it. */
  readonly hasRefused?: true;
}

/**
 * For a rename, the kernel looks up the old name and then the new one. When it finds the same file under both, it reports
 * success without sending a request. But another host may have moved the file in between, and then the rename would succeed on
 * both hosts.
 *
 * A lookup does not say what it is for. The arguments of the caller's system call distinguish the old name from the new one,
 * and both from parent directories and from the lookups of an earlier call.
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
   * Must be called with each name that was found, before the reply. If it is the new name of a file that has lost its old one,
   * this throws the error to reply with instead: ENOENT, so that the kernel sends the rename and gets its true outcome, or
   * ESTALE, so that it looks both names up again.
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
    // One system call looks a name up at most twice: to revalidate its cached entry, and then from scratch.
    if (!old.hasRefused) this.#remember(request.pid, { ...old, hasRefused: true });
    throw new HoldfastError(old.call.isExchange ? 'ESTALE' : 'ENOENT');
  }

  #remember(pid: number, found: Found): void {
    this.#last.set(pid, found);
    const [oldest] = this.#last.keys();
    if (this.#last.size > CALLERS_MAX && oldest !== undefined) this.#last.delete(oldest);
  }

  /** Called when the kernel has found both names and sends the rename. */
  renaming({ pid }: Pick<PendingRequest, 'pid'>): void {
    this.#last.delete(pid);
  }

  async #isThere({ parent, name, node }: Found, request: PendingRequest): Promise<boolean> {
    try {
      // Request id 0 keeps this lookup from being counted: the kernel will send no FORGET for it.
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
