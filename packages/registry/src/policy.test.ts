import { DEFAULT_POLICY } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import { completePolicy } from './policy.ts';

it.each([
  { replicas: 3, minReplicas: 2, to: 5, durable: 3 },
  { replicas: 5, minReplicas: 3, to: 3, durable: 2 },
  { replicas: 3, minReplicas: 1, to: 5, durable: 3 },
  { replicas: 3, minReplicas: 3, to: 3, durable: 3 },
  { replicas: 5, minReplicas: 5, to: 3, durable: 3 },
  { replicas: 5, minReplicas: 5, to: 7, durable: 5 },
])(
  'fsync waited for $minReplicas of $replicas copies: of $to it waits for $durable',
  ({ to, durable, ...before }) => {
    expect(completePolicy({ replicas: to }, { ...DEFAULT_POLICY, ...before })).toMatchObject({
      minReplicas: durable,
    });
  },
);
