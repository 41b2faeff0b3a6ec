/**
 * Thaws a mounted image. A freeze outlasts its process, and even the last unmount. Programs that wait for it cannot be
 * killed, so whoever unmounts an image thaws it first.
 */
import { open } from 'node:fs/promises';
import { ioctl } from '@holdfast/linux/ioctl';

/** linux/fs.h */
export const FIFREEZE = 0xc004_5877;
export const FITHAW = 0xc004_5878;

/** Does nothing to a file system that is not frozen. Throws the errors of open(2). */
export async function thaw(directory: string): Promise<void> {
  await using root = await open(directory);
  await ioctl(root.fd, FITHAW);
}
