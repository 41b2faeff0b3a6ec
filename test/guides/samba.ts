/** The image that the guide to Samba builds from Debian's packages. */
import { globSync } from 'node:fs';
import type { Lab } from '../lab/lab.ts';
import { standInImage } from './prepare.ts';

const PROGRAMS = [
  '/usr/sbin/smbd',
  '/usr/bin/smbpasswd',
  '/usr/bin/smbstatus',
  '/usr/sbin/useradd',
];

/** What smbd loads while it runs. */
const MODULES = '/usr/lib/*/samba/vfs/{fruit,streams_xattr}.so';

/** What installing the packages leaves, as far as the guide needs it. */
const SAMBA = `RUN echo nobody:x:65534:65534::/:/bin/false >>/etc/passwd && echo nogroup:x:65534: >>/etc/group
RUN mkdir -p /etc/samba /run/samba /var/lib/samba/private /var/cache/samba /var/log/samba
`;

/** Makes the image `samba` on all hosts, of the Samba that this machine has. */
export function sambaImage(lab: Lab): Promise<void> {
  return standInImage(lab, 'samba', { programs: [...PROGRAMS, ...globSync(MODULES)] }, SAMBA);
}
