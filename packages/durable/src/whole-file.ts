/** Node's `readFile` takes a short read for the end of the file. But Linux also ends a read in front of what the disk cannot read. */
import { open } from 'node:fs/promises';

/** The bytes of a regular file, up to the size that it has at first. Throws what the file system does, EIO included. */
export async function readWholeFile(path: string): Promise<Buffer> {
  await using file = await open(path);
  const bytes = Buffer.allocUnsafeSlow((await file.stat()).size);
  for (let at = 0; at < bytes.length; ) {
    const { bytesRead } = await file.read(bytes, at, bytes.length - at, at);
    if (bytesRead === 0) return bytes.subarray(0, at);
    at += bytesRead;
  }
  return bytes;
}

/** For `catch`: throws the error again, unless the file is not there. */
export function ignoreMissing(error: NodeJS.ErrnoException): undefined {
  if (error.code !== 'ENOENT') throw error;
}
