/** Decides whether a restored or copied entry goes into its destination, or takes its place. */
import { lstat, stat } from 'node:fs/promises';
import type { FileKind } from '@holdfast/protocol';

/** The last name of a destination, as the user gave it. */
export interface Destination {
  /** Undefined for the root of a volume. */
  readonly name: string | undefined;
  /** It ends with a slash. */
  readonly mustBeDirectory: boolean;
  /** A directory is there now. */
  readonly isDirectory: boolean;
}

/** Whether the entry goes into the destination, as with cp(1). But F into a directory F is hardly meant, so that needs the slash. */
export function goesInto(entryName: string, destination: Destination): boolean {
  const { name, mustBeDirectory, isDirectory } = destination;
  return name === undefined || mustBeDirectory || (isDirectory && name !== entryName);
}

/** Whether a path of this host is a directory for an entry of this kind. A link is not followed for a link, which is meant to replace it. */
export async function isDirectoryFor(kind: FileKind, path: string): Promise<boolean> {
  const found = await (kind === 'symlink' ? lstat : stat)(path).catch(() => undefined);
  return found?.isDirectory() === true;
}
