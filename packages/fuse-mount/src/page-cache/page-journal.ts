/** Journals the original content of mapped pages for the next daemon: the kernel keeps the pages when this one is killed. */
import * as fs from 'node:fs';
import { join } from 'node:path';
import { deserialize, serialize } from 'node:v8';
import { crc32 } from 'node:zlib';
import {
  type FrozenBytes,
  HoldfastError,
  type NodeReference,
  type PlacedBytes,
} from '@holdfast/protocol';
import type { ChecksumRun } from './page-checksums.ts';

/** One fact about a file's pages. */
export type PageRecord =
  /** The kernel got these bytes, or wrote them back. */
  | ({ readonly what: 'copy' | 'written-back' } & PlacedBytes)
  /** What the pages hold that the kernel has under a delegation. */
  | ({ readonly what: 'checksums' } & ChecksumRun)
  /** The kernel could not write these pages back: see RefusedPages. */
  | ({ readonly what: 'refused' } & PlacedBytes)
  /** The kernel got this range under a delegation. */
  | { readonly what: 'delegated'; readonly offset: number; readonly length: number }
  /** The frozen parts by their numbers: see DelegatedPages. */
  | { readonly what: 'frozen'; readonly parts: ReadonlyMap<number, FrozenBytes> };

/** An empty file beside the journals, whose time tells when a daemon last lived: see LapsedPages. */
export const ALIVE_FILE = 'alive';

/** Before the records of each write: their length, their CRC-32, and the CRC-32 of these two. */
const HEADER_BYTES = 12;
/** Milliseconds after which a journal that could not be written is tried again. */
export const AGAIN_MS = 1_000;
/** Bytes by which a journal may grow before it is rewritten; a larger one may double. */
const GROWTH_BYTES = 4 * 2 ** 20;

/** What {@link PageJournal} works with. */
export interface PageJournalOptions {
  /** Should be on tmpfs. Without a directory nothing is written. */
  readonly directory: string | undefined;
  /** Returns the current records of a file, including the one that is being added. */
  readonly living: (node: NodeReference) => readonly PageRecord[];
  /** Called once when a file's journal falls behind. */
  readonly onFailure: (error: unknown) => void;
}

/**
 * Keeps one journal for each mapped file. Writing never throws: a journal that runs out of space is emptied, which shows the
 * next daemon that records are missing.
 */
export class PageJournal {
  readonly #options: PageJournalOptions;
  readonly #directory: string | undefined;
  #isClosed = false;
  /** Names of the journals that exist. */
  readonly #names = new Set<string>();
  /** Bytes by which each journal may still grow before it is rewritten. */
  readonly #bytesLeft = new Map<string, number>();
  readonly #behind = new Map<string, NodeJS.Timeout>();

  constructor(options: PageJournalOptions) {
    this.#options = options;
    this.#directory = options.directory;
    if (this.#directory === undefined) return;
    fs.mkdirSync(this.#directory, { recursive: true, mode: 0o700 });
    for (const name of fs.readdirSync(this.#directory)) this.#names.add(name);
    this.#names.delete(ALIVE_FILE);
  }

  /** What an earlier daemon knew of a file. Throws CORRUPT when some of that is missing. */
  load(node: NodeReference): PageRecord[] {
    if (this.#directory === undefined || !this.#names.has(nameOf(node))) return [];
    const path = join(this.#directory, nameOf(node));
    const { records, length } = decode(fs.readFileSync(path), path);
    fs.truncateSync(path, length);
    return records;
  }

  /** Removes the journals of all other files. */
  keepOnly(nodes: readonly NodeReference[]): void {
    const kept = new Set(nodes.map(nameOf));
    for (const name of this.#names) if (!kept.has(name)) this.#remove(name);
  }

  append(node: NodeReference, record: PageRecord): void {
    const name = nameOf(node);
    if (this.#isClosed || this.#behind.has(name)) return;
    const bytesLeft = this.#bytesLeft.get(name) ?? GROWTH_BYTES;
    if (!this.#names.has(name) || bytesLeft <= 0) this.rewrite(node);
    else {
      const bytes = encode([record]);
      this.#bytesLeft.set(name, bytesLeft - bytes.length);
      this.#write(node, (path) => fs.appendFileSync(path, bytes));
    }
  }

  /** Compacts a file's journal. It is written to a new file and renamed, so that a kill leaves the old journal or the new one. */
  rewrite(node: NodeReference): void {
    if (!this.#isClosed) this.rewriteEvenIfClosed(node);
  }

  /** Like {@link rewrite}, but works after {@link close} too, for facts that no resent request would bring to the next daemon. */
  rewriteEvenIfClosed(node: NodeReference): void {
    this.#write(node, (path) => {
      const records = this.#options.living(node);
      if (records.length === 0) return this.#remove(nameOf(node));
      this.#names.add(nameOf(node));
      const bytes = encode(records);
      this.#bytesLeft.set(nameOf(node), Math.max(GROWTH_BYTES, bytes.length));
      fs.writeFileSync(`${path}.new`, bytes, { mode: 0o600 });
      fs.renameSync(`${path}.new`, path);
    });
  }

  /** The journals are left to the next daemon. */
  close(): void {
    this.#isClosed = true;
    for (const timer of this.#behind.values()) clearTimeout(timer);
  }

  #write(node: NodeReference, write: (path: string) => void): void {
    if (this.#directory === undefined) return;
    const name = nameOf(node);
    const path = join(this.#directory, name);
    clearTimeout(this.#behind.get(name));
    try {
      write(path);
      this.#behind.delete(name);
    } catch (error) {
      if (!this.#behind.has(name)) this.#options.onFailure(error);
      this.#behind.set(name, setTimeout(() => this.rewrite(node), AGAIN_MS).unref());
      empty(path);
    }
  }

  #remove(name: string): void {
    this.#bytesLeft.delete(name);
    if (this.#directory !== undefined && this.#names.delete(name))
      fs.rmSync(join(this.#directory, name), { force: true });
  }
}

/** A full tmpfs still takes an empty file. */
function empty(path: string): void {
  try {
    fs.rmSync(`${path}.new`, { force: true });
    fs.writeFileSync(path, '', { mode: 0o600 });
  } catch {
    // The failure has been reported, and a retry is scheduled.
  }
}

function nameOf({ volume, ino }: NodeReference): string {
  return `${volume}-${ino}`;
}

function encode(records: readonly PageRecord[]): Buffer {
  const body = serialize(records);
  const header = Buffer.alloc(HEADER_BYTES);
  header.writeUInt32LE(body.length);
  header.writeUInt32LE(crc32(body), 4);
  header.writeUInt32LE(crc32(header.subarray(0, 8)), 8);
  return Buffer.concat([header, body]);
}

/** A last record that a kill has cut off does not count: its request was not answered, and comes again. */
function decode(bytes: Buffer, path: string): { records: PageRecord[]; length: number } {
  const written: PageRecord[][] = [];
  const check = (part: Buffer, at: number): void => {
    if (crc32(part) !== bytes.readUInt32LE(at))
      throw new HoldfastError('CORRUPT', `${path} is damaged`);
  };
  let at = 0;
  while (at + HEADER_BYTES <= bytes.length) {
    check(bytes.subarray(at, at + 8), at + 8);
    const end = at + HEADER_BYTES + bytes.readUInt32LE(at);
    if (end > bytes.length) break;
    const body = bytes.subarray(at + HEADER_BYTES, end);
    check(body, at + 4);
    written.push(deserialize(body) as PageRecord[]);
    at = end;
  }
  if (at === 0) throw new HoldfastError('CORRUPT', `there was no space to write ${path}`);
  return { records: written.flat(), length: at };
}
