import { HoldfastError, type NodeAnswer } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import { Volumes } from '../admin/volumes.ts';
import { CONTEXT } from '../snapshots/test-world.ts';
import { VolumeList } from './volume-list.ts';

it('goes on to later volumes when all of a page are removed while they are listed', async () => {
  const records = [1, 2, 3, 4, 5].map((number) => ({ number, name: `v${number}`, state: 'ready' }));
  const callLeader = async () => ({ header: { volumes: records } as never, retried: false });
  const list = new VolumeList(new Volumes({ callLeader }), async ({ number }) => {
    if (number < 4) throw new HoldfastError('ENOENT');
    return {} as NodeAnswer;
  });
  expect(await list.read(0, 2, CONTEXT)).toMatchObject({ entries: [{ name: 'v4' }], end: false });
  records.length = 3;
  expect(await list.read(0, 2, CONTEXT)).toEqual({ entries: [], end: true });
});
