import { expect, it } from 'vitest';
import { findingLines } from './recovery-lines.ts';

it('names the volumes that would be lost, also when all hosts answer', () => {
  const lines = findingLines({
    stage: 'needed',
    incarnation: 1,
    survivors: [{ number: 1, name: 'h1' }],
    lost: [],
    shards: [{ shard: 1, outcome: 'lost', volumes: ['photos'] }],
    partitions: { all: 256, withoutCopy: 0 },
  });
  expect(lines).toContain('  - All of these volumes: photos.');
});
