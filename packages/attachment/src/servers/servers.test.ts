import { parseMountinfo } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import { dataDirectoryAt } from './servers.ts';

const TABLE = parseMountinfo(`1 0 0:30 / / rw - overlay overlay rw
2 1 0:50 /hidden /data rw - fuse.holdfast holdfast rw
3 1 0:50 /db /data rw - fuse.holdfast holdfast rw
4 3 7:0 /files/wal//deleted /data/wal rw - ext4 /dev/loop0 rw
5 1 0:50 /db /backup ro - fuse.holdfast holdfast rw`);

it.each([
  ['/data', { device: '0:50', path: '/db' }],
  ['/data/18/docker', { device: '0:50', path: '/db/18/docker' }],
  ['/data/18 (deleted)', { device: '0:50', path: '/db/18' }],
  ['/data/wal', { device: '7:0', path: '/files/wal' }],
  ['/database', { device: '0:30', path: '/database' }],
  ['/', { device: '0:30', path: '/' }],
  ['/backup', undefined],
])('finds what a container has at %s', (path, directory) => {
  expect(dataDirectoryAt(path, TABLE)).toEqual(directory);
});
