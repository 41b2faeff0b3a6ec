import { describe, expect, it } from 'vitest';
import { parseMountinfo } from './mountinfo.ts';

describe('parseMountinfo', () => {
  it('reads optional fields, none and several, and escaped blanks', () => {
    const text = [
      '36 35 98:0 /mnt1 /mnt2 rw,noatime master:1 shared:7 - ext3 /dev/root rw',
      '37 35 0:55 / /mnt/my\\040cluster rw - fuse.holdfast holdfast rw',
      '',
    ].join('\n');
    expect(parseMountinfo(text)).toMatchObject([
      {
        device: '98:0',
        root: '/mnt1',
        mountPoint: '/mnt2',
        type: 'ext3',
        options: ['rw', 'noatime'],
        fileSystemOptions: ['rw'],
      },
      { device: '0:55', root: '/', mountPoint: '/mnt/my cluster', type: 'fuse.holdfast' },
    ]);
  });
});
