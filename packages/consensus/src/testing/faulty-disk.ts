/** A disk in memory for tests: it forgets what was not synced, fills up, and fails on demand. */
import type { LogDisk, LogFile } from '../log-disk.ts';

interface Content {
  /** As programs see it. */
  bytes: Buffer;
  durable: Buffer;
  /** Sectors that the next flush writes. After a failed one there are none, as on Linux. */
  readonly dirty: Set<number>;
}

const SECTOR_BYTES = 512;
let disks = 0;

/** Errors by name: a full disk is ENOSPC, a broken one EIO. */
export type DiskFault = 'none' | 'full' | 'sync-fails' | 'write-fails';

/** Files in memory; `fault` decides what goes wrong from now on. */
export class FaultyDisk implements LogDisk {
  readonly place: string;
  readonly files = new Map<string, Content>();
  fault: DiskFault = 'none';
  syncs = 0;
  /** Called after each write, also one that failed. */
  afterWrite: () => void = () => {};
  /** Awaited within each sync, so that a test can hold one. */
  beforeSync: () => Promise<void> = async () => {};

  constructor() {
    disks += 1;
    this.place = `faulty-disk-${disks}`;
  }

  /** What a power cut leaves: all that was synced, and of the rest the sectors that `keep` chooses. */
  afterCrash(keep: (sector: number) => boolean = () => false): FaultyDisk {
    const next = new FaultyDisk();
    for (const [name, { bytes, durable }] of this.files) {
      const left = Buffer.from(durable);
      for (let at = 0; at < bytes.length; at += SECTOR_BYTES) {
        const end = Math.min(bytes.length, at + SECTOR_BYTES);
        const isChanged = bytes.compare(left, at, end, at, end) !== 0;
        if (isChanged && keep(at / SECTOR_BYTES)) bytes.copy(left, at, at, end);
      }
      next.files.set(name, { bytes: left, durable: Buffer.from(left), dirty: new Set() });
    }
    return next;
  }

  /** A copy with everything written made durable, to be damaged by a test. */
  copy(): FaultyDisk {
    return this.afterCrash(() => true);
  }

  async list(): Promise<string[]> {
    return [...this.files.keys()];
  }

  async freeBytes(): Promise<number> {
    return this.fault === 'full' ? 0 : Number.MAX_SAFE_INTEGER;
  }

  async create(name: string, length: number): Promise<LogFile> {
    await Promise.resolve();
    if (this.fault === 'full') throw Object.assign(new Error('disk full'), { code: 'ENOSPC' });
    if (this.files.has(name)) throw Object.assign(new Error('exists'), { code: 'EEXIST' });
    const durable = Buffer.alloc(length);
    const content = { bytes: Buffer.alloc(length), durable, dirty: new Set<number>() };
    this.files.set(name, content);
    return this.#file(content);
  }

  async open(name: string): Promise<LogFile> {
    return this.#file(this.files.get(name)!);
  }

  async remove(name: string): Promise<void> {
    this.files.delete(name);
  }

  #file(content: Content): LogFile {
    const readSync = (position: number, length: number) => {
      return new Uint8Array(content.bytes.subarray(position, position + length));
    };
    const file: LogFile = {
      readSync,
      read: async (position, length) => readSync(position, length),
      size: async () => content.bytes.length,
      close: async () => {},
      write: async (parts, position) => {
        await Promise.resolve();
        const { fault } = this;
        this.afterWrite();
        if (fault === 'write-fails') throw Object.assign(new Error('io'), { code: 'EIO' });
        const written = Buffer.concat(parts);
        written.copy(content.bytes, position);
        const end = position + written.length;
        for (let at = Math.floor(position / SECTOR_BYTES); at * SECTOR_BYTES < end; at += 1)
          content.dirty.add(at);
      },
      sync: async () => {
        await this.beforeSync();
        const dirty = [...content.dirty];
        content.dirty.clear();
        if (this.fault === 'sync-fails') throw Object.assign(new Error('io'), { code: 'EIO' });
        this.syncs += 1;
        for (const sector of dirty) {
          const at = sector * SECTOR_BYTES;
          content.bytes.copy(content.durable, at, at, at + SECTOR_BYTES);
        }
      },
      writeThrough: async (parts, position) => {
        await file.write(parts, position);
        await file.sync();
      },
    };
    return file;
  }
}
