/**
 * Who may enter `/mnt/cluster` (`--users`). The directory with all volumes has a mode and a group that let in
 * everybody, root alone, or a group; below it each volume has modes of its own.
 */
export interface MountUsers {
  readonly mode: number;
  readonly gid: number;
}

/** Reads `all`, `root` or the number of a group; undefined for anything else. */
export function parseMountUsers(text: string): MountUsers | undefined {
  if (text === 'all') return { mode: 0o755, gid: 0 };
  if (text === 'root') return { mode: 0o700, gid: 0 };
  return /^\d{1,9}$/.test(text) ? { mode: 0o750, gid: Number(text) } : undefined;
}
