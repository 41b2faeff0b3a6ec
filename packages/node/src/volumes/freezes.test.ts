import type { VolumeNumber } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import { FreezeWishes } from './freezes.ts';

const volume = 7 as VolumeNumber;
const WISH = { id: 'wish', volume };
const HOST = { host: 'h1', volumes: [volume], known: [], met: [] };

it('tells the waiting host of a wish, the asker of the freeze, and the host of its end', async () => {
  const wishes = new FreezeWishes();
  const waiting = wishes.poll(HOST);
  const asking = wishes.ask(WISH, ['h1']);
  expect(await waiting).toEqual([WISH]);
  const frozen = wishes.poll({ ...HOST, known: ['wish'], met: ['wish'] });
  expect(await asking).toBe(true);
  wishes.end('wish');
  expect(await frozen).toEqual([]);
});

it('takes no word of another host, or of one without the volume, and gives the wish up', async () => {
  const wishes = new FreezeWishes();
  const asking = wishes.ask(WISH, ['h1']);
  const claim = { known: ['wish'], met: ['wish'] };
  expect(await wishes.poll({ ...HOST, ...claim, host: 'h2' })).toEqual([]);
  expect(await wishes.poll({ ...HOST, ...claim, volumes: [] })).toEqual([]);
  expect(await asking).toBe(false);
  expect(await wishes.poll({ ...HOST, ...claim })).toEqual([]);
});
