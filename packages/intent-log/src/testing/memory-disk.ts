/** A disk in memory, whose power can be cut in the middle of a write. */
import type { IntentDisk } from '../disk.ts';

const SECTOR_BYTES = 512;

/** For tests and the model of hosts. */
export class MemoryDisk implements IntentDisk {
  readonly segments = new Map<string, Buffer>();
  ends: Buffer = Buffer.alloc(0);
  free = Number.POSITIVE_INFINITY;
  /** If set, the next write fails, and leaves only the sectors for which this returns true. */
  tear: (() => boolean) | undefined;

  list(): readonly string[] {
    return [...this.segments.keys()];
  }

  freeBytes(): number {
    return this.free;
  }

  create(name: string, bytes: number): void {
    this.segments.set(name, Buffer.alloc(bytes));
  }

  read(name: string, at: number, bytes: number): Buffer {
    return Buffer.from(this.#segment(name).subarray(at, at + bytes));
  }

  write(name: string, at: number, bytes: Uint8Array): void {
    const { tear } = this;
    this.tear = undefined;
    for (let done = 0; done < bytes.length; done += SECTOR_BYTES)
      if (tear?.() !== false)
        this.#segment(name).set(bytes.subarray(done, done + SECTOR_BYTES), at + done);
    if (tear !== undefined) throw Object.assign(new RangeError('torn'), { code: 'EIO' });
  }

  remove(name: string): void {
    this.segments.delete(name);
  }

  readEnds(): Buffer {
    return Buffer.from(this.ends);
  }

  writeEnd(at: number, bytes: Uint8Array): void {
    if (at + bytes.length > this.ends.length)
      this.ends = Buffer.concat([this.ends], at + bytes.length);
    this.ends.set(bytes, at);
  }

  #segment(name: string): Buffer {
    const segment = this.segments.get(name);
    if (segment === undefined) throw new RangeError(`there is no segment ${name}`);
    return segment;
  }
}
