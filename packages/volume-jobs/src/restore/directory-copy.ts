/** Copies a directory of this host into a volume, with all that it has. */
import { hash } from 'node:crypto';
import { copyTree, DirectorySource, pathBelow, type TreeSink } from '@holdfast/file-tree';
import { codeOf, HoldfastError, type RestoreProgress } from '@holdfast/protocol';

/** What a directory has below it. */
interface Measure {
  files: number;
  bytes: number;
  /** The sum of all st_ctime, which no program can set. Unlike the latest one, it also changes after the clock was set back. */
  changedNs: bigint;
}

/** A local volume lies on a disk of this host. */
function sourceAt(directory: string): DirectorySource {
  const trust = { hasCurrentAttributes: true, hasCurrentPages: true };
  return new DirectorySource(directory, { trustOf: () => trust });
}

/** Ignores what is removed meanwhile: that shows in the directory. */
async function measured(source: DirectorySource): Promise<Measure> {
  const measure = { files: 0, bytes: 0, changedNs: (await source.root()).ctimeNs };
  const left = [''];
  for (let path = left.pop(); path !== undefined; path = left.pop()) {
    const entries = await Array.fromAsync(source.list(path)).catch((error: unknown) => {
      if (codeOf(error) !== 'NOT_FOUND') throw error;
      return [];
    });
    for (const { name, kind, size, ctimeNs } of entries) {
      if (kind === 'directory') left.push(pathBelow(path, name));
      if (kind === 'file') measure.files++;
      measure.bytes += size;
      measure.changedNs += ctimeNs;
    }
  }
  return measure;
}

function stampOf({ changedNs }: Measure): string {
  return hash('sha256', String(changedNs));
}

/** 64 hexadecimal digits that stay the same until anything in the directory changes. Reads no file's content. */
export async function directoryStamp(directory: string): Promise<string> {
  return stampOf(await measured(sourceAt(directory)));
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
  const source = sourceAt(directory);
  const expected = await measured(source);
  await copyTree(sink, {
    source,
    signal,
    onProgress: ({ files, bytesDone: bytes }) =>
      onProgress({ files, bytes, filesExpected: expected.files, bytesExpected: expected.bytes }),
  });
  const stamp = stampOf(expected);
  if ((await directoryStamp(directory)) === stamp) return stamp;
  const message = `${directory} was changed while it was copied; stop what writes to it, and try again`;
  throw new HoldfastError('CONFLICT', message);
}
