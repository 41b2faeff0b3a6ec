/** Writes back what was stored at many separate places of mapped pages, and leaves the bytes in between as they are. */
import {
  type FileSystem,
  LIMITS,
  type NodeReference,
  type PlacedBytes,
  type RequestContext,
} from '@holdfast/protocol';

/** Places from which on it is cheaper to read what lies between them and write all in one piece. */
const MANY_PLACES = 64;
/** Places of one change, and the bytes of those that travel inside it: well within LIMITS.entryBytesMax. */
const PLACES_MAX = 1_024;
const INLINE_BYTES_MAX = 128 * 1024;

const WITHOUT_ID: RequestContext = { uid: 0, gid: 0, pid: 0, requestId: 0 };

/** What {@link writeStored} works with. */
export interface StoredTarget {
  readonly fileSystem: Pick<FileSystem, 'isCached' | 'read' | 'writeBack'>;
  readonly node: NodeReference;
  readonly request: RequestContext;
  /** Called before each change; throws when the file has become void. */
  readonly refuseVoid: () => void;
}

/** `stored` is of one request, in the order of the file. Other writes of this host must wait meanwhile. */
export async function writeStored(
  stored: readonly PlacedBytes[],
  target: StoredTarget,
): Promise<void> {
  const { fileSystem, node, request, refuseVoid } = target;
  const changes = inChanges(stored.length < MANY_PLACES ? stored : await joined(stored, target));
  for (const pieces of changes) {
    refuseVoid();
    // A request counts as done once a change has its id, so only the last one may have it.
    await fileSystem.writeBack(node, pieces, pieces === changes.at(-1) ? request : WITHOUT_ID);
  }
}

/** Only under a delegation: then another host's change waits for the recall, and that waits until these pages are written back. */
async function joined(
  stored: readonly PlacedBytes[],
  { fileSystem, node, request }: StoredTarget,
): Promise<readonly PlacedBytes[]> {
  if (!fileSystem.isCached(node)) return stored;
  const [{ offset }, last] = [stored[0] as PlacedBytes, stored.at(-1) as PlacedBytes];
  const length = last.offset + last.bytes.length - offset;
  const bytes = Buffer.alloc(length);
  bytes.set(Buffer.concat(await fileSystem.read(node, offset, length, request)));
  if (!fileSystem.isCached(node)) return stored;
  for (const piece of stored) bytes.set(piece.bytes, piece.offset - offset);
  return [{ offset, bytes }];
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
