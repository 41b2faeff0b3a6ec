/** The records of the change log, and how they lie in its file. */
import {
  type BatchStep,
  encode,
  type OperationAnswer,
  type ShardId,
  type VolumeNumber,
} from '@holdfast/protocol';

/** Bytes in front of each record. */
export const LENGTH_BYTES = 4;

/** A change that programs were told of, and the shard may not have been. */
export interface LoggedStep extends BatchStep {
  /** The kernel's request that it answered; 0: none, nobody asks for it again. */
  readonly request: number;
  readonly answer: OperationAnswer;
  /** The volume's next number for an inode after it. */
  readonly nextInode: number;
  /** In the log. */
  readonly bytes: number;
}

/** A step, and what came of it. */
export type AnsweredStep = Pick<LoggedStep, 'timeNs' | 'operation' | 'answer'>;

/**
 * A record: its length in 4 bytes, little endian, then MessagePack. The page cache outlives a killed process;
 * the file need not outlive the host.
 */
export type LogRecord =
  | StepRecord
  | readonly ['intended', VolumeNumber, count: number, request: number]
  | readonly ['sending', VolumeNumber, count: number, request: number]
  | readonly ['sent', VolumeNumber]
  | readonly ['lost', VolumeNumber]
  | readonly ['answer', request: number, OperationAnswer];

type StepRecord = readonly ['step', ShardId, VolumeNumber, Omit<LoggedStep, 'bytes'>];

/** Without the attributes that only fill caches: they were most of what is written, and a successor asks anew. */
function withShortAnswer([kind, shard, volume, step]: StepRecord): StepRecord {
  const { directories, attributes, ...rest } = step.answer;
  const isWrite = step.operation.op === 'write-extents';
  if (!isWrite && directories === undefined) return [kind, shard, volume, step];
  const answer = isWrite || attributes === undefined ? rest : { attributes, ...rest };
  return [kind, shard, volume, { ...step, answer }];
}

/** For the record that is being written. */
let frame = Buffer.alloc(0);

/** A record as it lies in the file; until the next call. */
export function framed(record: LogRecord): Uint8Array {
  const body = encode(record[0] === 'step' ? withShortAnswer(record) : record);
  const length = LENGTH_BYTES + body.length;
  if (length > frame.length) frame = Buffer.allocUnsafeSlow(2 * length);
  const bytes = frame.subarray(0, length);
  bytes.writeUInt32LE(body.length);
  bytes.set(body, LENGTH_BYTES);
  return bytes;
}
