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

/** Places from which on it is cheaper to read what lies between them and write all in one piece. */
const MANY_PLACES = 64;
/** Places of one change, and the bytes of those that travel inside it: well within LIMITS.entryBytesMax. */
const PLACES_MAX = 1_024;
const INLINE_BYTES_MAX = 128 * 1024;

const WITHOUT_ID: RequestContext = { uid: 0, gid: 0, pid: 0, requestId: 0 };

/** What {@link writePagesBack} works with. */
export interface WriteBackTarget {
  readonly fileSystem: Pick<FileSystem, 'isHeld' | 'read' | 'writeBack'>;
  readonly mappedPages: MappedPages;
  readonly node: NodeReference;
  readonly request: RequestContext;
  /** Called before each change; throws when the file has become void. */
  readonly refuseVoid: () => void;
}

/**
 * Writes the pages of one request, without what this host has `written` meanwhile. Its later writes must wait. Bytes that were
 * not stored are only written while the file is held: otherwise another host's change may come first, and would be undone.
 */
export async function writePagesBack(
  pages: PlacedBytes,
  written: readonly ByteSpan[],
  target: WriteBackTarget,
): Promise<void> {
  const { fileSystem, mappedPages, node, request } = target;
  try {
    if (written.length === 0 && fileSystem.isHeld(node) && mappedPages.areUpToDate(node, pages))
      return await mappedPages.whileHeld(node, write([pages], request, target));
    const stored = await mappedPages.stored(node, pages, (offset, length) =>
      fileSystem.read(node, offset, length, request),
    );
    await writeStored(without(stored, written), target);
    mappedPages.writtenBack(node, pages);
  } catch (error) {
    if (error instanceof HoldfastError && error.kind === 'outage') mappedPages.outage(node, error);
    throw error;
  }
}

async function writeStored(stored: readonly PlacedBytes[], target: WriteBackTarget): Promise<void> {
  const { fileSystem, mappedPages, node, request } = target;
  let done = 0;
  for (const pieces of inChanges(stored)) {
    // Asked each time: a host that is alone comes to hold the volume by its first changes.
    if (stored.length - done >= MANY_PLACES && fileSystem.isHeld(node))
      return mappedPages.whileHeld(node, writeJoined(stored.slice(done), target));
    done += pieces.length;
    // A request counts as done once a change has its id, so only the last one may have it.
    await write(pieces, done === stored.length ? request : WITHOUT_ID, target);
  }
}

async function writeJoined(stored: readonly PlacedBytes[], target: WriteBackTarget): Promise<void> {
  const { fileSystem, node, request } = target;
  const [{ offset }, last] = [stored[0] as PlacedBytes, stored.at(-1) as PlacedBytes];
  const bytes = Buffer.alloc(last.offset + last.bytes.length - offset);
  bytes.set(Buffer.concat(await fileSystem.read(node, offset, bytes.length, request)));
  for (const piece of stored) bytes.set(piece.bytes, piece.offset - offset);
  await write([{ offset, bytes }], request, target);
}

async function write(
  pieces: readonly PlacedBytes[],
  context: RequestContext,
  { fileSystem, node, refuseVoid }: WriteBackTarget,
): Promise<void> {
  refuseVoid();
  await fileSystem.writeBack(node, pieces, context);
}

function inChanges(pieces: readonly PlacedBytes[]): PlacedBytes[][] {
  const changes: PlacedBytes[][] = [];
  let inlineBytes = 0;
  for (const piece of pieces) {
    const last = changes.at(-1);
    if (last === undefined || last.length >= PLACES_MAX || inlineBytes >= INLINE_BYTES_MAX) {
      changes.push([piece]);
      inlineBytes = 0;
    } else last.push(piece);
    if (piece.bytes.length <= LIMITS.inlineBytesMax) inlineBytes += piece.bytes.length;
  }
  return changes;
}
