import { expect, it } from 'vitest';
import { peerIn } from './node-drain.ts';

it("does not guess when one peer's name is another's number", () => {
  const nodes = [
    { number: 2, name: 'h2' },
    { number: 4, name: '2' },
  ] as never;
  expect(() => peerIn(nodes, '2')).toThrow("'#2' (named 'h2') or '#4' (named '2')");
  expect(['#2', 'h2', '4'].map((peer) => peerIn(nodes, peer).number)).toEqual([2, 2, 4]);
});
