/** Writes back what was stored to mapped pages, and leaves the bytes in between as they are. */
import {
  type FileSystem,
  HoldfastError,
  LIMITS,
  type NodeReference,
  type PlacedBytes,
  type RequestContext,
} from '@holdfast/protocol';
import type { MappedPages } from './mapped-pages.ts';
import { type ByteSpan, without } from './write-order.ts';

/** Number of stored ranges from which it is cheaper to read the gaps and write everything in one piece. */
const MANY_PLACES = 64;
/** Ranges in one change, and the bytes of those that are sent inline. Both stay well within LIMITS.entryBytesMax. */
const PLACES_MAX = 1_024;
const INLINE_BYTES_MAX = 128 * 1024;

/** The context of a call that is no step of a request, and that no signal interrupts. */
export const WITHOUT_ID: RequestContext = { uid: 0, gid: 0, pid: 0, requestId: 0 };

/** What {@link writePagesBack} works with. */
export interface WriteBackTarget {
  readonly fileSystem: Pick<FileSystem, 'delegationEpochOf' | 'read' | 'writeBack'>;
  readonly mappedPages: MappedPages;
  readonly node: NodeReference;
  readonly request: RequestContext;
  /** Called before each change; throws when the file has become stale. */
  readonly refuseStale: () => void;
}

/**
 * Writes the pages of one request, except for the ranges that this host has `written` meanwhile. Its later writes must wait.
 * Bytes that were not stored are written only under a write delegation: otherwise they could undo another host's change.
 */
export async function writePagesBack(
  pages: PlacedBytes,
  written: readonly ByteSpan[],
  target: WriteBackTarget,
): Promise<void> {
  const { fileSystem, mappedPages, node, request } = target;
  try {
    const mayBeWhole = written.length === 0 && mappedPages.areUpToDate(node, pages);
    if (!mayBeWhole || !(await isWrittenUnderDelegation(async () => pages, target))) {
      const stored = await mappedPages.stored(node, pages, (offset, length) =>
        fileSystem.read(node, offset, length, request),
      );
      await writeStored(without(stored, written), target);
    }
    mappedPages.writtenBack(node, pages);
  } catch (error) {
    if (error instanceof HoldfastError && error.kind === 'outage') mappedPages.outage(node, error);
    throw error;
  }
}

async function writeStored(stored: readonly PlacedBytes[], target: WriteBackTarget): Promise<void> {
  const { fileSystem, node, request, refuseStale } = target;
  let done = 0;
  const rest = (): Promise<PlacedBytes> => joined(stored.slice(done), target);
  for (const pieces of inChanges(stored)) {
    // Try before every change, because a host acquires the write delegation through its first changes.
    if (stored.length - done >= MANY_PLACES && (await isWrittenUnderDelegation(rest, target)))
      return;
    done += pieces.length;
    refuseStale();
    // A request counts as done once a change has its id, so only the last one may have it.
    await fileSystem.writeBack(node, pieces, done === stored.length ? request : WITHOUT_ID);
  }
}

/** Joins the stored ranges into one piece, and fills the gaps with the file's current content. */
async function joined(
  stored: readonly PlacedBytes[],
  { fileSystem, node, request }: WriteBackTarget,
): Promise<PlacedBytes> {
  const [{ offset }, last] = [stored[0] as PlacedBytes, stored.at(-1) as PlacedBytes];
  const bytes = Buffer.alloc(last.offset + last.bytes.length - offset);
  bytes.set(Buffer.concat(await fileSystem.read(node, offset, bytes.length, request)));
  for (const piece of stored) bytes.set(piece.bytes, piece.offset - offset);
  return { offset, bytes };
}

/** Writes the piece only if one write delegation lasts from before `make` until the write. Returns whether it did. */
async function isWrittenUnderDelegation(
  make: () => Promise<PlacedBytes>,
  { fileSystem, node, request, refuseStale }: WriteBackTarget,
): Promise<boolean> {
  const delegationEpoch = fileSystem.delegationEpochOf(node);
  if (delegationEpoch === undefined) return false;
  const piece = await make();
  refuseStale();
  try {
    await fileSystem.writeBack(node, [piece], request, delegationEpoch);
    return true;
  } catch (error) {
    if (error instanceof HoldfastError && error.code === 'EAGAIN') return false;
    throw error;
  }
}

/**
 * Groups ranges into changes. Of very many ranges, the first ones are sent singly, for about as long as all others would take.
 * A write delegation usually arrives meanwhile, which large changes would prevent.
 */
function inChanges(pieces: readonly PlacedBytes[]): PlacedBytes[][] {
  const single = pieces.length > PLACES_MAX ? Math.floor(pieces.length / MANY_PLACES) : 0;
  const changes = pieces.slice(0, single).map((piece) => [piece]);
  let inlineBytes = 0;
  for (const piece of pieces.slice(single)) {
    const last = changes.at(-1);
    if (last === undefined || last.length >= PLACES_MAX || inlineBytes >= INLINE_BYTES_MAX) {
      changes.push([piece]);
      inlineBytes = 0;
    } else last.push(piece);
    if (piece.bytes.length <= LIMITS.inlineBytesMax) inlineBytes += piece.bytes.length;
  }
  return changes;
}
