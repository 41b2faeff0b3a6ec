import type { PeerNumber } from '@holdfast/protocol';
import { afterEach, describe, expect, it, vi } from 'vitest';
import type { FindAbsentData } from './absent-data.ts';
import { refuseJoiningOver, refuseLosingLogs } from './rejoining.ts';

const OLD = { number: 2 as PeerNumber, name: 'b', state: 'down' } as const;
const someAbsent: FindAbsentData = async () => [{ name: 'v', state: 'trashed', bytes: 2 ** 20 }];

describe('joining under the name of a peer', () => {
  afterEach(() => void vi.useRealTimers());

  it('is allowed when the others have all data', async () => {
    const findAbsent = vi.fn<FindAbsentData>(async () => []);
    await refuseJoiningOver(OLD, findAbsent);
    expect(findAbsent).toHaveBeenCalledWith(expect.anything(), OLD.number);
  });

  it('is refused with what would be lost', async () => {
    await expect(refuseJoiningOver(OLD, someAbsent)).rejects.toThrow(/volume 'v'.*--force b/);
  });

  it('does not advise giving up a peer that is up', async () => {
    const joined = refuseJoiningOver({ ...OLD, state: 'up' }, someAbsent);
    await expect(joined).rejects.toThrow(/is up under the name 'b'/);
  });

  it('is refused when the search takes too long', async () => {
    vi.useFakeTimers();
    const refusal = refuseJoiningOver(OLD, () => new Promise(() => {})).catch(String);
    await vi.runAllTimersAsync();
    expect(await refusal).toMatch(/not known.*'holdfast node rm b'/);
  });
});

it('refuses to join over a peer whose intent logs are needed', () => {
  const gone = { number: 1 as PeerNumber, name: 'h1', state: 'down' } as const;
  expect(() => refuseLosingLogs(gone, [{ stillNeeded: [1] }])).toThrow(/synced writes/);
  expect(() => refuseLosingLogs(gone, [{}, { stillNeeded: [2] }])).not.toThrow();
});
