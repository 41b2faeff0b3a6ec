/**
 * Structured values as bytes: MessagePack (https://github.com/msgpack/msgpack/blob/master/spec.md)
 * with plain maps, so that equal values written by the same code are equal bytes on every replica.
 * Numbers are safe integers or doubles; 64-bit times are bigint; undefined fields must be left out.
 */
import { addExtension, Packr, RESERVE_START_SPACE, RESET_BUFFER_MODE } from 'msgpackr';
import { describeFailure, HoldfastError } from '../errors/errors.ts';

const packr = new Packr({ useRecords: false, mapsAsObjects: true });

/**
 * Extension types that msgpackr reads by default and that `encode` never writes: huge integers, bundled strings, errors,
 * references, sets, typed arrays and regular expressions. With references, a few kilobytes decode to a value of gigabytes.
 */
const FOREIGN_EXTENSIONS = [0x42, 0x62, 0x65, 0x69, 0x70, 0x73, 0x74, 0x78];
for (const type of FOREIGN_EXTENSIONS) {
  addExtension({
    type,
    unpack: () => {
      throw new RangeError(`MessagePack extension ${type} is not allowed`);
    },
  });
}

/** Encodes a value. The caller owns the bytes, which may view a larger buffer: see ownBytes. */
export function encode(value: unknown): Uint8Array {
  return packr.pack(value);
}

/** Like {@link encode}, behind `headBytes` (0 to 255) that are for the caller to fill. */
export function encodeAfter(headBytes: number, value: unknown): Buffer {
  return packr.pack(value, RESERVE_START_SPACE | headBytes);
}

/**
 * Like {@link encode}, but reuses one buffer, which the next call of either function overwrites.
 * The caller must copy or write the bytes at once. The first `headBytes` (0 to 255) precede the
 * value, and are for the caller to fill.
 */
export function encodeBriefly(value: unknown, headBytes = 0): Buffer {
  return packr.pack(value, RESET_BUFFER_MODE | RESERVE_START_SPACE | headBytes);
}

/** Decodes a value, whose byte strings may be views of `bytes`. Throws on malformed input. */
export function decode<T>(bytes: Uint8Array): T {
  return packr.unpack(bytes) as T;
}

/**
 * Like {@link decode}, for a request. Throws BAD_REQUEST, naming `what`. The caller must still
 * validate the value's shape.
 */
export function decodeRequest<T>(bytes: Uint8Array, what: string): T {
  try {
    return decode<T>(bytes);
  } catch (cause) {
    const message = `${what} cannot be decoded: ${describeFailure(cause).slice(0, 100)}`;
    throw new HoldfastError('BAD_REQUEST', message, { cause });
  }
}
