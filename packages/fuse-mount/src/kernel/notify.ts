/** Notifications: messages to the kernel that answer no request (`fuse_notify_*_out`, unique 0). */

import type { NodeReference } from '@holdfast/protocol';
import { NOTIFY, REPLY_HEADER_BYTES } from './abi.ts';
import { emptyReply } from './encode.ts';
import { nodeIdHigh, nodeIdLow } from './node-id.ts';

/**
 * Drops a node's attributes and its cached pages from `offset` on (0: all; -1: none), `length` bytes or
 * (0) to the end of the file.
 */
export function encodeInvalidateInode(node: NodeReference, offset: number, length = 0): Buffer {
  const message = notification(NOTIFY.invalidateInode, 24);
  writeNode(message, REPLY_HEADER_BYTES, node);
  message.writeBigInt64LE(BigInt(offset), REPLY_HEADER_BYTES + 8);
  message.writeBigInt64LE(BigInt(length), REPLY_HEADER_BYTES + 16);
  return message;
}

/**
 * Raises the kernel's size of a file, by a STORE of its last byte. That byte is counted but left out, since it could overwrite a
 * program's store: the kernel takes the size before it finds the byte missing (`fuse_notify_store`).
 */
export function encodeGrow(node: NodeReference, size: number): Buffer {
  const message = notification(NOTIFY.store, 24);
  message.writeUInt32LE(message.length + 1, 0);
  writeNode(message, REPLY_HEADER_BYTES, node);
  message.writeBigUInt64LE(BigInt(size - 1), REPLY_HEADER_BYTES + 8);
  message.writeBigUInt64LE(1n, REPLY_HEADER_BYTES + 16);
  return message;
}

/** Whether a notification is of {@link encodeGrow}. */
export function lacksLastByte(message: Buffer): boolean {
  return message.readUInt32LE(0) > message.length;
}

/** FUSE_EXPIRE_ONLY, Linux 6.2; older kernels ignore it. Without it the kernel unmounts what is mounted on the name, or below it. */
const EXPIRE_ONLY = 1;

/** Makes the kernel revalidate one name (latin1 text) before it uses it. */
export function encodeInvalidateEntry(parent: NodeReference, name: string): Buffer {
  const message = encodeDropEntry(parent, name);
  message.writeUInt32LE(EXPIRE_ONLY, REPLY_HEADER_BYTES + 12);
  return message;
}

/** Makes the kernel forget a name and all below it, and unmount what is mounted there. */
export function encodeDropEntry(parent: NodeReference, name: string): Buffer {
  const message = notification(NOTIFY.invalidateEntry, 16 + name.length + 1);
  writeNode(message, REPLY_HEADER_BYTES, parent);
  message.writeUInt32LE(name.length, REPLY_HEADER_BYTES + 8);
  message.writeUInt32LE(0, REPLY_HEADER_BYTES + 12);
  message.write(name, REPLY_HEADER_BYTES + 16, 'latin1');
  return message;
}

/** Whether a notification is of {@link encodeInvalidateEntry} or {@link encodeDropEntry}. */
export function isAboutName(message: Buffer): boolean {
  return message.readInt32LE(4) === NOTIFY.invalidateEntry;
}

/** Makes the kernel send FORGET for those of the nodes that no program uses. */
export function encodePrune(nodes: readonly NodeReference[]): Buffer {
  const message = notification(NOTIFY.prune, 16 + 8 * nodes.length);
  message.writeUInt32LE(nodes.length, REPLY_HEADER_BYTES);
  for (const [index, node] of nodes.entries())
    writeNode(message, REPLY_HEADER_BYTES + 16 + 8 * index, node);
  return message;
}

/** Asks the kernel to send every unanswered request again (INIT flag `resend`). */
export function encodeResend(): Buffer {
  return notification(NOTIFY.resend, 0);
}

function notification(code: number, bodyBytes: number): Buffer {
  const message = emptyReply(bodyBytes);
  message.writeUInt32LE(message.length, 0);
  message.writeInt32LE(code, 4);
  return message;
}

function writeNode(message: Buffer, at: number, node: NodeReference): void {
  message.writeUInt32LE(nodeIdLow(node), at);
  message.writeUInt32LE(nodeIdHigh(node), at + 4);
}
