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

/** Value to bytes. The caller owns them; they may be a view of a larger buffer, see ownBytes. */
export function encode(value: unknown): Uint8Array {
  return packr.pack(value);
}

/**
 * As {@link encode}, for bytes that are copied or written at once: they take no new memory, and the next call of
 * either function overwrites them. The first `headBytes` (0 to 255) come before the value, and are for the caller to fill.
 */
export function encodeBriefly(value: unknown, headBytes = 0): Buffer {
  return packr.pack(value, RESET_BUFFER_MODE | RESERVE_START_SPACE | headBytes);
}

/** Bytes to value; byte strings in it may be views of `bytes`. Throws on malformed input. */
export function decode<T>(bytes: Uint8Array): T {
  return packr.unpack(bytes) as T;
}

/** As {@link decode}, for what a caller has sent. Throws BAD_REQUEST, naming `what`; the value's shape is still to be checked. */
export function decodeRequest<T>(bytes: Uint8Array, what: string): T {
  try {
    return decode<T>(bytes);
  } catch (cause) {
    const message = `${what} cannot be decoded: ${describeFailure(cause).slice(0, 100)}`;
    throw new HoldfastError('BAD_REQUEST', message, { cause });
  }
}
