/** Node's `readFile` takes a short read for the end of the file. But Linux also ends a read in front of what the disk cannot read. */
import { type FileHandle, open } from 'node:fs/promises';

/** Fills `into` from an offset of a file. Resolves to the bytes read: fewer only at its end. Throws what the file system does. */
export async function readFully(
  file: Pick<FileHandle, 'read'>,
  into: Uint8Array,
  offset: number,
): Promise<number> {
  let done = 0;
  while (done < into.length) {
    const { bytesRead } = await file.read(into, done, into.length - done, offset + done);
    if (bytesRead === 0) break;
    done += bytesRead;
  }
  return done;
}

/** The bytes of a regular file, up to the size that it has at first. Throws what the file system does, EIO included. */
export async function readWholeFile(path: string): Promise<Buffer> {
  await using file = await open(path);
  const bytes = Buffer.allocUnsafeSlow((await file.stat()).size);
  return bytes.subarray(0, await readFully(file, bytes, 0));
}

/** For `catch`: throws the error again, unless the file is not there. */
export function ignoreMissing(error: NodeJS.ErrnoException): undefined {
  if (error.code !== 'ENOENT') throw error;
}
