/** The kernel's table of mounts. */

/** The type of Holdfast's mounts. On a loop device the kernel's table says `fuseblk.holdfast`, which is read as this too. */
export const FILE_SYSTEM_TYPE = 'fuse.holdfast';

/** One line of /proc/PID/mountinfo, proc(5). */
export interface MountEntry {
  /** major:minor */
  readonly device: string;
  /** The folder of the file system that is mounted. */
  readonly root: string;
  readonly mountPoint: string;
  readonly type: string;
  /** Of this mount, such as nosuid. */
  readonly options: readonly string[];
  /** Of its file system, such as ro. */
  readonly fileSystemOptions: readonly string[];
}

/** Parses a mountinfo file; blanks and the like are written there as \\040 (octal). */
export function parseMountinfo(text: string): MountEntry[] {
  const plain = (field: string): string => {
    return field.replace(/\\([0-7]{3})/g, (_, octal: string) => {
      return String.fromCharCode(Number.parseInt(octal, 8));
    });
  };
  return text.split('\n').flatMap((line) => {
    const [head = '', tail = ''] = line.split(' - ');
    const [, , device, root, mountPoint, own = ''] = head.split(' ');
    const [shown, , shared = ''] = tail.split(' ');
    const type = shown === 'fuseblk.holdfast' ? FILE_SYSTEM_TYPE : shown;
    if (device === undefined || root === undefined || mountPoint === undefined || !type) return [];
    const options = { options: own.split(','), fileSystemOptions: shared.split(',') };
    return [{ device, root: plain(root), mountPoint: plain(mountPoint), type, ...options }];
  });
}
