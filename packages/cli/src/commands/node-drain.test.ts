import { expect, it, onTestFinished, vi } from 'vitest';
import { answering, runLine } from '../testing/run-line.ts';
import { peerIn } from './node-drain.ts';

it("does not guess when one peer's name is another's number", () => {
  const nodes = [
    { number: 2, name: 'h2' },
    { number: 4, name: '2' },
  ] as never;
  expect(() => peerIn(nodes, '2')).toThrow("'#2' (named 'h2') or '#4' (named '2')");
  expect(['#2', 'h2', '4'].map((peer) => peerIn(nodes, peer).number)).toEqual([2, 2, 4]);
});

const UP = { nodes: [{ number: 1, name: 'h1', state: 'up' }], shards: [] };
const draining = (partitions: number): object => ({
  nodes: [{ ...UP.nodes[0], state: 'draining', isDrained: true, left: { partitions, shards: 0 } }],
  shards: [],
});

it.each([
  { line: 'h1', looks: [draining(1), draining(0)], status: 0, said: 'is empty' },
  { line: 'h1 --no-wait', looks: [], status: 0, said: 'is being emptied' },
  { line: 'h1', looks: [draining(1), UP], status: 5, said: 'was activated meanwhile' },
  { line: 'h1', looks: Array(10).fill(UP), status: 1, said: 'is not known to be draining' },
])("'drain $line' ends with $status when the peer $said", async ({ line, looks, status, said }) => {
  const data = await answering(UP, {}, ...looks);
  vi.useFakeTimers({ toFake: ['setTimeout', 'performance'] }).setTimerTickMode('nextTimerAsync');
  onTestFinished(() => void vi.useRealTimers());
  expect(await runLine(data, `node drain ${line}`)).toEqual({
    status,
    out: expect.stringContaining(said),
  });
});
