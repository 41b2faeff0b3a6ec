/** Gives the cluster of the first tutorial the damage that the page on checking shows. */
import type { Host } from '../lab/host.ts';
import type { Lab } from '../lab/lab.ts';

/** Stores two files, and a snapshot of an older version. Then one loses a copy, and the other all. */
export async function damagePhotos(lab: Lab): Promise<void> {
  const write = (name: string, mark: string): string =>
    `{ printf ${mark}; head -c $((1048576 - ${mark.length})) /dev/urandom; } | dd of=/mnt/cluster/photos/${name} bs=1M iflag=fullblock conv=fsync`;
  const steps = [
    write('cat.jpg', 'the-older-cat'),
    'holdfast snapshot create photos@monday',
    write('cat.jpg', 'the-newer-cat'),
    write('dog.jpg', 'the-only-dog'),
    // This waits for the last copies.
    'holdfast fsck',
  ];
  await lab.host(1).exec(['sh', '-ec', steps.join('\n')]);
  for (const number of [1, 2, 3]) await overwrite(lab.host(number), 'the-newer-cat');
  await overwrite(lab.host(2), 'the-only-dog');
}

async function overwrite(host: Host, mark: string): Promise<void> {
  const script = `for file in /var/lib/holdfast/chunks/segment-*; do
    for at in $(head -c 16M $file | grep -aob ${mark} | cut -d : -f 1); do
      printf rot | dd of=$file bs=1 seek=$at conv=notrunc
    done
  done`;
  await host.exec(['sh', '-ec', script]);
}
