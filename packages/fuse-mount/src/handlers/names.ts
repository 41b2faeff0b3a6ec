/** Operations on names: lookup, make, link, rename, remove. */
import {
  type CreateOptions,
  codeOf,
  HoldfastError,
  isMadeByServer,
  LOOKED_UP_BY_SERVER,
  type NodeAnswer,
  type RenameFlag,
} from '@holdfast/protocol';
import type { Reply } from '../device/channel.ts';
import { encodeAbsence, encodeText, kindOf } from '../kernel/encode.ts';
import { RENAME_FLAG } from '../kernel/flags.ts';
import { isRenaming } from '../quirks/rename-call.ts';
import type { PendingRequest } from '../server/pending-request.ts';
import { done, entryReply, type HandlerTable, type MountState, modesOf } from './handler.ts';
import { refuseMark } from './marks.ts';

type Names =
  'lookup' | 'mkdir' | 'mknod' | 'symlink' | 'readlink' | 'link' | 'unlink' | 'rmdir' | 'rename';

const NEW = { rdev: 0, target: '', exclusive: true } as const;

/** Handlers of the name space. */
export const NAME_HANDLERS: HandlerTable<Names> = {
  lookup: async ({ name }, request, state) => {
    if (name === LOOKED_UP_BY_SERVER)
      state.onServerFile({ directory: request.node, name, pid: request.pid });
    let answer: NodeAnswer;
    try {
      answer = await state.fileSystem.lookup(request.node, name, request);
    } catch (error) {
      if (codeOf(error) !== 'ENOENT') throw error;
      state.movedDirectories.told({ parent: request.node, name });
      const early = state.watches?.lookedUp(request, name);
      if (early !== undefined) await early;
      const validMs = early === undefined ? absentForMs(error) : 0;
      if (validMs === 0 || !state.invalidator.absenceAnswered(request, name, validMs)) throw error;
      return encodeAbsence(request.node, validMs);
    }
    const unlessDropped = state.invalidator.watchDrops();
    await state.movedNames.found(name, answer, request);
    const dropping = state.movedDirectories.makeWay({ parent: request.node, name }, answer, () =>
      isRenaming(request.pid),
    );
    if (dropping !== undefined) {
      await dropping;
      answer = { ...answer, validMs: 0 }; // a recall may have come and gone meanwhile
    }
    const early = state.watches?.lookedUp(request, name, answer);
    if (early !== undefined) {
      await early;
      answer = { ...answer, validMs: 0 };
    }
    return entryReply(unlessDropped(answer), name, request, state);
  },

  mkdir: ({ name, mode, umask }, request, state) => {
    const options = { ...NEW, kind: 'directory', ...modesOf(mode, umask) } as const;
    return make(name, options, request, state);
  },

  mknod: async ({ name, mode, umask, rdev }, request, state) => {
    const kind = kindOf(mode);
    if (kind === undefined || kind === 'directory' || kind === 'symlink') {
      throw new HoldfastError('EINVAL', `mknod of type 0${(mode & 0o170000).toString(8)}`);
    }
    const isDevice = kind === 'char' || kind === 'block';
    const options = { ...NEW, kind, ...modesOf(mode & 0o7777, umask), rdev: isDevice ? rdev : 0 };
    const allowed = await state.ownerRights.forNewFile(request, options, state.fileSystem);
    return make(name, allowed, request, state);
  },

  symlink: ({ name, target }, request, state) => {
    const options = { ...NEW, kind: 'symlink', mode: 0o777, target } as const;
    return make(name, options, request, state);
  },

  readlink: async (_body, request, { fileSystem }) => {
    return encodeText(await fileSystem.readLink(request.node, request));
  },

  link: async ({ node, newName }, request, state) => {
    refuseMark(request.node, newName);
    try {
      const answer = await state.unlockedStores.linking(node, () =>
        state.fileSystem.link(node, request.node, newName, request),
      );
      state.linksTriedAgain.delete(request.pid);
      state.watches?.changedHere({ parent: request.node, name: newName }, answer.attributes);
      return entryReply(answer, newName, request, state);
    } catch (error) {
      throw worthAnotherTry(error, request, state) ? new HoldfastError('ESTALE') : error;
    }
  },

  unlink: async ({ name }, request, { fileSystem, ownerRights, watches }) => {
    const { node } = request;
    await ownerRights.remove(request, [node], (context) => fileSystem.unlink(node, name, context));
    watches?.changedHere({ parent: node, name });
    return done();
  },

  rmdir: async ({ name }, request, { fileSystem, ownerRights, unlockedStores, watches }) => {
    const { node } = request;
    await unlockedStores.beforeNamesChange(node.volume);
    await ownerRights.remove(request, [node], (context) =>
      fileSystem.removeDirectory(node, name, context),
    );
    watches?.changedHere({ parent: node, name });
    return done();
  },

  rename: async ({ name, newParent, newName, flags }, request, state) => {
    const { fileSystem, invalidator, ownerRights } = state;
    const from = { parent: request.node, name };
    const to = { parent: newParent, name: newName };
    state.movedNames.renaming(request);
    const flag = renameFlag(flags);
    refuseMark(newParent, newName);
    if (flag === 'exchange') refuseMark(request.node, name);
    // Record the names first: during the rename, the kernel blocks notifications about them.
    invalidator.namesMoving(from, to);
    if (flag === 'exchange') invalidator.namesMoving(to, from);
    await state.unlockedStores.beforeNamesChange(newParent.volume);
    await ownerRights.remove(request, [request.node, newParent], async (context) => {
      const renamed = await fileSystem.rename(from, to, flag, context);
      state.watches?.changedHere(from, renamed.from);
      state.watches?.changedHere(to, renamed.to);
    });
    state.movedDirectories.renamed(from, to, { isExchange: flag === 'exchange' });
    return done();
  },
};

async function make(
  name: string,
  options: CreateOptions,
  request: PendingRequest,
  state: MountState,
): Promise<Reply> {
  refuseMark(request.node, name);
  const answer = await state.fileSystem.create(request.node, name, options, request);
  state.ownerRights.settled(answer, request);
  state.watches?.changedHere({ parent: request.node, name }, answer.attributes);
  if (isMadeByServer(name)) state.onServerFile({ directory: request.node, name, pid: request.pid });
  return entryReply(answer, name, request, state);
}

/** Milliseconds for which the kernel may remember that a name is not there; 0 for all other errors. */
function absentForMs(error: unknown): number {
  if (!(error instanceof HoldfastError) || error.code !== 'ENOENT') return 0;
  return Number(error.detail['validMs'] ?? 0);
}

/**
 * Whether a link failed because the file lost its name after the kernel had looked it up. Another file may have the name now.
 * On ESTALE the kernel repeats the lookup once, and the caller gets the outcome of that second try.
 */
function worthAnotherTry(
  error: unknown,
  { pid }: PendingRequest,
  { linksTriedAgain }: MountState,
): boolean {
  if (linksTriedAgain.delete(pid)) return false;
  if (!(error instanceof HoldfastError) || error.code !== 'ENOENT') return false;
  linksTriedAgain.add(pid);
  return true;
}

/** Refuses combinations of flags. The only one that renameat2(2) allows is RENAME_WHITEOUT with RENAME_NOREPLACE. */
function renameFlag(flags: number): RenameFlag {
  if (flags === 0) return 'replace';
  if (flags === RENAME_FLAG.noReplace) return 'noreplace';
  if (flags === RENAME_FLAG.exchange) return 'exchange';
  if (flags === RENAME_FLAG.whiteout) return 'whiteout';
  throw new HoldfastError('EINVAL', `rename with flags ${flags}`);
}
