/** What exports, backups, streams and copies are told of the holes in a volume's files. */
import { buffer } from 'node:stream/consumers';
import { exportTree } from '@holdfast/archive';
import { expect, it, vi } from 'vitest';
import { CONTEXT, ROOT } from '../../packages/client/src/snapshots/test-world.ts';
import { Sender } from '../trees/sent-volumes.ts';

const MiB = 2 ** 20;

/** A snapshot's open file with data in these ranges, and the questions that the shard gets from now on. */
async function fileWith(ranges: readonly { offset: number; length: number }[], reserved = 0) {
  const sender = new Sender();
  const { fileSystem, session } = sender.world;
  const made = { kind: 'file', mode: 0o644, rdev: 0, target: '', exclusive: true } as const;
  const { node } = await fileSystem.create(ROOT, 'f', made, CONTEXT);
  const room = { mode: 'allocate', offset: 0, length: reserved, keepSize: true } as const;
  if (reserved > 0) await fileSystem.allocate(node, room, CONTEXT);
  const how = { append: false, killPrivileges: false };
  for (const { offset, length } of ranges)
    await fileSystem.write(node, offset, Buffer.alloc(length, 1), how, CONTEXT);
  sender.take('now');
  const source = await sender.at('now');
  const file = await source.open('f', await source.find('f'));
  return { source, file, asked: vi.spyOn(session, 'view') };
}

it('takes reserved space for a hole', async () => {
  const ranges = [{ offset: 2 * MiB, length: 3 }];
  const { file } = await fileWith(ranges, 4 * MiB);
  expect(await file.dataRanges()).toEqual(ranges);
});

it.each([
  { length: MiB - 1, questions: 0 },
  { length: 2 * MiB, questions: 1 },
])(
  'finds no holes in $length dense bytes, with $questions questions',
  async ({ length, questions }) => {
    const { file, asked } = await fileWith([{ offset: 0, length }]);
    expect(await file.dataRanges()).toBeUndefined();
    expect(asked).toHaveBeenCalledTimes(questions);
  },
);

it('learns of many stretches at a time, joins them across answers, and leaps over large holes', async () => {
  const ranges = Array.from({ length: 100 }, (_, at) => ({ offset: at * 16_384, length: 5 }));
  ranges.push({ offset: 64 * MiB - 2, length: 4 }, { offset: 2 ** 40, length: 1 });
  const { file, asked } = await fileWith(ranges);
  expect(await file.dataRanges()).toEqual(ranges);
  expect(asked).toHaveBeenCalledTimes(3);
  expect(await file.dataRanges({ offset: 1, length: 2 })).toEqual([{ offset: 1, length: 2 }]);
});

it('does not look for holes for a zip archive', async () => {
  const { source, file } = await fileWith([{ offset: 9_000, length: 1 }]);
  vi.spyOn(source, 'open').mockResolvedValue(file);
  const looked = vi.spyOn(file, 'dataRanges');
  await buffer(exportTree(source, { format: 'zip' }).bytes);
  expect(looked).not.toHaveBeenCalled();
});
