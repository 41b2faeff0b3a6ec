/** Answers the replayer's requests, so that its calls succeed and change nothing. */
import { constants } from 'node:os';
import {
  type Attributes,
  aclBitOf,
  errnoOf,
  type InodeNumber,
  type NodeAnswer,
  type NodeReference,
  ROOT_INODE,
  ROOT_VOLUME,
} from '@holdfast/protocol';
import type { Reply } from '../../device/channel.ts';
import {
  emptyReply,
  encodeAttributes,
  encodeCreated,
  encodeEntry,
  encodeOpen,
} from '../../kernel/encode.ts';
import { OPEN_REPLY } from '../../kernel/flags.ts';
import type { RequestBody } from '../../kernel/requests.ts';
import type { PendingRequest } from '../../server/pending-request.ts';
import type { KernelState } from '../kernel-state.ts';
import { STAGE_NAME } from './calls.ts';

const { EACCES, ENODATA, ENOENT, ENOMEM, EPERM } = constants.errno;

/** The only error after which every kernel keeps the name that it was revalidating (`fuse_dentry_revalidate`). */
export const KEEPS_NAME = ENOMEM;

/** A file under a handle that no program has. It leaves the inode's pages as they are. */
const OPENED = {
  handle: 0,
  generation: 0,
  openFlags: OPEN_REPLY.directIo | OPEN_REPLY.keepCache | OPEN_REPLY.noFlush,
};

/** Stand-ins are inodes of the list of volumes from here on: directories have even numbers. */
const STAND_INS_FROM = 2 ** 39;

/** The replayer's directory for names that no watcher is to hear of. */
export const STAGE: NodeReference = { volume: ROOT_VOLUME, ino: STAND_INS_FROM as InodeNumber };

/** What the replayer finds under a name: nothing, a stand-in or an inode. After 'refused' the kernel keeps what it has. */
export type ShownInode = 'absent' | 'file' | 'directory' | 'refused' | NodeReference;

/** The part that the daemon plays during one call. */
export interface Script {
  /** Called for each lookup. Without it or its answer, the replayer finds what any program would. */
  readonly show?: (parent: NodeReference, name: string) => ShownInode | undefined;
  /** Whether the kernel has asked for each name. A name from its cache would lead to an inode that is in use. */
  readonly hasAskedAll: () => boolean;
  /** The last attributes that are known of an inode without recalling a delegation. */
  readonly attributesOf: (node: NodeReference) => Attributes | undefined;
}

/** A reply, or an errno. */
export type ReplayerReply = Reply | number;

/** No reply may be cached, so every other program asks again and gets the truth (P3). */
export class ReplayerAnswers {
  readonly #state: KernelState;
  /** A kernel may still have the stand-ins of an earlier daemon. */
  #standIns = (Date.now() % 2 ** 30) * 64;

  constructor(state: KernelState) {
    this.#state = state;
  }

  /** Undefined for a request that the usual handlers are to answer. */
  answer(
    body: RequestBody,
    request: PendingRequest,
    script: Script | undefined,
  ): ReplayerReply | Promise<ReplayerReply> | undefined {
    switch (body.op) {
      case 'lookup':
        return this.#lookUp(body.name, request, script);
      case 'getattr':
        return this.#attributes(request, script);
      case 'setattr':
        return this.#attributes(request, script) ?? EPERM;
      case 'getxattr':
        if (isStandIn(request.node)) return ENODATA;
        // The kernel would cache any answer. After this error it lets root pass.
        return aclBitOf(body.name) === 0 ? undefined : EACCES;
      case 'mknod':
      case 'mkdir':
        return encodeEntry(this.#newStandIn(body.op === 'mkdir' ? 'directory' : 'file'), 0);
      case 'unlink':
      case 'rmdir':
      case 'rename':
        return script?.hasAskedAll() === true ? emptyReply(0) : EPERM;
      case 'open':
        return encodeOpen(OPENED.handle, OPENED.openFlags);
      case 'create':
        return encodeCreated(this.#newStandIn('file'), OPENED);
      case 'flush':
        return emptyReply(0);
      case 'opendir':
        return encodeOpen(0, 0);
      default:
        return EPERM;
    }
  }

  #lookUp(
    name: string,
    request: PendingRequest,
    script: Script | undefined,
  ): ReplayerReply | Promise<ReplayerReply> | undefined {
    const parent = request.node;
    if (name === STAGE_NAME && parent.volume === ROOT_VOLUME && parent.ino === ROOT_INODE)
      return encodeEntry(standIn(STAGE), 0);
    const shown = script?.show?.(parent, name);
    if (shown === undefined) return undefined;
    if (shown === 'absent') return ENOENT;
    if (shown === 'refused') return KEEPS_NAME;
    if (typeof shown === 'string') return encodeEntry(this.#newStandIn(shown), 0);
    const known = script?.attributesOf(shown);
    const { handles } = this.#state;
    const encode = (answer: NodeAnswer) => encodeEntry(answer, handles.generation(shown));
    return known === undefined ? KEEPS_NAME : this.#withAttributes(shown, known, request, encode);
  }

  #attributes(
    request: PendingRequest,
    script: Script | undefined,
  ): ReplayerReply | Promise<ReplayerReply> | undefined {
    const { node } = request;
    if (isStandIn(node)) return encodeAttributes(standIn(node));
    const known = script?.attributesOf(node);
    return known && this.#withAttributes(node, known, request, encodeAttributes);
  }

  /** The kernel would cut the pages of an open file at an old size, so such a file's attributes are asked for in earnest. */
  #withAttributes(
    node: NodeReference,
    known: Attributes,
    request: PendingRequest,
    encode: (answer: NodeAnswer) => Reply,
  ): ReplayerReply | Promise<ReplayerReply> {
    const state = this.#state;
    // The kernel takes a link away when the replayer removes an inode that has none.
    const linked = (attributes: Attributes): NodeAnswer => ({
      node,
      attributes: attributes.nlink === 0 ? { ...attributes, nlink: 1 } : attributes,
      validMs: 0,
    });
    if (state.handles.inodes.get(node) === undefined) return encode(linked(known));
    return state.fileSystem.getAttributes(node, request).then(
      ({ attributes }) => encode(state.kept(linked(attributes))),
      (error: unknown) => (request.op === 'lookup' ? KEEPS_NAME : errnoOf(error)),
    );
  }

  #newStandIn(kind: 'file' | 'directory'): NodeAnswer {
    const ino = STAND_INS_FROM + 2 * ++this.#standIns + (kind === 'file' ? 1 : 0);
    return standIn({ volume: ROOT_VOLUME, ino: ino as InodeNumber });
  }
}

/** The attributes of an inode of which nothing else is known. */
export function blankAttributes({ ino, kind }: Pick<Attributes, 'ino' | 'kind'>): Attributes {
  const times = { atimeNs: 0n, mtimeNs: 0n, ctimeNs: 0n, birthNs: 0n };
  const sizes = { size: 0, allocatedBytes: 0, rdev: 0 };
  return { ino, kind, mode: 0o700, uid: 0, gid: 0, nlink: 1, ...sizes, ...times };
}

function isStandIn({ volume, ino }: NodeReference): boolean {
  return volume === ROOT_VOLUME && ino >= STAND_INS_FROM;
}

function standIn(node: NodeReference): NodeAnswer {
  const kind = node.ino % 2 === 0 ? 'directory' : 'file';
  return { node, attributes: blankAttributes({ ino: node.ino, kind }), validMs: 0 };
}
