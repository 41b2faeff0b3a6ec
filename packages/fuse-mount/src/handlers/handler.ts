/** The type of a handler: it takes a request and gives a reply, or throws a HoldfastError. */
import type { FileSystem, NodeAnswer, NodeReference } from '@holdfast/protocol';
import type { ServerFile } from '../daemon/database-servers.ts';
import type { FreshEntries } from '../dentries/fresh-entries.ts';
import type { Invalidator } from '../dentries/invalidate.ts';
import type { Reply } from '../device/channel.ts';
import type { AppendOrder } from '../inodes/append-order.ts';
import type { OpenHandles } from '../inodes/handles.ts';
import type { OwnerRights } from '../inodes/owner-rights.ts';
import type { Watches } from '../inotify/watches.ts';
import { emptyReply, encodeAttributes, encodeEntry } from '../kernel/encode.ts';
import type { BodyOf, RequestName } from '../kernel/requests.ts';
import type { DeferredRelease } from '../locks/deferred-release.ts';
import type { LockOwners } from '../locks/lock-owners.ts';
import type { CloseToOpen } from '../page-cache/close-to-open.ts';
import type { GrownFiles } from '../page-cache/grown-files.ts';
import type { MappedPages } from '../page-cache/mapped-pages.ts';
import type { SlowDrops } from '../page-cache/slow-drops.ts';
import type { UnlockedStores } from '../page-cache/unlocked-stores.ts';
import type { WriteOrder } from '../page-cache/write-order.ts';
import type { RingPollers } from '../quirks/async-callers.ts';
import type { MovedDirectories } from '../quirks/moved-directories.ts';
import type { MovedNames } from '../quirks/moved-names.ts';
import type { ReadsIntoMappings } from '../quirks/reads-into-mappings.ts';
import type { RingPositions } from '../quirks/ring-positions.ts';
import type { PendingRequest } from '../server/pending-request.ts';

/** What all handlers of one mount share. */
export interface MountState {
  readonly fileSystem: FileSystem;
  readonly handles: OpenHandles;
  readonly invalidator: Invalidator;
  readonly lockOwners: LockOwners;
  readonly endedLocks: DeferredRelease;
  readonly mappedPages: MappedPages;
  readonly grownFiles: GrownFiles;
  readonly readsIntoMappings: ReadsIntoMappings;
  readonly closeToOpen: CloseToOpen;
  readonly unlockedStores: UnlockedStores;
  readonly slowDrops: SlowDrops;
  /** Dispatcher.released. */
  readonly released: (node: NodeReference, request: PendingRequest) => Promise<void>;
  /** MountObserver.onServerFile. */
  readonly onServerFile: (file: ServerFile) => void;
  readonly writeOrder: WriteOrder;
  readonly appendOrder: AppendOrder;
  readonly ringPollers: RingPollers;
  readonly ringPositions: RingPositions;
  readonly movedNames: MovedNames;
  readonly movedDirectories: MovedDirectories;
  readonly ownerRights: OwnerRights;
  readonly freshEntries: FreshEntries;
  /** Absent if the file system has no other hosts. */
  readonly watches: Watches | undefined;
  /** For each open directory, the cookie before which its listing ends. */
  readonly listingEnds: Map<number, number>;
  /** For each open directory, how long the names of its last page were on average. */
  readonly listedNameBytes: Map<number, number>;
  /** Callers (pid) whose link(2) the kernel is trying for the second time. */
  readonly linksTriedAgain: Set<number>;
  /** Files that bypass the page cache can still be mapped (Linux 6.6). */
  readonly hasDirectIo: boolean;
  /** The kernel enforces ACLs. Otherwise they are not served. */
  readonly hasAcls: boolean;
}

/** Operations that are answered by handlers; the others have no reply, or belong to the connection. */
export type HandledOperation = Exclude<
  RequestName,
  'init' | 'forget' | 'batchForget' | 'interrupt'
>;

/** Answers one operation; a thrown HoldfastError becomes its errno, anything else EIO. */
export type Handler<Op extends RequestName> = (
  body: BodyOf<Op>,
  request: PendingRequest,
  state: MountState,
) => Promise<Reply> | Reply;

/** Handlers of a family of operations. */
export type HandlerTable<Op extends RequestName> = { readonly [Name in Op]: Handler<Name> };

/** An empty success reply. Each request needs a new buffer, because the header is written into it. */
export function done(): Reply {
  return emptyReply(0);
}

/** Prepares attributes for the kernel: records their owner and size, and makes them uncacheable while the file's pages may be stale. */
export function kept<Answer extends NodeAnswer>(
  answer: Answer,
  { handles, invalidator, mappedPages, ownerRights, watches }: MountState,
): Answer {
  watches?.answered(answer);
  ownerRights.told(answer);
  const { node } = answer;
  const inode = handles.inodes.get(node);
  if (inode === undefined) return answer;
  const { isBuffered } = inode;
  const { size } = answer.attributes;
  // The cached last page has zeros past the old end. The kernel must not take a larger size before that is dropped: see catchUpWith.
  if (isBuffered && inode.mayHavePages && size > (inode.size.likely ?? 0))
    invalidator.dropAttributes(node);
  else inode.size.told(size);
  const mayBeStale = isBuffered && mappedPages.isSuspect(node);
  return mayBeStale || inode.hasStalePages ? { ...answer, validMs: 0 } : answer;
}

/** Replies with a name's node and lets the invalidator know. */
export function entryReply(
  answer: NodeAnswer,
  name: string,
  request: PendingRequest,
  state: MountState,
): Reply {
  state.movedDirectories.told({ parent: request.node, name }, answer);
  state.lockOwners.named(answer.node, name);
  state.invalidator.nameAnswered(request, name, answer);
  return encodeEntry(kept(answer, state), state.handles.generation(answer.node));
}

/** Replies with attributes and lets the invalidator know. */
export function attributesReply(
  answer: NodeAnswer,
  state: MountState,
  encode = encodeAttributes,
): Reply {
  state.invalidator.attributesAnswered(answer);
  return encode(kept(answer, state));
}

/** The mode of a new file, with and without the umask applied. */
export function modesOf(
  mode: number,
  umask: number,
): { readonly mode: number; readonly unmaskedMode: number } {
  return { mode: mode & ~umask, unmaskedMode: mode };
}
