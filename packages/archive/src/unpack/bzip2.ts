/** Unpacks bzip2 block by block, so that memory does not grow with the archive. */
// @ts-expect-error -- it has no types
import seekBzip from 'seek-bzip';
import { ByteReader } from '../byte-reader.ts';

/** Bytes of a packed block at most: 900,000 symbols of 20 bits, and its tables. */
const BLOCK_BYTES_MAX = 2_400_000;
const PIECE_BYTES = 65_536;

/** The decoder of seek-bzip. Its own `decode` cannot pause between blocks. */
interface Decoder {
  readonly reader: { read(bits: number): number };
  readonly streamCRC: number;
  /** False at the end mark, which the checksum of the stream follows. */
  _init_block(): boolean;
  _read_bunzip(): void;
}

const Bunzip = seekBzip as new (input: Input, output: Output) => Decoder;

/** What the decoder reads, without waiting: {@link Input.fill} must come before each block. */
class Input {
  readonly #bytes: ByteReader;
  #window: Buffer = Buffer.alloc(0);
  #at = 0;

  constructor(bytes: ByteReader) {
    this.#bytes = bytes;
  }

  async fill(): Promise<void> {
    if (this.#window.length - this.#at >= BLOCK_BYTES_MAX) return;
    const more = await this.#bytes.upTo(2 * BLOCK_BYTES_MAX);
    if (more.length === 0) return;
    this.#window = Buffer.concat([this.#window.subarray(this.#at), more]);
    this.#at = 0;
  }

  /** Passes over the zeros with which tar fills its last record. Resolves to whether anything follows. */
  async hasMore(): Promise<boolean> {
    for (;;) {
      await this.fill();
      if (this.#window[this.#at] !== 0) return this.#at < this.#window.length;
      while (this.#window[this.#at] === 0) this.#at += 1;
    }
  }

  readByte(): number {
    const byte = this.#window[this.#at++];
    if (byte === undefined) throw new RangeError('it was cut off');
    return byte;
  }

  read(into: Uint8Array, offset: number, length: number): number {
    for (let at = 0; at < length; at++) into[offset + at] = this.readByte();
    return length;
  }
}

/** What the decoder has written of one block: 46 MB at most. */
class Output {
  #full: Buffer[] = [];
  #piece = Buffer.allocUnsafe(PIECE_BYTES);
  #length = 0;

  writeByte(byte: number): void {
    this.#piece[this.#length++] = byte;
    if (this.#length === PIECE_BYTES) this.#endPiece();
  }

  take(): Buffer[] {
    this.#endPiece();
    return this.#full.splice(0);
  }

  #endPiece(): void {
    this.#full.push(this.#piece.subarray(0, this.#length));
    this.#piece = Buffer.allocUnsafe(PIECE_BYTES);
    this.#length = 0;
  }
}

/** The bytes of all streams, of which pbzip2 and lbzip2 write many. */
export async function* unpackBzip2(bytes: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  await using reader = new ByteReader(bytes);
  const [input, output] = [new Input(reader), new Output()];
  while (await input.hasMore()) {
    const decoder = new Bunzip(input, output);
    while (decoder._init_block()) {
      decoder._read_bunzip();
      yield* output.take();
      await input.fill();
    }
    if (decoder.reader.read(32) >>> 0 !== decoder.streamCRC)
      throw new RangeError('the checksum of a stream is wrong');
  }
}
