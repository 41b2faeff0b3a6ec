/** Says what a failure of the chunk index means: damage, a full disk, or something that passes. */
import { statfs } from 'node:fs/promises';
import { dirname } from 'node:path';
import { failureText } from '@holdfast/durable';
import { HoldfastError, isWithheld } from '@holdfast/protocol';
import { CHUNK_STORE_LIMITS } from './limits.ts';

/** Whether what was read is not what was written, says the seal or level. */
export function isIndexDamage(cause: unknown): boolean {
  const isOurs = cause instanceof HoldfastError && cause.code === 'CORRUPT';
  return isOurs || /corrupt/i.test(failureText(cause));
}

/** Whether an error says that the index is damaged, which it need not stay: the segments have it all. */
export function isIndexFailure(error: unknown): boolean {
  return error instanceof HoldfastError && error.detail['part'] === 'index';
}

/** DISK_FAILED that {@link isIndexFailure} knows; OVERLOADED when the host only withheld a file. */
export function indexFailure(cause: unknown): HoldfastError {
  if (isWithheld(cause))
    return new HoldfastError('OVERLOADED', `the chunk index: ${failureText(cause)}`, { cause });
  return new HoldfastError(
    'DISK_FAILED',
    `the chunk index failed: ${failureText(cause)}; start the peer again, and it is rebuilt`,
    { cause, detail: { part: 'index' } },
  );
}

/** ENOSPC, with what to do. */
export function noIndexSpace(cause: unknown): HoldfastError {
  return new HoldfastError('ENOSPC', 'the disk has no space for the chunk index; free some', {
    cause,
  });
}

/** Whether an error is that of {@link noIndexSpace}. */
export function isNoIndexSpace(error: unknown): boolean {
  return error instanceof HoldfastError && error.code === 'ENOSPC';
}

/** What a failure of level means: it has no codes for what the disk said, only texts. */
export async function meaningOfFailure(directory: string, cause: unknown): Promise<HoldfastError> {
  const { code } = ((cause as Error).cause ?? cause) as { code?: string };
  if (code === 'LEVEL_LOCKED')
    return new HoldfastError('DIRECTORY_IN_USE', `${directory} is in use by another process`);
  const text = failureText(cause);
  if (/input\/output error/i.test(text)) return indexFailure(cause);
  const isFull = /no space left|quota exceeded/i.test(text) || !(await hasIndexSpace(directory));
  return isFull ? noIndexSpace(cause) : indexFailure(cause);
}

/** Whether the disk has enough space to open the index again. */
export async function hasIndexSpace(directory: string): Promise<boolean> {
  const { bavail, bsize } = await statfs(dirname(directory));
  return bavail * bsize >= CHUNK_STORE_LIMITS.indexSpaceBytes;
}
