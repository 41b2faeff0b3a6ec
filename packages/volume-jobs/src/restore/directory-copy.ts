/** Copies a directory of this host into a volume, with all that it has. */
import { hash } from 'node:crypto';
import { lstat, readdir } from 'node:fs/promises';
import {
  bytesOf,
  copyTree,
  DirectorySource,
  isPathGone,
  type TreeSink,
  withDirectory,
} from '@holdfast/file-tree';
import { HoldfastError, nameBytes, type RestoreProgress } from '@holdfast/protocol';

/** Bytes of a block in st_blocks. */
const BLOCK_BYTES = 512;

/** What a directory has below it. */
interface Measure {
  readonly files: number;
  /** On the disk. */
  readonly bytes: number;
  /** The sum of all st_ctime, which no program can set. Unlike the latest one, it also changes after the clock was set back. */
  readonly changedNs: bigint;
}

/** Ignores what is removed meanwhile: that shows in the directory. Paths are latin1, since names need not be UTF-8. */
async function measured(directory: string): Promise<Measure> {
  let [files, bytes] = [0, 0];
  const itself = bytesOf(`${directory}/.`);
  let { ctimeNs: changedNs } = await lstat(itself, { bigint: true });
  for (const entry of await readdir(itself, { withFileTypes: true, encoding: 'buffer' })) {
    const name = entry.name.toString('latin1');
    // By its descriptor: the whole path may be longer than the kernel takes.
    const measuring = entry.isDirectory()
      ? withDirectory(directory, name, measured)
      : ofOne(bytesOf(`${directory}/${name}`));
    const found = await measuring.catch((error: unknown) => {
      if (isPathGone(error)) return NOTHING;
      throw error;
    });
    files += found.files;
    bytes += found.bytes;
    changedNs += found.changedNs;
  }
  return { files, bytes, changedNs };
}

const NOTHING: Measure = { files: 0, bytes: 0, changedNs: 0n };

async function ofOne(path: Buffer): Promise<Measure> {
  const found = await lstat(path, { bigint: true });
  const { size, blocks, ctimeNs: changedNs } = found;
  if (!found.isFile()) return { ...NOTHING, changedNs };
  return { files: 1, bytes: Math.min(Number(size), Number(blocks) * BLOCK_BYTES), changedNs };
}

function stampOf({ changedNs }: Measure): string {
  return hash('sha256', String(changedNs));
}

/** 64 hexadecimal digits that stay the same until anything in the directory changes. Reads no file's content. */
export async function directoryStamp(directory: string): Promise<string> {
  return stampOf(await measured(nameBytes(directory)));
}

/**
 * Copies it, and answers the {@link directoryStamp} of what was copied. The sink reports attributes that it cannot keep.
 * Throws CONFLICT when anything changed meanwhile.
 */
export async function copyDirectory(
  directory: string,
  sink: TreeSink,
  {
    onProgress,
    signal,
  }: { readonly onProgress: (progress: RestoreProgress) => void; readonly signal: AbortSignal },
): Promise<string> {
  const expected = await measured(nameBytes(directory));
  await copyTree(sink, {
    source: new DirectorySource(directory),
    signal,
    onProgress: ({ files, bytesWritten: bytes }) =>
      onProgress({ files, bytes, filesExpected: expected.files, bytesExpected: expected.bytes }),
  });
  const stamp = stampOf(expected);
  if ((await directoryStamp(directory)) === stamp) return stamp;
  const message = `${directory} was changed while it was copied; stop what writes to it, and try again`;
  throw new HoldfastError('CONFLICT', message);
}
