/** A small JSON file that survives crashes. */
import {
  closeSync,
  existsSync,
  fsyncSync,
  openSync,
  readFileSync,
  renameSync,
  writeFileSync,
} from 'node:fs';
import { dirname } from 'node:path';
import { HoldfastError } from '@holdfast/protocol';
import { parseSealedJson, sealedJson } from './sealed-json.ts';

/** Where a file that cannot be used is reported. */
interface ErrorLog {
  error(fields: { readonly event: string; readonly path: string; readonly reason?: string }): void;
}

/**
 * A small JSON document that survives crashes: after {@link StateFile.write} returns, either the new
 * or (never after a power cut) the old content is there, whole. Synchronous on purpose: the threads
 * of asynchronous file calls may all be stuck in a mount that does not answer.
 */
export class StateFile {
  readonly #path: string;
  readonly #version: number;

  /** `version` is that of the format; a file with a higher one is refused. The directory is not made. */
  constructor(path: string, version: number) {
    this.#path = path;
    this.#version = version;
  }

  /**
   * The content; undefined when there is none yet. NEWER_FORMAT when a newer version wrote it; a
   * damaged file is set aside. That and a file that cannot be read are logged, and count as none.
   */
  read(log: ErrorLog): unknown {
    const document = this.#document(log);
    if (document === undefined) return undefined;
    if (document.version > this.#version) {
      const found = `${this.#path} has format ${document.version}, this program knows ${this.#version}`;
      throw new HoldfastError('NEWER_FORMAT', `${found}: upgrade this host`);
    }
    return document.content;
  }

  #document(log: ErrorLog): ReturnType<typeof parse> {
    if (!existsSync(this.#path)) return undefined;
    try {
      const document = parse(readFileSync(this.#path, 'utf8'));
      if (document !== undefined) return document;
      const aside = `${this.#path}.damaged`;
      renameSync(this.#path, aside);
      log.error({ event: 'state.damaged', path: aside });
    } catch (error) {
      log.error({ event: 'state.unreadable', path: this.#path, reason: String(error) });
    }
    return undefined;
  }

  /** Replaces the content; durable when it returns. DISK_FAILED when it cannot be written. */
  write(content: unknown): void {
    try {
      replaceFile(this.#path, sealedJson({ version: this.#version, content }));
    } catch (cause) {
      const code = (cause as NodeJS.ErrnoException).code ?? String(cause);
      throw new HoldfastError('DISK_FAILED', `cannot write ${this.#path}: ${code}`, { cause });
    }
  }
}

/** Replaces a text file; durable when it returns. Throws the file system's errors. */
export function replaceFile(path: string, text: string): void {
  const next = `${path}.new`;
  const file = openSync(next, 'w', 0o600);
  try {
    writeFileSync(file, text);
    fsyncSync(file);
  } finally {
    closeSync(file);
  }
  renameSync(next, path);
  const directory = openSync(dirname(path), 'r');
  try {
    fsyncSync(directory);
  } finally {
    closeSync(directory);
  }
}

/** Undefined for a damaged text. */
function parse(text: string): { version: number; content: unknown } | undefined {
  try {
    const { version, content } = parseSealedJson(text) as Record<string, unknown>;
    return typeof version === 'number' ? { version, content } : undefined;
  } catch {
    return undefined;
  }
}
