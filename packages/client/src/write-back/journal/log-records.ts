/** The records of the change log, and their format on disk. */
import { crc32 } from 'node:zlib';
import {
  type BatchStep,
  decode,
  encodeBriefly,
  newerFormat,
  type OperationAnswer,
  type ShardId,
  type VolumeNumber,
} from '@holdfast/protocol';
import type { ChunkNote } from '../data/chunk-checksums.ts';

/** Bytes in front of each record. */
const HEAD_BYTES = 12;

/** A change that was acknowledged to a program, and that the shard may not have. */
export interface LoggedStep extends BatchStep {
  /** The kernel's request that it answered, or 0 if there is none that could be repeated. */
  readonly request: number;
  readonly answer: OperationAnswer;
  /** The volume's next inode number after this step. */
  readonly nextInode: number;
  /** Notes of the dirty chunks that it refers to. */
  readonly chunks?: readonly ChunkNote[];
  /** Its size in the log. */
  readonly bytes: number;
}

/** A step with its reply. */
export type AnsweredStep = Pick<LoggedStep, 'timeNs' | 'operation' | 'answer'>;

/**
 * A record is MessagePack, after three numbers of 4 bytes, little endian: its length, the same with all bits inverted, and its
 * CRC-32. The page cache outlives a killed process; the file need not outlive the host.
 */
export type LogRecord =
  | StepRecord
  | readonly ['intended', VolumeNumber, count: number, request: number]
  | readonly ['sending', VolumeNumber, count: number, request: number]
  | readonly ['sent', VolumeNumber]
  | readonly ['lost', VolumeNumber]
  | readonly ['answer', request: number, OperationAnswer];

const KINDS: Readonly<Record<LogRecord[0], true>> = {
  step: true,
  intended: true,
  sending: true,
  sent: true,
  lost: true,
  answer: true,
};

type StepRecord = readonly ['step', ShardId, VolumeNumber, Omit<LoggedStep, 'bytes'>];

/**
 * Drops attributes that only fill caches. They would be most of the log, and a successor refetches
 * them.
 */
function withShortAnswer([kind, shard, volume, step]: StepRecord): StepRecord {
  const { directories, attributes, ...rest } = step.answer;
  const isWrite = step.operation.op === 'write-extents';
  if (!isWrite && directories === undefined) return [kind, shard, volume, step];
  const answer = isWrite || attributes === undefined ? rest : { attributes, ...rest };
  return [kind, shard, volume, { ...step, answer }];
}

/** Encodes a record for the file. The bytes are only valid until anything else is encoded. */
export function framed(record: LogRecord): Uint8Array {
  const bytes = encodeBriefly(record[0] === 'step' ? withShortAnswer(record) : record, HEAD_BYTES);
  const body = bytes.subarray(HEAD_BYTES);
  bytes.writeInt32LE(body.length);
  bytes.writeInt32LE(~body.length, 4);
  bytes.writeUInt32LE(crc32(body), 8);
  return bytes;
}

/**
 * The record at an offset, and its size. 'end' if there is none, or the process died writing it.
 * Throws NEWER_FORMAT for a sound record of an unknown kind.
 */
export function recordAt(
  file: Buffer,
  at: number,
): { readonly record: LogRecord; readonly bytes: number } | 'end' | 'damaged' {
  if (at + HEAD_BYTES > file.length) return 'end';
  const length = file.readInt32LE(at);
  // Without this check, a damaged length would look like the end and hide all that follows.
  if (length <= 0 || ~length !== file.readInt32LE(at + 4)) return 'damaged';
  const bytes = HEAD_BYTES + length;
  if (at + bytes > file.length) return 'end';
  const body = file.subarray(at + HEAD_BYTES, at + bytes);
  if (crc32(body) !== file.readUInt32LE(at + 8)) return 'damaged';
  const record = decode<LogRecord>(Uint8Array.from(body));
  if (!Object.hasOwn(KINDS, record[0])) throw newerFormat('the journal of unsent changes');
  return { record, bytes };
}
