/** Writes past the kernel's page cache (O_DIRECT of open(2)), where the file system and the disk allow it. */
import { constants } from 'node:fs';
import { type FileHandle, open } from 'node:fs/promises';
import { DirectMemory } from './direct-memory.ts';

/**
 * Writes to one file after the other. Filling the page cache and writing it back costs the kernel up to ten times the
 * processor time, and pushes out the pages of other programs. One write at a time.
 */
export class DirectWriter {
  #file: { readonly path: string; readonly handle: FileHandle } | undefined;
  readonly #memory = new DirectMemory();
  #isRefused = false;

  /**
   * Writes `parts` one behind the other; not durable before fdatasync. Position and length are multiples of 512 bytes.
   * Resolves with the number of bytes written. Undefined, from then on: the file system has no direct I/O, or the disk has
   * larger sectors, and nothing was written. Throws what node:fs does.
   */
  async write(
    path: string,
    parts: readonly Uint8Array[],
    position: number,
  ): Promise<number | undefined> {
    if (this.#isRefused) return undefined;
    try {
      const file = await this.#opened(path);
      const bytes = this.#memory.joined(parts, position);
      return (await file.write(bytes, 0, bytes.length, position)).bytesWritten;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EINVAL') throw error;
      this.#isRefused = true;
      await this.close();
      return undefined;
    }
  }

  async #opened(path: string): Promise<FileHandle> {
    if (this.#file?.path === path) return this.#file.handle;
    await this.close();
    const handle = await open(path, constants.O_WRONLY | constants.O_DIRECT);
    this.#file = { path, handle };
    return handle;
  }

  /** Closes the file that was written last. */
  async close(): Promise<void> {
    const file = this.#file;
    this.#file = undefined;
    await file?.handle.close();
  }
}
