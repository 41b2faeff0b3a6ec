import { createHash } from 'node:crypto';
import { readFile, stat } from 'node:fs/promises';

/**
 * Names this very data directory in this boot of its machine. A restart of the peer keeps the name. A copy of the directory
 * has another inode, and a copy of its disk or machine another boot. The machine's own ids would not do: clones often keep them.
 */
export async function hostBootOf(dataDirectory: string): Promise<string> {
  const boot = await readFile('/proc/sys/kernel/random/boot_id', 'utf8');
  const { dev, ino, birthtimeNs } = await stat(dataDirectory, { bigint: true });
  return createHash('sha256').update(`${boot} ${dev} ${ino} ${birthtimeNs}`).digest('hex');
}
