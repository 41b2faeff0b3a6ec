import type { ByteRange } from '@holdfast/file-tree';
import type { Store, StoredObject } from '@holdfast/object-store';
import { HoldfastError } from '@holdfast/protocol';

/** A copy with one wrong bit; `at` wraps around. */
export function flipped(bytes: Uint8Array, at: number): Uint8Array {
  return Uint8Array.from(bytes, (byte, i) => (i === at % bytes.length ? byte ^ 1 : byte));
}

/** A store whose objects a test can change, and whose answers it can spoil. Lists the oldest first. */
export class MemoryStore implements Store {
  readonly objects = new Map<string, Uint8Array>();
  /** One wrong answer about an object, after so many right ones. */
  lapse: { how: 'misread' | 'omitted'; key: string; after: number; at: number } | undefined;

  async put(key: string, bytes: Uint8Array): Promise<'created' | 'exists'> {
    if (this.objects.has(key)) return 'exists';
    this.objects.set(key, bytes);
    return 'created';
  }

  async get(key: string, range?: ByteRange): Promise<Uint8Array> {
    const stored = this.objects.get(key);
    if (stored === undefined) throw new HoldfastError('NOT_FOUND', `no ${key}`);
    const bytes = this.#lapses('misread', key) ? flipped(stored, this.lapse?.at ?? 0) : stored;
    const { offset = 0, length = bytes.length } = range ?? {};
    if (offset + length > bytes.length) throw new HoldfastError('CORRUPT', `${key} is short`);
    return bytes.subarray(offset, offset + length);
  }

  async size(key: string): Promise<number | undefined> {
    return this.objects.get(key)?.length;
  }

  async *list(folder: string): AsyncIterable<StoredObject> {
    for (const [key, { length }] of this.objects)
      if (key.startsWith(folder) && !this.#lapses('omitted', key)) yield { key, bytes: length };
  }

  async delete(key: string): Promise<void> {
    this.objects.delete(key);
  }

  #lapses(how: string, key: string): boolean {
    return this.lapse?.how === how && this.lapse.key === key && this.lapse.after-- === 0;
  }
}
