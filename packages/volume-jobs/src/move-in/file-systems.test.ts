import type { SourceEntry } from '@holdfast/file-tree';
import { parseMountinfo } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import { SourceFileSystems } from './file-systems.ts';

const MOUNTS = parseMountinfo(`20 1 259:300 / / rw - ext4 /dev/nvme0n1p1 rw
21 20 0:41 / /srv/nfs rw - nfs4 nas:/export rw
22 20 0:42 / /srv/gluster rw - fuse.glusterfs one:/shop rw
23 20 0:43 / /dev/shm rw - tmpfs tmpfs rw`);
/** As stat(2) gives them. */
const DEVICES = { ext4: 0x11_03_2cn, nfs: 41n, glusterfs: 42n, tmpfs: 43n, unknown: 44n };
const fileSystems = new SourceFileSystems(MOUNTS);

function those(holds: (deviceId: bigint) => boolean): string[] {
  return Object.entries(DEVICES).flatMap(([name, deviceId]) => (holds(deviceId) ? [name] : []));
}

it('trusts the caches of local file systems only', () => {
  expect(those((one) => fileSystems.trustOf(one).hasCurrentAttributes)).toEqual(['ext4', 'tmpfs']);
  expect(those((one) => fileSystems.trustOf(one).hasCurrentPages)).toEqual(['ext4', 'tmpfs']);
});

it('lets another host go on only with a file system that is known to be shared', () => {
  expect(those((one) => fileSystems.isShared(one))).toEqual(['nfs', 'glusterfs']);
});

it("distrusts times in memory, and those that GlusterFS has from a clock ahead of this host's", () => {
  const hidesWrites = (ctimeNs: bigint) => (deviceId: bigint) =>
    !fileSystems.showsWrites({ kind: 'file', deviceId, ctimeNs } as SourceEntry, 5_000);
  expect(those(hidesWrites(4_000_000_000n))).toEqual(['tmpfs']);
  expect(those(hidesWrites(6_000_000_000n))).toEqual(['glusterfs', 'tmpfs']);
});
