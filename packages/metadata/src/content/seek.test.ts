import { expect, it, vi } from 'vitest';
import { chunkExtent, inlineExtent, TestShard } from '../test-shard.ts';
import { REGION_BYTES } from './content-editor.ts';

it.each([
  { whence: 'hole', region: 512, scans: 2 },
  { whence: 'data', region: 9_000, scans: 2 },
] as const)('finds a far $whence with a pause now and then', async ({ whence, region, scans }) => {
  const shard = new TestShard();
  const { ino } = shard.create('f');
  const zeros = { kind: 'zero', allocated: true } as const;
  for (let index = 0; index < 512; index++) {
    const data = chunkExtent(index * REGION_BYTES, REGION_BYTES, index + 1);
    shard.write(ino, whence === 'hole' ? data : { ...data, source: zeros });
  }
  shard.write(ino, inlineExtent(9_000 * REGION_BYTES, 'far'));
  const scan = vi.spyOn(shard.state, 'scan');
  const { pause } = Object.assign(shard.state, { pause: vi.fn<() => void>() });
  const { offset } = await shard.view({ view: 'seek', ino, offset: 0, whence });
  expect(pause).toHaveBeenCalledTimes(2);
  expect(offset).toBe(region * REGION_BYTES);
  expect(scan).toHaveBeenCalledTimes(scans);
});

it('does not scan for each region that was cut off', async () => {
  const shard = new TestShard();
  const { ino } = shard.create('f');
  for (let index = 0; index < 200; index++)
    shard.write(ino, chunkExtent(index * REGION_BYTES, 1, index + 1));
  shard.do({ op: 'set-attributes', ino, size: 1 });
  shard.write(ino, inlineExtent(900 * REGION_BYTES, 'far'));
  const scan = vi.spyOn(shard.state, 'scan');
  const { offset } = await shard.view({ view: 'seek', ino, offset: 4_096, whence: 'data' });
  expect(offset).toBe(900 * REGION_BYTES);
  expect(scan).toHaveBeenCalledTimes(2);
});
