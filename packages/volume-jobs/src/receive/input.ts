/** Reads the stream of a receive, and checks it before a volume is rolled back for it. */
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { constants } from 'node:os';
import { join } from 'node:path';
import { decompressed } from '@holdfast/archive';
import { isWithin, ownMounts } from '@holdfast/file-tree';
import { HoldfastError, SNAPSHOTS_NAME } from '@holdfast/protocol';
import { decodeStream, type Frame, noCounts, type StreamCounts } from '@holdfast/send-stream';
import { STANDARD_STREAM, standardInput } from '../archive-files.ts';
import { CLUSTER_ADDRESS, locationOf } from '../locations.ts';

const ZSTD_MAGIC = Buffer.of(0x28, 0xb5, 0x2f, 0xfd);

/** The bytes of a stream, unpacked where they are packed. */
async function* unpacked(bytes: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const chunks = bytes[Symbol.asyncIterator]();
  let head = Buffer.alloc(0);
  while (head.length < ZSTD_MAGIC.length) {
    const next = await chunks.next();
    if (next.done === true) break;
    head = Buffer.concat([head, next.value]);
  }
  const all = (async function* () {
    yield head;
    for (let next = await chunks.next(); next.done !== true; next = await chunks.next())
      yield next.value;
  })();
  const isPacked = head.subarray(0, ZSTD_MAGIC.length).equals(ZSTD_MAGIC);
  yield* isPacked ? decompressed(all, 'zstd') : all;
}

async function* fileBytes(path: string, signal: AbortSignal): AsyncGenerator<Uint8Array> {
  try {
    yield* createReadStream(path, { signal, highWaterMark: 2 ** 20 });
  } catch (cause) {
    // Node.js has no name for this one.
    if ((cause as NodeJS.ErrnoException).errno !== -constants.errno.ESTALE) throw cause;
    throw new HoldfastError(
      'ESTALE',
      `${path} went away while it was read; if it lay in the volume that --force rolled back, copy it out of the snapshot that was kept ('holdfast snapshot cp'), and receive that copy`,
      { cause },
    );
  }
}

/** A path, `-`, or the bytes themselves. */
export type StreamInput = string | AsyncIterable<Uint8Array>;

/** The frames of an input. BAD_REQUEST and CORRUPT for streams that are none or damaged. */
export function framesOf(
  input: StreamInput,
  counts: StreamCounts,
  signal: AbortSignal,
): AsyncGenerator<Frame> {
  if (typeof input !== 'string') return decodeStream(input, counts);
  const bytes = input === STANDARD_STREAM ? standardInput(signal) : fileBytes(input, signal);
  return decodeStream(unpacked(bytes), counts);
}

/** CONFLICT when a rollback of the volume would take the input away. */
export async function refuseInputIn(volume: string, input: StreamInput): Promise<void> {
  if (typeof input !== 'string') return;
  const path = input === STANDARD_STREAM ? '/proc/self/fd/0' : input;
  const file = await locationOf(path, await ownMounts());
  const root = join(CLUSTER_ADDRESS, volume);
  if (file === undefined || !isWithin(file.address, root)) return;
  if (isWithin(file.address, join(root, SNAPSHOTS_NAME))) return;
  throw new HoldfastError(
    'CONFLICT',
    `the stream ${file.path} lies in volume '${volume}', which --force rolls back; move it out of the volume first`,
  );
}

/** Reads a named regular file through; other inputs can be read only once. CORRUPT. */
export async function refuseDamagedFile(input: StreamInput, signal: AbortSignal): Promise<void> {
  if (typeof input !== 'string' || input === STANDARD_STREAM) return;
  if (!(await stat(input)).isFile()) return;
  for await (const _ of framesOf(input, noCounts(), signal));
}
