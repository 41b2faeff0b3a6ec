import { HoldfastError } from '@holdfast/protocol';
import { describe, expect, it, vi } from 'vitest';
import { Output } from './output.ts';
import { tellOfTooFewPeers } from './too-few-peers.ts';

const STATUS = { nodes: [{}, {}, {}, { isDrained: true }] };

async function told(replicas: number, status: () => Promise<unknown>): Promise<string[]> {
  const output = new Output(false);
  const progress = vi.spyOn(output, 'progress').mockImplementation(() => {});
  await tellOfTooFewPeers({ admin: <T>() => status() as Promise<T>, output }, { replicas });
  return progress.mock.calls.map(([line]) => line);
}

describe('a volume with more copies than there are peers', () => {
  it('is pointed out; drained peers do not count', async () => {
    expect(await told(3, async () => STATUS)).toEqual([]);
    expect(await told(4, async () => STATUS)).toEqual([
      'each copy needs a peer of its own: it has 3 until more peers join',
      expect.stringContaining('large writes fail while any one peer is down'),
    ]);
  });

  it('is no failure when the peers cannot be counted', async () => {
    expect(await told(4, () => Promise.reject(new HoldfastError('UNREACHABLE')))).toEqual([]);
  });
});
