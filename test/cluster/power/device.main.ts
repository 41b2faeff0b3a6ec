/**
 * A disk with a volatile write cache: one file, served through FUSE, for a loop device to lie on. The loop driver turns
 * each flush into an fsync of that file, and only then do writes go from memory into the image. Setting any extended
 * attribute cuts the power, with its value as the seed. Descriptor 3 is a mounted /dev/fuse; it ends with that mount.
 * usage: device.main.ts IMAGE [TRACE]
 */
import { appendFileSync, constants, fstatSync, openSync, readSync, writeSync } from 'node:fs';
import { constants as system } from 'node:os';
import {
  ATTRIBUTES_BYTES,
  REPLY_HEADER_BYTES,
  REQUEST_BYTES_MAX,
  SILENT_OPCODES,
} from '../../../packages/fuse-mount/src/kernel/abi.ts';
import { decodeRequest } from '../../../packages/fuse-mount/src/kernel/decode.ts';
import {
  emptyReply,
  encodeLength,
  encodeOpen,
  finishReply,
} from '../../../packages/fuse-mount/src/kernel/encode.ts';
import { INIT_FLAG, OPEN_REPLY } from '../../../packages/fuse-mount/src/kernel/flags.ts';
import { encodeAgreement, negotiate } from '../../../packages/fuse-mount/src/kernel/negotiate.ts';
import type { RequestBody } from '../../../packages/fuse-mount/src/kernel/requests.ts';
import { FLUSH_RECORD, writeRecord } from './trace.ts';
import { type DiskWrite, overlay, survivors } from './write-cache.ts';

const FUSE = 3;
const { EIO, ENOSYS } = system.errno;

const [imagePath = '', tracePath] = process.argv.slice(2);
const image = openSync(imagePath, 'r+');
const trace = tracePath === undefined ? undefined : openSync(tracePath, 'a');
let unflushed: DiskWrite[] = [];
let hasPower = true;

/** The reply, or an errno. */
function answer(request: RequestBody): Buffer | number {
  switch (request.op) {
    case 'init': {
      const agreed = negotiate(request, { clusterLocks: false });
      return encodeAgreement({ ...agreed, flags: INIT_FLAG.bigWrites | INIT_FLAG.maxPages });
    }
    case 'getattr':
      return request.isStatx ? ENOSYS : attributes();
    case 'open':
      return encodeOpen(1, OPEN_REPLY.directIo);
    case 'read':
      return hasPower ? read(request.offset, request.length) : EIO;
    case 'write':
      if (!hasPower) return EIO;
      if (trace !== undefined) appendFileSync(trace, writeRecord(request));
      unflushed.push(request);
      return encodeLength(request.bytes.length);
    case 'fsync':
      if (!hasPower) return EIO;
      if (trace !== undefined) appendFileSync(trace, FLUSH_RECORD);
      return emptyCache(unflushed);
    case 'setxattr':
      hasPower = false;
      return emptyCache(survivors(unflushed, Number(Buffer.from(request.value).toString())));
    default:
      return ENOSYS;
  }
}

/** `fuse_attr_out` of fuse.h. */
function attributes(): Buffer {
  const reply = emptyReply(16 + ATTRIBUTES_BYTES);
  const at = REPLY_HEADER_BYTES + 16;
  reply.writeBigUInt64LE(fstatSync(image, { bigint: true }).size, at + 8);
  reply.writeUInt32LE(constants.S_IFREG | 0o600, at + 60);
  reply.writeUInt32LE(1, at + 64);
  return reply;
}

function read(offset: number, length: number): Buffer {
  const reply = emptyReply(length);
  const bytesRead = readSync(image, reply, REPLY_HEADER_BYTES, length, offset);
  overlay(reply.subarray(REPLY_HEADER_BYTES), offset, unflushed);
  return reply.subarray(0, REPLY_HEADER_BYTES + bytesRead);
}

function emptyCache(kept: readonly DiskWrite[]): Buffer {
  for (const { offset, bytes } of kept) writeSync(image, bytes, 0, bytes.length, offset);
  unflushed = [];
  return emptyReply(0);
}

function serveOne(buffer: Buffer): void {
  const request = decodeRequest(buffer.subarray(0, readSync(FUSE, buffer)));
  if (request === undefined || SILENT_OPCODES.has(request.header.opcode)) return;
  const result = 'body' in request ? answer(request.body) : ENOSYS;
  const [reply, errno] = typeof result === 'number' ? [emptyReply(0), result] : [result, 0];
  finishReply(reply, request.header, { errno, length: reply.length });
  writeSync(FUSE, reply);
}

for (const buffer = Buffer.alloc(REQUEST_BYTES_MAX); ;) {
  try {
    serveOne(buffer);
  } catch (error) {
    const { code, syscall } = error as NodeJS.ErrnoException;
    if (code === 'ENODEV') break;
    // The caller was killed, and waits for no reply.
    if (code !== 'ENOENT' || syscall !== 'write') throw error;
  }
}
