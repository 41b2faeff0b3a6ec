/** Text as editors save it. */
import { HoldfastError } from '../errors/errors.ts';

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
