// @module-tag long
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { until } from '../demo/local-cluster.ts';
import { ARCHIVE } from '../guides/prepare.ts';
import { onFreshHosts } from '../guides/ways.ts';

const INSTALL = 'docker run --rm -v /run/docker.sock:/run/docker.sock holdfast install';
/** A stack only keeps the same container running. */
const WAYS = {
  container: INSTALL,
  plugin: `${INSTALL} --plugin`,
  systemd: `tar -C /opt -xzf ${ARCHIVE}; ln -s /opt/holdfast/bin/holdfast /usr/local/bin/
    cp /opt/holdfast/packaging/systemd/*.service /etc/systemd/system/; systemctl enable --now holdfast`,
} as const;

const IN_VOLUME = 'docker run --rm --volume-driver holdfast -v data:/data alpine';

it.for(Object.keys(WAYS) as (keyof typeof WAYS)[])(
  'a host that is installed as %s takes a disk while it runs, misses it after a boot, and gives it back',
  { timeout: 800_000 },
  (way) =>
    onFreshHosts(way, 1, async (lab) => {
      const [host, image] = [lab.host(1), join(lab.root, 'added.img')];
      const tried = (line: string) =>
        host.exec(['sh', '-ec', line], { check: false, timeoutMs: 200_000 });
      const shell = async (line: string): Promise<string> => {
        const { status, stdout, stderr } = await tried(line);
        expect(status, `${line}: ${stderr}`).toBe(0);
        return stdout;
      };
      const says = (line: string, words: string) =>
        until(`'${words}' of ${line}`, async () =>
          (await tried(`${line} 2>&1`)).stdout.includes(words),
        );
      const place = `${way === 'plugin' ? '/run/holdfast' : ''}/mnt/hdd1`;
      const mount = `mkdir -p ${place}; mount -o loop ${image} ${place}`;

      await shell(WAYS[way]);
      await says('holdfast status', 'no cluster');
      await shell('holdfast init');
      await says('docker volume create -d holdfast data && echo made', 'made');
      if (way !== 'systemd') await says('holdfast disk add /opt --class hdd', 'not on the host');
      await shell(`truncate -s 1G ${image}; mkfs.ext4 -q ${image}; ${mount}`);
      await shell('holdfast disk add /mnt/hdd1 --class hdd');
      await shell('holdfast disk drain /var/lib/holdfast');
      await shell(`${IN_VOLUME} sh -c 'seq 500000 >/data/file; sync /data/file'`);
      await shell(`grep -rqx 499999 ${place}/chunks`);

      await host.powercut();
      await host.start();
      await says('holdfast status', '/mnt/hdd1 of peer 1');
      expect(await shell(`mkdir -p ${place}; ls -A ${place}`)).toBe('');
      await shell(mount);
      await says(`${IN_VOLUME} tail -n 1 /data/file`, '500000');

      await shell('holdfast disk add /var/lib/holdfast --class ssd; holdfast disk drain /mnt/hdd1');
      await shell(`umount ${place}`);
      expect(await shell('holdfast fsck --read-data')).toContain('Nothing is wrong');
    }),
);
