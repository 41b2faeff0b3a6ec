/** Keeps room on the disk for compaction, which has to write before it can delete. */
import { constants } from 'node:fs';
import { type FileHandle, open } from 'node:fs/promises';
import { join } from 'node:path';
import { setRoomAside } from '@holdfast/durable/set-room-aside';
import { isNoRoom } from './segment-writer.ts';

/** A file without content. Merely counting the room would not keep the metadata, or other programs, from taking it. */
export class SpareFile {
  readonly #path: string;
  readonly #wantedBytes: number;
  #bytes = 0;

  /** `wantedBytes`: its size when nothing is lent; 0: there is no file. */
  constructor(directory: string, wantedBytes: number) {
    this.#path = join(directory, 'spare');
    this.#wantedBytes = wantedBytes;
  }

  /** Bytes of the disk that it has. Known after the first {@link refill}. */
  get bytes(): number {
    return this.#bytes;
  }

  get isWhole(): boolean {
    return this.#bytes >= this.#wantedBytes;
  }

  /** Grows by at most `freeBytes`, if the file system can set room aside. */
  async refill(freeBytes: number): Promise<void> {
    await this.#change(async (file, had) => {
      const bytes = Math.min(this.#wantedBytes, had + Math.floor(freeBytes));
      if (bytes > had) await setRoomAside(file, bytes);
    });
  }

  /** Gives so many bytes back to the disk, or all that it has. */
  async lend(bytes: number): Promise<void> {
    await this.#change(async (file, had) => {
      await file.truncate(Math.max(0, had - bytes));
      await file.sync(); // some file systems free the blocks only then
    });
  }

  async #change(act: (file: FileHandle, had: number) => Promise<void>): Promise<void> {
    try {
      await using file = await open(this.#path, constants.O_RDWR | constants.O_CREAT, 0o600);
      await act(file, await roomOf(file));
      this.#bytes = await roomOf(file);
    } catch (error) {
      if (!isNoRoom(error)) throw error;
    }
  }
}

/** A copy of the file may be one hole. */
async function roomOf(file: FileHandle): Promise<number> {
  const { size, blocks } = await file.stat();
  return Math.min(size, blocks * 512);
}
