/** Opens archives: files and the standard streams. */
import { createWriteStream, fstatSync, fsyncSync, writeFileSync } from 'node:fs';
import { lstat, open, rename, rm, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { addAbortSignal } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { syncDirectory } from '@holdfast/durable/files';
import { HoldfastError } from '@holdfast/protocol';
import { refuseContainerPath, unseenNote } from './container-files.ts';

/** The standard stream in place of a file. */
export const STANDARD_STREAM = '-';
/** Bytes that gather while a write is under way, and go into the next one together. */
const WRITE_BYTES = 4 * 2 ** 20;
/** S_ISVTX of inode(7). */
const STICKY = 0o1000;

/** An output as the user named it, with the paths of standard output as {@link STANDARD_STREAM}. */
export function outputOf(text: string): string {
  return ['/dev/stdout', '/dev/fd/1', '/proc/self/fd/1'].includes(text) ? STANDARD_STREAM : text;
}

/** Throws BAD_REQUEST for an output that would go with Holdfast's container; before anything else is begun. */
export async function checkOutput(path: string): Promise<void> {
  if (path !== STANDARD_STREAM)
    await refuseContainerPath(path, "let the shell write the file: '-o - >FILE'");
}

/**
 * Whether standard output must be written by its descriptor: process.stdout overlooks that a full disk took only a part
 * of a write, and drops all for a block device.
 */
export function isOutputOnDisk(): boolean {
  const target = fstatSync(process.stdout.fd);
  return target.isFile() || target.isBlockDevice();
}

/**
 * Writes an archive. A file appears under its name when it is complete and on disk; what is not a
 * regular file (a tape, a fifo) is written to as it is, and a block device is synced.
 * BAD_REQUEST for a symbolic link to a file or to nothing.
 */
export async function writeArchive(path: string, bytes: AsyncIterable<Uint8Array>): Promise<void> {
  if (path === STANDARD_STREAM) {
    if (process.stdout.isTTY)
      throw new HoldfastError(
        'BAD_REQUEST',
        'the output is not text for a terminal; redirect it, or name a file with -o',
      );
    if (!isOutputOnDisk()) return pipeline(bytes, process.stdout, { end: false });
    for await (const part of bytes) writeFileSync(process.stdout.fd, part);
    if (fstatSync(process.stdout.fd).isBlockDevice()) fsyncSync(process.stdout.fd);
    return;
  }
  const there = await stat(path).catch(() => undefined);
  if (there?.isDirectory()) throw new HoldfastError('BAD_REQUEST', `${path} is a directory`);
  if (there !== undefined && !there.isFile())
    return pipeline(bytes, createWriteStream(path, { flush: there.isBlockDevice() }));
  // The rename would replace the link. To follow it would replace a file that nobody has named.
  if ((await lstat(path).catch(() => undefined))?.isSymbolicLink())
    throw new HoldfastError(
      'BAD_REQUEST',
      `${path} is a symbolic link; name the file itself, or remove the link`,
    );
  const part = `${path}.part-${process.pid}`;
  const file = await open(part, 'wx', (there?.mode ?? 0o666) & 0o666).catch(
    (cause: NodeJS.ErrnoException) => {
      const why =
        cause.code === 'ENOENT' ? `there is no directory ${dirname(path)}` : cause.message;
      throw new HoldfastError('BAD_REQUEST', `cannot write ${path}: ${why}`, { cause });
    },
  );
  try {
    // In a directory like /tmp anybody may have put a file there, to be given the archive.
    const isShared = ((await stat(dirname(path))).mode & STICKY) !== 0;
    // Not every user may, and not every file system can.
    if (there !== undefined && !isShared) await file.chown(there.uid, there.gid).catch(() => {});
    await pipeline(bytes, file.createWriteStream({ flush: true, highWaterMark: WRITE_BYTES }));
    await rename(part, path);
    await syncName(path);
  } catch (error) {
    await file.close().catch(() => {});
    await rm(part, { force: true });
    throw asKnown(error, path);
  }
}

/** Brings a file's name to disk, unless its directory may not be read, or cannot be synced. */
async function syncName(path: string): Promise<void> {
  try {
    await syncDirectory(dirname(path));
  } catch (error) {
    const { code = '' } = error as NodeJS.ErrnoException;
    if (!['EACCES', 'EINVAL', 'ENOTSUP'].includes(code)) throw error;
  }
}

/** The bytes of standard input, until the signal. */
export function standardInput(signal: AbortSignal): AsyncIterable<Uint8Array> {
  return addAbortSignal(signal, process.stdin);
}

/** Throws NOT_FOUND or BAD_REQUEST unless a file can be read; before anything else is begun. */
export async function checkReadable(path: string): Promise<void> {
  // To open and close a fifo would end the program that writes to it.
  if ((await stat(path).catch(() => undefined))?.isFIFO()) return;
  await using file = await open(path, 'r').catch((cause: NodeJS.ErrnoException) => {
    if (cause.code === 'ENOENT')
      throw new HoldfastError('NOT_FOUND', `there is no file ${path}${unseenNote()}`, { cause });
    throw new HoldfastError('BAD_REQUEST', `cannot read ${path}: ${textOf(cause)}`, { cause });
  });
  if ((await file.stat()).isDirectory())
    throw new HoldfastError('BAD_REQUEST', `${path} is a directory, not an archive`);
}

function asKnown(error: unknown, path: string): unknown {
  const code = (error as NodeJS.ErrnoException).code;
  if (error instanceof HoldfastError || (code !== 'ENOSPC' && code !== 'EDQUOT')) return error;
  return new HoldfastError('ENOSPC', `there is no space left for ${path}`, { cause: error });
}

function textOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
