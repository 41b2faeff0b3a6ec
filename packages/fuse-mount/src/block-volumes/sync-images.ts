/** Saves what the kernel has not yet written to images, before their programs are cut off. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';

/**
 * Runs sync(1). The keeper has unmounted the images from sight by now, so no path leads to their file systems alone. It is a
 * process of its own because it waits for this one.
 */
export async function syncImages(): Promise<void> {
  await once(spawn('sync', { stdio: 'ignore' }), 'exit');
}

/** The same for the one file system at a path. Resolves to whether that has worked, and never rejects. */
export async function syncImage(path: string): Promise<boolean> {
  try {
    const [status] = await once(spawn('sync', ['-f', path], { stdio: 'ignore' }), 'exit');
    return status === 0;
  } catch {
    return false;
  }
}
