/** Reads zip archives from a file, by their central directory; yauzl knows the records. */
import { constants } from 'node:fs';
import { crc32 } from 'node:zlib';
import { type FileKind, HoldfastError } from '@holdfast/protocol';
import {
  type Entry,
  type ExtraField,
  fromRandomAccessReaderPromise,
  parseExtraFields,
  type ZipFile,
} from 'yauzl';
import type { ArchivedEntry, ArchivedPiece, ArchiveWarning } from '../entry.ts';
import { ARCHIVE_LIMITS } from '../limits.ts';
import { shown } from '../safe-path.ts';
import { contentOf, isKnownMethod, KNOWN_METHODS } from './methods.ts';
import { checkCodePage, nameOf } from './names.ts';
import { ZipBytes } from './zip-bytes.ts';

const NS_PER_S = 1_000_000_000n;
/** 100 ns between 1601 and 1970. */
const NTFS_EPOCH = 116_444_736_000_000_000n;
const CENTRAL_SIGNATURE = Buffer.from('PK\x01\x02', 'latin1');
const HOST = { unix: 3, darwin: 19 } as const;

const KIND_OF_BITS: Readonly<Record<number, FileKind>> = {
  [constants.S_IFREG]: 'file',
  // Info-ZIP records what it has read from a pipe as one.
  [constants.S_IFIFO]: 'file',
  [constants.S_IFDIR]: 'directory',
  [constants.S_IFLNK]: 'symlink',
};

function corrupt(why: string, cause?: unknown): HoldfastError {
  return new HoldfastError('CORRUPT', `the archive is damaged: ${why}`, { cause });
}

/** What a refusal of yauzl is in our words: its messages name what is wrong. */
function failed(error: unknown): unknown {
  if (error instanceof HoldfastError) return error;
  return corrupt(error instanceof Error ? error.message : String(error), error);
}

function kindOf(entry: Entry, path: string): { kind: FileKind; mode: number } {
  const host = entry.versionMadeBy >> 8;
  const bits = entry.externalFileAttributes >>> 16;
  const isUnix = (host === HOST.unix || host === HOST.darwin) && bits !== 0;
  const isDirectory = path.endsWith('/') || (!isUnix && (entry.externalFileAttributes & 16) !== 0);
  if (!isUnix)
    return isDirectory ? { kind: 'directory', mode: 0o755 } : { kind: 'file', mode: 0o644 };
  const type = bits & constants.S_IFMT;
  const kind = type === 0 ? 'file' : KIND_OF_BITS[type];
  if (kind === undefined)
    throw corrupt(`the entry ${shown(path)} is a device or socket, which zip does not hold`);
  if (isDirectory !== (kind === 'directory') && isDirectory)
    return { kind: 'directory', mode: bits & 0o7777 };
  return { kind, mode: bits & 0o7777 };
}

function fieldOf(fields: readonly ExtraField[], id: number): Buffer | undefined {
  return fields.find((field) => field.id === id)?.data;
}

/** Nanoseconds since the epoch; `undefined` for 0, which 7-Zip writes for what it does not know. */
function ntfsTime(field: Buffer, offset: number): bigint | undefined {
  const ticks = field.readBigUInt64LE(offset);
  return ticks === 0n ? undefined : (ticks - NTFS_EPOCH) * 100n;
}

/** Times of "UT" or of NTFS, else those of MS-DOS, which name no zone: this host's. */
function timesOf(
  entry: Entry,
  fields: readonly ExtraField[],
): { mtimeNs: bigint; atimeNs: bigint } {
  const unix = fieldOf(fields, 0x5455);
  if (unix !== undefined && unix.length >= 5 && (unix[0]! & 1) !== 0) {
    const mtimeNs = BigInt(unix.readInt32LE(1)) * NS_PER_S;
    const hasAtime = (unix[0]! & 2) !== 0 && unix.length >= 9;
    return { mtimeNs, atimeNs: hasAtime ? BigInt(unix.readInt32LE(5)) * NS_PER_S : mtimeNs };
  }
  const ntfs = fieldOf(fields, 0x000a);
  if (ntfs !== undefined && ntfs.length >= 32 && ntfs.readUInt16LE(4) === 1) {
    const [mtimeNs, atimeNs] = [ntfsTime(ntfs, 8), ntfsTime(ntfs, 16)];
    if (mtimeNs !== undefined) return { mtimeNs, atimeNs: atimeNs ?? mtimeNs };
  }
  const dos = entry.getLastModDate({ forceDosFormat: true }).getTime();
  const mtimeNs = BigInt(Number.isFinite(dos) ? dos : 0) * 1_000_000n;
  return { mtimeNs, atimeNs: mtimeNs };
}

/** Owner and group of "ux", or of the older "Ux"; root without them. */
function ownerOf(fields: readonly ExtraField[]): { uid: number; gid: number } {
  const data = fieldOf(fields, 0x7875);
  const uidLength = data?.[1] ?? 0;
  const gidLength = data?.[2 + uidLength] ?? 0;
  const isKnown =
    data !== undefined && uidLength > 0 && uidLength <= 6 && gidLength > 0 && gidLength <= 6;
  if (isKnown && data.length >= 3 + uidLength + gidLength) {
    const uid = data.readUIntLE(2, uidLength);
    const gid = data.readUIntLE(3 + uidLength, gidLength);
    if (uid < 0xffff_ffff && gid < 0xffff_ffff) return { uid, gid };
  }
  const old = fieldOf(fields, 0x7855);
  if (old !== undefined && old.length >= 4)
    return { uid: old.readUInt16LE(0), gid: old.readUInt16LE(2) };
  return { uid: 0, gid: 0 };
}

/** How a zip archive is read. */
export interface ZipReaderOptions {
  /** Of names that are not recorded in UTF-8. */
  readonly codePage: string | undefined;
  readonly warn: ArchiveWarning;
}

/** Entries of one archive, in the order of its central directory. */
export class ZipReader {
  readonly #zip: ZipFile;
  readonly #bytes: ZipBytes;
  readonly #options: ZipReaderOptions;
  /** Bytes of the archive that entries have claimed: of an honest one no more than there are. */
  #claimed = 0;
  #hasAssumed = false;

  private constructor(zip: ZipFile, bytes: ZipBytes, options: ZipReaderOptions) {
    this.#zip = zip;
    this.#bytes = bytes;
    this.#options = options;
  }

  /** Over an open file, which stays the caller's to close. CORRUPT when it is no zip archive; BAD_REQUEST for the code page. */
  static async open(descriptor: number, options: ZipReaderOptions): Promise<ZipReader> {
    if (options.codePage !== undefined) checkCodePage(options.codePage);
    const bytes = ZipBytes.find(descriptor);
    if (bytes === undefined)
      throw new HoldfastError(
        'CORRUPT',
        'this is not an archive, or a zip archive that was cut off',
      );
    try {
      const how = { autoClose: false, lazyEntries: true, decodeStrings: false };
      const zip = await fromRandomAccessReaderPromise(bytes, bytes.size, how);
      return new ZipReader(zip, bytes, options);
    } catch (error) {
      throw failed(error);
    }
  }

  /** Bytes of the whole archive. */
  get size(): number {
    return this.#zip.fileSize;
  }

  /** Every entry. CORRUPT when the archive is damaged. */
  async *entries(): AsyncGenerator<ArchivedEntry> {
    try {
      this.#countOn();
      for await (const entry of this.#zip.eachEntry()) {
        yield await this.#entry(entry);
        this.#countOn();
      }
    } catch (error) {
      throw failed(error);
    }
  }

  /** yauzl stops at the count, which has no checksum. Writers without zip64, such as that of macOS, let it overflow at 65,536. */
  #countOn(): void {
    if (this.#zip.entriesRead < this.#zip.entryCount) return;
    // The types of yauzl call this offset a boolean.
    const next = this.#bytes.at(Number(this.#zip.readEntryCursor), CENTRAL_SIGNATURE.length);
    if (next.equals(CENTRAL_SIGNATURE)) this.#zip.entryCount += 1;
  }

  #path(entry: Entry): string {
    const { path, isAssumed } = nameOf(entry, this.#options.codePage);
    if (path === '') throw corrupt('an entry has no name');
    if (isAssumed && !this.#hasAssumed)
      this.#options.warn(
        path,
        "and other names are read in code page 437; if they look wrong, import again with the writer's --code-page, such as 850, 866, 932 or 936",
      );
    this.#hasAssumed ||= isAssumed;
    return path;
  }

  async #entry(entry: Entry): Promise<ArchivedEntry> {
    const path = this.#path(entry);
    if (entry.isEncrypted())
      throw new HoldfastError(
        'ENOTSUP',
        `the entry ${shown(path)} is encrypted; unpack the archive with its password, and import a tar archive of that`,
      );
    if (!isKnownMethod(entry.compressionMethod))
      throw new HoldfastError(
        'ENOTSUP',
        `the entry ${shown(path)} is packed by method ${entry.compressionMethod}; only ${KNOWN_METHODS} are read`,
      );
    const { fields, start } = await this.#localHeader(entry, path);
    const pieces = (): AsyncIterable<ArchivedPiece> => this.#pieces(entry, path, start);
    const { kind, mode } = kindOf(entry, path);
    const common = { path, name: '', kind, mode, rdev: 0n, target: '', size: 0, xattrs: [] };
    const known = { ...common, ...ownerOf(fields), ...timesOf(entry, fields) };
    if (kind === 'directory') return known;
    if (kind === 'symlink') return { ...known, target: await targetOf(entry, path, pieces()) };
    return { ...known, size: entry.uncompressedSize, pieces };
  }

  /** Where the content starts, and the extra fields, the local ones first. The header is compared with the central one. */
  async #localHeader(
    entry: Entry,
    path: string,
  ): Promise<{ fields: readonly ExtraField[]; start: number }> {
    const local = await this.#zip.readLocalFileHeaderPromise(entry);
    if (!local.fileName.equals(entry.fileNameRaw))
      throw corrupt(`its two headers of ${shown(path)} name different files`);
    this.#claimed += local.fileDataStart - entry.relativeOffsetOfLocalHeader + entry.compressedSize;
    if (this.#claimed > this.#zip.fileSize)
      throw corrupt(`the entry ${shown(path)} lies over others`);
    const start = local.fileDataStart;
    try {
      return { start, fields: [...parseExtraFields(local.extraField), ...entry.extraFields] };
    } catch {
      return { start, fields: entry.extraFields }; // what the local header says besides is not needed
    }
  }

  async *#pieces(entry: Entry, path: string, start: number): AsyncGenerator<ArchivedPiece> {
    let offset = 0;
    let crc = 0;
    try {
      for await (const bytes of contentOf(entry, this.#bytes, start)) {
        if (offset + bytes.length > entry.uncompressedSize)
          throw corrupt(`the content of ${shown(path)} is longer than it says`);
        if (bytes.length === 0) continue;
        yield { offset, bytes };
        crc = crc32(bytes, crc);
        offset += bytes.length;
      }
    } catch (error) {
      throw failed(error);
    }
    if (offset !== entry.uncompressedSize || crc !== entry.crc32)
      throw corrupt(`the content of ${shown(path)} does not match its checksum`);
  }
}

async function targetOf(
  { uncompressedSize }: Entry,
  path: string,
  pieces: AsyncIterable<ArchivedPiece>,
): Promise<string> {
  if (uncompressedSize > ARCHIVE_LIMITS.targetBytesMax)
    throw corrupt(`the symbolic link ${shown(path)} has ${uncompressedSize} bytes`);
  const parts: Uint8Array[] = [];
  for await (const { bytes } of pieces) parts.push(bytes);
  return Buffer.concat(parts).toString('latin1');
}
