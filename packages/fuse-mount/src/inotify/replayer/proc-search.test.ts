import { expect, it } from 'vitest';
import { handlesIn, mountedNamesIn } from './proc-search.ts';

it('takes the watches of one device from an inotify instance', () => {
  const fdinfo = `pos:\t0
inotify wd:2 ino:10000000002 sdev:700003 mask:fce ignored_mask:0 fhandle-bytes:c fhandle-type:81 f_handle:000100000200000000000000
inotify wd:1 ino:9 sdev:2b mask:fce ignored_mask:0 fhandle-bytes:c fhandle-type:81 f_handle:000100000900000000000000
`;
  expect(handlesIn(fdinfo, '7:3')).toEqual(['000100000200000000000000']);
  expect(handlesIn(fdinfo, '0:43')).toEqual(['000100000900000000000000']);
});

it("finds the names above a container's mounts, also those above its own view of the volume", () => {
  const mountinfo = `1 0 0:9 / / rw - overlay overlay rw
2 1 0:43 /site/release /app rw - fuse.holdfast holdfast rw
3 2 8:1 /cache /app/var/my\\040cache rw - ext4 /dev/sda1 rw
4 1 8:1 /logs /application/logs rw - ext4 /dev/sda1 rw
`;
  const names = mountedNamesIn(mountinfo, '0:43');
  expect(names).toEqual(['release', 'var', 'my cache']);
});
