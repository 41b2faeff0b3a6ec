/** Text as editors save it. */
import { HoldfastError } from '../errors/errors.ts';

/** Bytes of a file with a secret or with settings. A bundle of all public authorities has a quarter of that. */
export const SAVED_BYTES_MAX = 2 ** 20;

/** BAD_CONFIG for such a file that has more. `what` names it. */
export function tooLargeToSave(what: string): HoldfastError {
  return new HoldfastError(
    'BAD_CONFIG',
    `${what} has more than 1 MiB, which is too large for a secret or for settings; check that it is the right one`,
  );
}

/** All bytes of such a file or input. It stops reading one that is too large, or endless. Throws BAD_CONFIG, and the source's errors. */
export async function savedBytes(source: AsyncIterable<Uint8Array>, what: string): Promise<Buffer> {
  const parts: Uint8Array[] = [];
  let length = 0;
  for await (const part of source) {
    length += part.length;
    if (length > SAVED_BYTES_MAX) throw tooLargeToSave(what);
    parts.push(part);
  }
  return Buffer.concat(parts);
}

/** UTF-8, or UTF-16 behind a byte order mark, without that mark. Bytes that are neither become U+FFFD. */
export function decodeText(bytes: Uint8Array): string {
  const mark = Buffer.from(bytes.subarray(0, 2)).toString('hex');
  const encoding = { fffe: 'utf-16le', feff: 'utf-16be' }[mark] ?? 'utf-8';
  return new TextDecoder(encoding).decode(bytes);
}

/** {@link decodeText} for a file with settings, with `\n` for each line break. `what` names it. Throws BAD_CONFIG if it is no text. */
export function savedText(bytes: Uint8Array, what: string): string {
  const text = decodeText(bytes);
  if (!text.includes('\0')) return text.replace(/\r\n?/g, '\n');
  throw new HoldfastError(
    'BAD_CONFIG',
    `${what} has zero bytes, as UTF-16 without a byte order mark does; save it as UTF-8`,
  );
}
