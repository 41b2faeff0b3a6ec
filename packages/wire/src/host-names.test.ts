import dns, { type LookupAddress } from 'node:dns';
import os from 'node:os';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { addressesOfName, lookUpPeer } from './host-names.ts';

type Answer = (error: Error | null, found?: LookupAddress[]) => void;

const OLD = [{ address: '10.0.0.1', family: 4 }];
const NEW = [{ address: '10.0.0.2', family: 4 }];

describe('the addresses of a name', () => {
  /** Lookups that the system has not answered yet. */
  const asked: Answer[] = [];
  let name = 'peer';

  beforeEach(() => {
    name += 'x';
    asked.length = 0;
    vi.useFakeTimers();
    vi.spyOn(dns, 'lookup').mockImplementation(
      (...all) => void asked.push(all.at(-1) as unknown as Answer),
    );
  });
  afterEach(() => {
    vi.useRealTimers();
    vi.restoreAllMocks();
  });

  function answered(...answer: Parameters<Answer>) {
    const found = addressesOfName(name);
    asked.shift()?.(...answer);
    return found;
  }

  it('are those of now while DNS answers', async () => {
    expect(await answered(null, OLD)).toEqual(OLD);
    expect(await answered(null, NEW)).toEqual(NEW);
  });

  it('are the last ones when the lookup fails, if there are any', async () => {
    await expect(answered(new Error('EAI_AGAIN'))).rejects.toThrow('EAI_AGAIN');
    await answered(null, OLD);
    expect(await answered(new Error('EAI_AGAIN'))).toEqual(OLD);
  });

  it('are the last ones while one lookup hangs, whose late answer then counts', async () => {
    await answered(null, OLD);
    const waiting = [addressesOfName(name), addressesOfName(name)];
    vi.advanceTimersByTime(250);
    expect(await Promise.all([...waiting, addressesOfName(name)])).toEqual([OLD, OLD, OLD]);
    expect(asked).toHaveLength(1);
    asked.shift()?.(null, NEW);
    expect(await answered(new Error('EAI_AGAIN'))).toEqual(NEW);
  });

  it('are waited for when there are no last ones', async () => {
    const first = addressesOfName(name);
    vi.advanceTimersByTime(60_000);
    expect(await Promise.all([first, answered(null, NEW)])).toEqual([NEW, NEW]);
    expect(asked).toEqual([]);
  });

  it.each([
    { own: ['IPv4'], given: [4] },
    { own: ['IPv6'], given: [6] },
    { own: ['IPv4', 'IPv6'], given: [4, 6] },
    { own: [], given: [4, 6] },
  ])('are of the families $given for a connection from a host with $own', async (row) => {
    const lo = ['IPv4', 'IPv6'].map((family) => ({ family, internal: true }));
    const eth0 = row.own.map((family) => ({ family, internal: false }));
    vi.spyOn(os, 'networkInterfaces').mockReturnValue({ lo, eth0 } as never);
    const found = new Promise((resolve) =>
      lookUpPeer(name, { all: true }, (_, all) => resolve(all)),
    );
    asked.shift()?.(null, [...OLD, { address: '2001:db8::1', family: 6 }]);
    expect(await found).toMatchObject(row.given.map((family) => ({ family })));
  });
});
