// @module-tag long
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { until } from '../demo/local-cluster.ts';
import { ARCHIVE } from '../guides/prepare.ts';
import { onFreshHosts } from '../guides/ways.ts';
import { run } from '../lab/processes.ts';

const INSTALL = 'docker run --rm -v /run/docker.sock:/run/docker.sock holdfast install';
/** A stack only keeps the same container running. */
const WAYS = {
  container: INSTALL,
  plugin: `${INSTALL} --plugin`,
  systemd: `tar -C /opt -xzf ${ARCHIVE}; ln -s /opt/holdfast/bin/holdfast /usr/local/bin/
    cp /opt/holdfast/packaging/systemd/*.service /etc/systemd/system/; systemctl enable --now holdfast`,
} as const;

const KEY = '/etc/holdfast/data.key';
const READ = 'docker run --rm --volume-driver holdfast -v data:/data alpine cat /data/planted-name';

it.for(Object.keys(WAYS) as (keyof typeof WAYS)[])(
  'a host with a key, installed as %s, is locked after a boot without it, and serves when it is back',
  { timeout: 800_000 },
  (way) =>
    onFreshHosts(way, 1, async (lab) => {
      const [host, image] = [lab.host(1), join(lab.root, 'encrypting.img')];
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
      const mount = `mkdir -p /opt/disk; mount -o loop ${image} /opt/disk; mkdir -p /opt/disk/holdfast; mount --bind /opt/disk/holdfast /var/lib/holdfast`;
      await shell(
        `truncate -s 2G ${image}; mkfs.ext4 -q -O encrypt ${image}; ${mount}; openssl rand -hex 32 >${KEY}`,
      );
      // As a line of /etc/fstab would, it comes before the service.
      if (way === 'systemd')
        await shell(
          `printf '[Service]\\nExecStartPre=/bin/sh -c "mountpoint -q /opt/disk || { ${mount}; }"\\n' >/etc/systemd/system/holdfast.service.d/disk.conf`,
        );
      else host.onBoot(`#!/bin/sh -e\n${mount}\n`);

      await shell(WAYS[way]);
      await says('holdfast status', 'no cluster');
      await shell(`holdfast init --key-file ${KEY}`);
      await says('docker volume create -d holdfast data && echo made', 'made');
      await shell(
        READ.replace(
          /cat .*/,
          "sh -c 'echo planted-content >/data/planted-name; sync /data/planted-name'",
        ),
      );
      await shell(`mv ${KEY} ${KEY}.away; sync`);

      await host.powercut();
      const search = ['grep', '-ac', '-e', 'planted-', '-e', 'PRIVATE KEY', image];
      expect((await run(search, { check: false })).stdout).toBe('0\n');
      await host.start();
      await says('holdfast status', 'is locked');
      expect(await shell('docker volume ls -q')).toBe('');
      await shell(`holdfast key unlock --key-file - <${KEY}.away`);
      await says(READ, 'planted-content');
    }),
);
