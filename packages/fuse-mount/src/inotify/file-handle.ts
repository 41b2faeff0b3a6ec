/** The file handles of FUSE (`fuse_encode_fh`) in hexadecimal digits: the node id's high and low word, and the generation. */
import type { NodeReference } from '@holdfast/protocol';
import { nodeIdHigh, nodeIdLow, nodeOf } from '../kernel/node-id.ts';

/** The handle of a directory, whose generation is always 0. */
export function handleOf(directory: NodeReference): string {
  const bytes = Buffer.alloc(12);
  bytes.writeUInt32LE(nodeIdHigh(directory), 0);
  bytes.writeUInt32LE(nodeIdLow(directory), 4);
  return bytes.toString('hex');
}

/** The node of any handle. */
export function nodeOfHandle(handle: string): NodeReference {
  const bytes = Buffer.from(handle, 'hex');
  return nodeOf(bytes.readUInt32LE(4), bytes.readUInt32LE(0));
}
