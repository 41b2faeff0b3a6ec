/** Holds a stream on this host's disk until all of it is there. */
import { randomBytes } from 'node:crypto';
import { open, rm, statfs } from 'node:fs/promises';
import { join } from 'node:path';

/** The share of the disk's free space that one stream may take. The peer needs the rest. */
const FREE_SHARE = 1 / 8;

/**
 * Yields nothing until the source has ended, or has brought more than the disk should hold. A receive that is cut off rolls its
 * volume back, which is possible only a few times in a row; so a link that breaks must do so before the receive begins.
 */
export async function* spooled(
  bytes: AsyncIterable<Uint8Array>,
  directory: string,
): AsyncGenerator<Uint8Array> {
  const { bavail, bsize } = await statfs(directory);
  const path = join(directory, `stream-${randomBytes(6).toString('hex')}`);
  await using file = await open(path, 'wx+', 0o600);
  await rm(path); // a process that is killed leaves nothing behind
  const chunks = bytes[Symbol.asyncIterator]();
  const rest = { [Symbol.asyncIterator]: () => chunks };
  try {
    for (let room = bavail * bsize * FREE_SHARE; room > 0;) {
      const next = await chunks.next();
      if (next.done === true) break;
      await file.appendFile(next.value);
      room -= next.value.length;
    }
    yield* file.createReadStream({ start: 0, autoClose: false, highWaterMark: 2 ** 20 });
    yield* rest;
  } finally {
    await chunks.return?.();
  }
}
