/** JSON files with a checksum, because a flipped bit often leaves valid JSON. */
import { crc32 } from 'node:zlib';
import { HoldfastError } from '@holdfast/protocol';

/** Characters up to which a text is indented. Nobody reads longer ones, and indenting the cluster map makes it three times as long. */
const INDENTED_MAX = 65_536;

/** `value` as JSON for a file, with the CRC-32 of its shortest text as one member more, `checksum`. */
export function sealedJson(value: object): string {
  const text = JSON.stringify(value);
  const checksum = crc32(text);
  if (text.length > INDENTED_MAX) return `${text.slice(0, -1)},"checksum":${checksum}}\n`;
  return `${JSON.stringify({ ...value, checksum }, null, 2)}\n`;
}

/** What was given to {@link sealedJson}. Throws CORRUPT for any other text. */
export function parseSealedJson(text: string): unknown {
  const { checksum, ...value } = parse(text);
  if (checksum === crc32(JSON.stringify(value))) return value;
  throw new HoldfastError('CORRUPT', 'the text does not match its checksum');
}

function parse(text: string): Record<string, unknown> {
  try {
    return Object(JSON.parse(text)) as Record<string, unknown>;
  } catch (cause) {
    throw new HoldfastError('CORRUPT', 'the text is not JSON', { cause });
  }
}
