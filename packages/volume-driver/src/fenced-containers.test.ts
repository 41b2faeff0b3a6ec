import { HoldfastError } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import type { EngineClient } from './engine.ts';
import { FencedContainers } from './fenced-containers.ts';

it('starts a container again that has ended only after its kill was given up', async () => {
  const events: string[] = [];
  const engine = {
    usersOf: async () => (events.includes('kill') ? [] : ['one']),
    inspect: async () => ({ name: 'database', hasRestartPolicy: true }),
    kill: async () => {
      events.push('kill');
      throw new HoldfastError('DEADLINE');
    },
    start: async () => void events.push('start'),
  } as unknown as EngineClient;
  const containers = new FencedContainers({
    engine,
    mounts: { count: () => 1 },
    log: { debug: () => {}, info: () => {}, warn: () => {}, error: () => {} },
  });
  await expect(containers.end('data')).rejects.toMatchObject({ code: 'DEADLINE' });
  await containers.end('data');
  containers.cleared(['other']);
  expect(events).toEqual(['kill']);
  containers.cleared(['data']);
  expect(events).toEqual(['kill', 'start']);
});
