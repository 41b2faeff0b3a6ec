/** The name of a zip entry as UTF-8, whichever way its writer has recorded it (APPNOTE 6.3.10, 4.6.9 and appendix D). */
import { isAscii, isUtf8 } from 'node:buffer';
import { crc32 } from 'node:zlib';
import { HoldfastError } from '@holdfast/protocol';
import iconv from 'iconv-lite';
import type { Entry } from 'yauzl';
import { ZIP_FLAG } from './records.ts';

const UNICODE_PATH = 0x7075;
/** FAT, HPFS, NTFS as PKWARE and as Info-ZIP number it, and VFAT. */
const DOS_HOSTS: ReadonlySet<number> = new Set([0, 6, 10, 11, 14]);
/** The code page that the format prescribes. Windows writes that of its language instead, and does not say which. */
const PRESCRIBED = 'cp437';

/** The name of an entry. */
export interface ZipName {
  /** Latin1 text, one character a byte. */
  readonly path: string;
  /** Nothing says that its letters are the right ones. */
  readonly isAssumed: boolean;
}

/** BAD_REQUEST unless names can be read in this code page. */
export function checkCodePage(codePage: string): void {
  if (iconv.encodingExists(codePage)) return;
  throw new HoldfastError(
    'BAD_REQUEST',
    `there is no code page '${String(codePage)}'; give one such as 850, 866, 932, 936 or latin1`,
  );
}

/** The name in UTF-8, unless a program that does not know this field has renamed the entry since. */
function unicodePath({ extraFields, fileNameRaw }: Entry): Buffer | undefined {
  const data = extraFields.find(({ id }) => id === UNICODE_PATH)?.data;
  if (data === undefined || data.length < 5 || data[0] !== 1) return undefined;
  if (data.readUInt32LE(1) !== crc32(fileNameRaw)) return undefined;
  // An empty one says that the name itself is UTF-8.
  return data.length === 5 ? fileNameRaw : data.subarray(5);
}

/** The name of an entry. `codePage` is that of names which the archive does not have in UTF-8. */
export function nameOf(entry: Entry, codePage: string | undefined): ZipName {
  const raw = entry.fileNameRaw;
  const isDos = DOS_HOSTS.has(entry.versionMadeBy >> 8);
  const isFlagged = (entry.generalPurposeBitFlag & ZIP_FLAG.utf8) !== 0;
  const stated = isFlagged ? raw : unicodePath(entry);
  // Many writers use UTF-8 without saying so, and on Unix a name is any bytes.
  const page = codePage ?? (isDos && !isUtf8(raw) ? PRESCRIBED : undefined);
  const bytes = stated ?? (page === undefined || isAscii(raw) ? raw : decoded(raw, page));
  const path = bytes.toString('latin1');
  return {
    // Not sooner: in Japanese and Chinese code pages a backslash can be half of a letter.
    path: isDos ? path.replaceAll('\\', '/') : path,
    isAssumed: stated === undefined && codePage === undefined && page !== undefined,
  };
}

function decoded(raw: Buffer, codePage: string): Buffer {
  const text = iconv.decode(raw, codePage);
  if (!text.includes('\ufffd')) return Buffer.from(text);
  throw new HoldfastError(
    'BAD_REQUEST',
    `the name ${JSON.stringify(text)} is not in code page ${codePage}; give another --code-page`,
  );
}
