/** Tells commands where a host's data lies, without its peer. */
import { readDiskList, segmentsPath } from '@holdfast/chunk-store';

/** The directory that has all data of an added disk. */
export function dataOfDisk(disk: string): string {
  return segmentsPath(disk);
}

/** {@link dataOfDisk} for each added disk of a host; none while its data directory is locked. Throws CORRUPT. */
export async function dataOfAddedDisks(dataDirectory: string): Promise<string[]> {
  return (await readDiskList(dataDirectory)).added.map(({ path }) => segmentsPath(path));
}
