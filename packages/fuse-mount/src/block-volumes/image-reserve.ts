/**
 * Lets files be deleted in a block volume while the peers are full. ext4 has to write in order to delete, or even to be mounted, and full
 * peers take no chunks. But a shard still takes a few small stores into its log, from the reserve of its disks.
 */
import { type FileSystem, LIMITS, type NodeReference } from '@holdfast/protocol';

/** Bytes that one grant allows. The shard may refuse earlier. */
const GRANT_BYTES = 8 * 2 ** 20;
/** Such a write has several steps, which may safely be repeated. */
const WITHOUT_ID = { uid: 0, gid: 0, pid: 0, requestId: 0 } as const;

/** The volumes that may use the reserve, by name. Only an operator grants that: a container that starts again would use it up. */
export class ImageReserve {
  readonly #leftBytes = new Map<string, number>();

  grant(name: string): void {
    this.#leftBytes.set(name, GRANT_BYTES);
  }

  end(name: string): void {
    this.#leftBytes.delete(name);
  }

  has(name: string): boolean {
    return this.#leftBytes.has(name);
  }

  /** Writes within an image, in pieces that need no chunk. Resolves to false when the grant is used up. Throws as `writeBack`. */
  async write(
    fileSystem: Pick<FileSystem, 'read' | 'writeBack'>,
    { name, node }: { readonly name: string; readonly node: NodeReference },
    offset: number,
    bytes: Uint8Array,
  ): Promise<boolean> {
    const present = Buffer.concat(await fileSystem.read(node, offset, bytes.length, WITHOUT_ID));
    // A store does not make a file longer.
    if (present.length < bytes.length) return false;
    for (let at = 0; at < bytes.length; at += LIMITS.inlineBytesMax) {
      const piece = bytes.subarray(at, at + LIMITS.inlineBytesMax);
      // Most of a journal that is replayed is in its place already.
      if (present.subarray(at, at + piece.length).equals(piece)) continue;
      if ((this.#leftBytes.get(name) ?? 0) < piece.length) return false;
      await fileSystem.writeBack(node, [{ offset: offset + at, bytes: piece }], WITHOUT_ID);
      const leftBytes = this.#leftBytes.get(name);
      if (leftBytes !== undefined) this.#leftBytes.set(name, leftBytes - piece.length);
    }
    return true;
  }
}
