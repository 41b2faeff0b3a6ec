/** The interface through which a TreeCopier reads. */
import type { TreeEntry } from './entry.ts';
import type { SinkEntry, SinkFile } from './sink.ts';

/** An entry of a source. Each source adds what it needs to find the entry again. */
export interface CopiedEntry extends TreeEntry {
  /** With `deviceId` the identity of a file: names that share it are hard links. 0: unknown. */
  readonly inode: bigint;
  readonly deviceId: bigint;
  readonly links: number;
}

/** Told of each part of a file: its bytes, holes included, and how many of them had to be written. */
export type OnFilled = (bytesDone: number, bytesWritten: number) => void;

/** What is copied: a backup, or any TreeSource. Several calls run at a time. */
export interface CopySource<Entry extends CopiedEntry> {
  /** The entries of a directory, in any order. If this rejects, the directory is not made. */
  entriesOf(directory: Entry): Promise<Iterable<Entry> | AsyncIterable<Entry>>;
  /** The entry with its extended attributes. */
  attributesOf(entry: Entry): Promise<SinkEntry>;
  /** Gives `file` the first `entry.size` bytes of the entry. Unless it is new, only what differs is written, and holes are punched. */
  fill(file: SinkFile, entry: Entry, onFilled: OnFilled): Promise<void>;
  /** Told of an entry that is complete in the sink; of a directory, when all below it was tried. */
  copied?(entry: Entry): void;
  /** Whether to copy all of an entry, only something inside this directory, or nothing. Default: all. `path` counts from the sink's root. */
  choose?(entry: Entry, path: readonly string[]): Promise<'whole' | 'inside' | 'none'>;
}
