import type { VolumeNumber } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import { FreezeRequests } from './freezes.ts';

const volume = 7 as VolumeNumber;
const REQUEST = { id: 'request', volume };
const HOST = { host: 'h1', volumes: [volume], known: [], met: [] };

it('tells the waiting host of a request, the asker of the freeze, and the host of its end', async () => {
  const requests = new FreezeRequests();
  const waiting = requests.poll(HOST);
  const asking = requests.ask(REQUEST, ['h1']);
  expect(await waiting).toEqual([REQUEST]);
  const frozen = requests.poll({ ...HOST, known: ['request'], met: ['request'] });
  expect(await asking).toBe(true);
  requests.end('request');
  expect(await frozen).toEqual([]);
});

it('takes no word of another host, or of one without the volume, and gives the request up', async () => {
  const requests = new FreezeRequests();
  const asking = requests.ask(REQUEST, ['h1']);
  const claim = { known: ['request'], met: ['request'] };
  expect(await requests.poll({ ...HOST, ...claim, host: 'h2' })).toEqual([]);
  expect(await requests.poll({ ...HOST, ...claim, volumes: [] })).toEqual([]);
  expect(await asking).toBe(false);
  expect(await requests.poll({ ...HOST, ...claim })).toEqual([]);
});

it('freezes a volume that the host has mounted while its question waited', async () => {
  const requests = new FreezeRequests();
  const waiting = requests.poll({ ...HOST, volumes: [] });
  const asking = requests.ask(REQUEST, ['h1']);
  expect(await waiting).toEqual([]);
  expect(await requests.poll(HOST)).toEqual([REQUEST]);
  const frozen = requests.poll({ ...HOST, known: ['request'], met: ['request'] });
  expect(await asking).toBe(true);
  requests.end('request');
  await frozen;
});
