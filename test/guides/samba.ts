/** The image that the guide to Samba builds from Debian's packages. */
import { globSync } from 'node:fs';
import { join } from 'node:path';
import type { Lab } from '../lab/lab.ts';
import { packRootfs } from '../lab/rootfs.ts';

const PROGRAMS = [
  '/usr/sbin/smbd',
  '/usr/bin/smbpasswd',
  '/usr/bin/smbstatus',
  '/usr/sbin/useradd',
];

/** What smbd loads while it runs. */
const MODULES = '/usr/lib/*/samba/vfs/{fruit,streams_xattr}.so';

/** What installing the packages leaves, as far as the guide needs it. */
const SAMBA = `FROM samba:files
RUN echo nobody:x:65534:65534::/:/bin/false >>/etc/passwd && echo nogroup:x:65534: >>/etc/group
RUN mkdir -p /etc/samba /run/samba /var/lib/samba/private /var/cache/samba /var/log/samba
`;

/** Makes the image `samba` on the first host, of the Samba that this machine has. */
export async function sambaImage(lab: Lab): Promise<void> {
  const tar = join(lab.root, 'samba.tar');
  await packRootfs(tar, { programs: [...PROGRAMS, ...globSync(MODULES)] });
  await lab.host(1).docker(['import', tar, 'samba:files']);
  await lab.host(1).docker(['build', '-t', 'samba', '-'], { input: SAMBA });
}
