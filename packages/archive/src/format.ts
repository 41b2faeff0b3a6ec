/** Finds out the format of an archive: by its name, by an option, or by its first bytes. */
import { HoldfastError, SEND_STREAM_MAGIC } from '@holdfast/protocol';
import type { Compression, Packing } from './compression.ts';
import { BLOCK, isHeader } from './tar/header.ts';

/** Formats that are written, by the names that options take. */
export const ARCHIVE_FORMATS = ['tar', 'tar.gz', 'tar.zst', 'zip'] as const;

/** One of {@link ARCHIVE_FORMATS}. */
export type ArchiveFormat = (typeof ARCHIVE_FORMATS)[number];

/** Formats that are read. */
export const IMPORT_FORMATS = [...ARCHIVE_FORMATS, 'tar.xz', 'tar.bz2', 'tar.lzma'] as const;

/** One of {@link IMPORT_FORMATS}. */
export type ImportFormat = (typeof IMPORT_FORMATS)[number];

const BY_SUFFIX: readonly (readonly [string, ArchiveFormat])[] = [
  ['.tar', 'tar'],
  ['.tar.gz', 'tar.gz'],
  ['.tgz', 'tar.gz'],
  ['.tar.zst', 'tar.zst'],
  ['.tzst', 'tar.zst'],
  ['.zip', 'zip'],
];

/** The format that a file's name tells; `undefined` when it tells none. */
export function formatOfName(name: string): ArchiveFormat | undefined {
  const lower = name.toLowerCase();
  return BY_SUFFIX.find(([suffix]) => lower.endsWith(suffix))?.[1];
}

/** What packs a tar archive of a format. */
export function compressionOf(format: ArchiveFormat): Compression {
  if (format === 'tar.gz') return 'gzip';
  return format === 'tar.zst' ? 'zstd' : 'none';
}

/** What packs a tar archive that is read. */
export function packingOf(format: ImportFormat): Packing {
  if (format === 'tar.bz2') return 'bzip2';
  if (format === 'tar.xz') return 'xz';
  return format === 'tar.lzma' ? 'lzma' : compressionOf(format);
}

/** By the first bytes, in hexadecimal digits. */
const BY_MAGIC: readonly (readonly [RegExp, ImportFormat])[] = [
  [/^1f8b/, 'tar.gz'],
  [/^(28b52ffd|5.2a4d18)/, 'tar.zst'],
  [/^fd377a585a00/, 'tar.xz'],
  [/^425a683[1-9]/, 'tar.bz2'],
  [/^5d0000/, 'tar.lzma'],
  [/^504b(0304|0506|0708|3030)/, 'zip'],
  // A program of Windows or Linux, or a script: those that unpack themselves end with a zip archive.
  [/^(4d5a|7f454c46|2321)/, 'zip'],
];

/** What is not read, with a command that makes plain tar of it. */
const OTHERS: readonly (readonly [RegExp, string, string])[] = [
  [/^0(4224d|2214c)18/, 'lz4', 'lz4 -dc FILE'],
  [/^1f9d/, 'compress', 'zcat FILE'],
  [/^4c5a4950/, 'lzip', 'lzip -dc FILE'],
  [/^894c5a4f/, 'lzop', 'lzop -dc FILE'],
  [/^377abcaf271c/, '7z', 'bsdtar -cf - @FILE'],
  [/^526172211a07/, 'rar', 'bsdtar -cf - @FILE'],
  [/^30373037303[127]/, 'cpio', 'bsdtar -cf - @FILE'],
];

/** Bytes from the start that {@link formatOfBytes} wants. */
export const MAGIC_BYTES = BLOCK;

/** BAD_REQUEST when the first bytes are those of a stream of `holdfast volume send`. */
export function refuseSendStream(first: Buffer): void {
  // A tar archive begins with a name, which may be any.
  if (!first.toString('latin1').startsWith(SEND_STREAM_MAGIC) || isHeader(first)) return;
  throw new HoldfastError(
    'BAD_REQUEST',
    "this is a stream of 'holdfast volume send', not an archive; read it with 'holdfast volume receive'",
  );
}

/** The format that the first bytes tell. CORRUPT or ENOTSUP when they are of no archive that is read; see also {@link refuseSendStream}. */
export function formatOfBytes(first: Buffer): ImportFormat {
  // Before all others: it begins with a name, which may look like any magic number.
  if (isHeader(first)) return 'tar';
  // An empty archive: nothing but its end mark.
  if (first.length === BLOCK && first.every((byte) => byte === 0)) return 'tar';
  const hex = first.toString('hex', 0, 6);
  const known = BY_MAGIC.find(([magic]) => magic.test(hex));
  if (known !== undefined) return known[1];
  refuseSendStream(first);
  const other = OTHERS.find(([magic]) => magic.test(hex));
  if (other !== undefined)
    throw new HoldfastError(
      'ENOTSUP',
      `the archive is packed with ${other[1]}; unpack it on the way: ${other[2]} | holdfast volume import NAME -`,
    );
  throw new HoldfastError(
    'CORRUPT',
    first.length === 0
      ? 'the archive is empty: it has not even an end mark'
      : `this is not an archive that is known (${IMPORT_FORMATS.join(', ')}); for a zip archive with other data before it, add --format zip`,
  );
}
