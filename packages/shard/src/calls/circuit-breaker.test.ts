import type { PeerNumber } from '@holdfast/protocol';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { CircuitBreaker } from './circuit-breaker.ts';

const [PEER, OTHER] = [1, 2] as [PeerNumber, PeerNumber];
const silence = () => new Promise((_, reject) => setTimeout(reject, 10_000, { code: 'silence' }));
const slowly = () => new Promise((resolve) => setTimeout(resolve, 5_000, 'answer'));
const outcome = (call: Promise<unknown>) => call.catch(({ code }: { code: string }) => code);

let peers: CircuitBreaker;

/** Calls at the same time, and how each has ended. */
async function calls(peer: PeerNumber, ...sends: (() => Promise<unknown>)[]): Promise<unknown[]> {
  const all = Promise.all(sends.map((send) => outcome(peers.call(peer, send))));
  await vi.runAllTimersAsync();
  return all;
}

beforeEach(() => {
  vi.useFakeTimers();
  peers = new CircuitBreaker();
});
afterEach(() => void vi.useRealTimers());

it('waits once for a silent peer, and again when it has answered', async () => {
  expect(await calls(PEER, silence)).toEqual(['silence']);
  expect(await calls(PEER, silence, silence)).toEqual(['DEADLINE', 'UNREACHABLE']);
  expect(await calls(OTHER, slowly)).toEqual(['answer']);
  expect(await calls(PEER, slowly)).toEqual(['DEADLINE']);
  expect(await calls(PEER, slowly, slowly)).toEqual(['answer', 'answer']);
});

it('does not take a quick refusal for silence', async () => {
  await calls(PEER, () => Promise.reject(new Error('refused')));
  expect(await calls(PEER, slowly)).toEqual(['answer']);
});
