/** Unpacks Deflate64, which the Explorer of Windows chooses for large files and zlib does not know. */
import { configure, Reader, ZipReader } from '@zip.js/zip.js';
import { centralHeader, endRecords, localHeader, type ZipSizes } from './records.ts';

// The decoder unpacks a whole chunk before it waits, and that may be 29,000 times as long.
configure({ chunkSize: 4_096, useWebWorkers: false });

/** Reads packed bytes of an entry; the offset counts from its first one. */
type ReadPacked = (offset: number, length: number) => Uint8Array;

/** An archive of just one entry: zip.js offers its decoder only for archives, and would keep all entries of ours in memory. */
class LoneEntry extends Reader<undefined> {
  readonly #head: Buffer;
  readonly #tail: Buffer;
  readonly #read: ReadPacked;

  constructor(sizes: ZipSizes, read: ReadPacked) {
    super(undefined);
    const entry = {
      name: Buffer.from('entry'),
      flags: 0,
      method: 9,
      mode: 0o100600,
      isDirectory: false,
      uid: 0,
      gid: 0,
      mtimeNs: 0n,
      atimeNs: 0n,
      offset: 0,
      isWide: true,
    };
    this.#read = read;
    this.#head = localHeader(entry, sizes);
    const central = centralHeader(entry, sizes);
    const offset = this.#head.length + sizes.packed;
    this.#tail = Buffer.concat([central, endRecords({ count: 1, offset, length: central.length })]);
    this.size = offset + this.#tail.length;
  }

  override async readUint8Array(offset: number, length: number): Promise<Uint8Array<ArrayBuffer>> {
    const [start, stop] = [this.#head.length, this.size - this.#tail.length];
    const end = offset + length;
    const [from, to] = [Math.max(offset, start), Math.min(end, stop)];
    return new Uint8Array(
      Buffer.concat([
        this.#head.subarray(offset, end),
        this.#read(from - start, Math.max(0, to - from)),
        this.#tail.subarray(Math.max(0, offset - stop), Math.max(0, end - stop)),
      ]),
    );
  }
}

/** The content of an entry. Throws the library's errors when it is damaged. */
export async function* unpackDeflate64(
  sizes: ZipSizes,
  read: ReadPacked,
): AsyncGenerator<Uint8Array> {
  const [entry] = await new ZipReader(new LoneEntry(sizes, read)).getEntries();
  if (entry === undefined || entry.directory) throw new RangeError('the entry is no file');
  let fail: (error: unknown) => void = () => {};
  const { readable, writable } = new TransformStream<Uint8Array, Uint8Array>({
    start: (controller) => {
      fail = (error) => controller.error(error);
    },
  });
  const written = entry.getData(writable).catch(fail);
  try {
    yield* readable;
  } finally {
    await written;
  }
}
