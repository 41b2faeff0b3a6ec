/** The first half of open(2) with O_CREAT, when another host may create the same name at the same moment. */
import {
  type Attributes,
  type CreateOptions,
  codeOf,
  type FileSystem,
  HoldfastError,
  type NodeAnswer,
  STICKY,
} from '@holdfast/protocol';
import { CAPABILITY, callerOf } from '../device/caller.ts';
import { OPEN_FLAG } from '../kernel/flags.ts';
import type { PendingRequest } from '../server/pending-request.ts';
import { refuseMark } from './marks.ts';

const READ = 4;
const WRITE = 2;

/**
 * The kernel checks no permissions on a file that it believes to be new. So an existing file is returned only when the caller
 * clearly may open it. Otherwise this throws ESTALE, on which the kernel looks the name up again and checks the permissions
 * itself.
 */
export async function createOrFind(
  { name, openFlags }: { readonly name: string; readonly openFlags: number },
  options: CreateOptions,
  request: PendingRequest,
  fileSystem: Pick<FileSystem, 'create' | 'getAttributes' | 'forgotten'>,
): Promise<NodeAnswer & { created: boolean }> {
  refuseMark(request.node, name);
  try {
    const answer = await fileSystem.create(request.node, name, options, request);
    if (answer.created) return answer;
    const { attributes: file } = answer;
    // The sysctl fs.protected_regular may forbid it, even to root.
    const mayBePlanted =
      file.uid !== request.uid &&
      ((await fileSystem.getAttributes(request.node, request)).attributes.mode & STICKY) !== 0;
    if (!mayBePlanted && (wantedBy(openFlags) & ~sureRights(file, request)) === 0) return answer;
    fileSystem.forgotten(answer.node, 1);
  } catch (error) {
    // Without O_EXCL, EEXIST means that it is no regular file.
    if (options.exclusive || codeOf(error) !== 'EEXIST') throw error;
  }
  throw new HoldfastError('ESTALE', 'another host has just made this name');
}

function wantedBy(openFlags: number): number {
  const access = [READ, WRITE][openFlags & OPEN_FLAG.accessMode] ?? READ | WRITE;
  return (openFlags & OPEN_FLAG.truncate) === 0 ? access : access | WRITE;
}

/** The rights that the caller certainly has, in the lowest three bits, by the rules of path_resolution(7). */
function sureRights(file: Attributes, { uid, gid, pid }: PendingRequest): number {
  const thread = callerOf(pid);
  // On an id-mapped mount the thread's groups stand for other ids, and cannot be used.
  const caller = thread?.uid === uid ? thread : undefined;
  if (caller?.isCapable(CAPABILITY.dacOverride, file.uid) === true) return READ | WRITE;
  if (file.uid === uid) return file.mode >> 6;
  if (file.acls !== undefined) return 0;
  if (file.gid === gid || caller?.groups.includes(file.gid) === true) return file.mode >> 3;
  return caller === undefined ? file.mode & (file.mode >> 3) : file.mode;
}
