// @module-tag long
import { expect, it } from 'vitest';
import { follow } from '../guides/follow.ts';
import { sambaImage } from '../guides/samba.ts';
import { install, onFreshHosts, pathOf } from '../guides/ways.ts';

const SMBCLIENT = ['smbclient', '//10.77.0.1/office', '-U', 'anna%secret', '-c'];

/** Runs its arguments while it has a write lock on the file. */
const WHILE_LOCKED = `
import fcntl, subprocess, sys
file = open('/mnt/cluster/office/notes.txt', 'r+')
fcntl.lockf(file, fcntl.LOCK_EX)
subprocess.run(sys.argv[1:], stderr=subprocess.STDOUT)
`;

/** Opens the file and asks for a batch oplock, as smbclient does not. Then it prints what Samba has granted. */
const WITH_OPLOCK = `
import subprocess
from samba import credentials
from samba.samba3 import libsmb_samba_internal, param
settings = param.get_context()
settings.load('/dev/null')
user = credentials.Credentials()
user.guess(settings)
user.parse_string('anna%secret')
share = libsmb_samba_internal.Conn('10.77.0.1', 'office', settings, user)
share.create('notes.txt', CreateFlags=6, DesiredAccess=3, CreateDisposition=1)
subprocess.run(['docker', 'exec', 'samba', 'smbstatus', '--locks'])
`;

it('the guide to Samba works, and a laptop caches nothing, meets the locks of other hosts, and keeps streams', {
  timeout: 600_000,
}, async () => {
  await onFreshHosts('container', 3, async (lab) => {
    const printed = async (host: number, argv: readonly string[]): Promise<string> =>
      (await lab.host(host).exec(argv)).stdout;
    await install(lab, 'container');
    await sambaImage(lab);

    await follow(lab, pathOf('samba'));

    const python = ['/usr/bin/python3', '-c'];
    expect(await printed(1, [...python, WITH_OPLOCK])).toMatch(/RDWR +NONE +\/share +notes\.txt/);
    expect(await printed(3, [...python, WHILE_LOCKED, ...SMBCLIENT, 'get notes.txt -'])).toContain(
      'NT_STATUS_FILE_LOCK_CONFLICT',
    );
    await printed(2, [...SMBCLIENT, 'put /etc/passwd notes.txt:tag']);
    expect(await printed(3, ['getfattr', '/mnt/cluster/office/notes.txt'])).toContain(
      'user.DosStream.tag',
    );
  });
});
