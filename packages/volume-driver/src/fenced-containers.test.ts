import { HoldfastError } from '@holdfast/protocol';
import { expect, it, onTestFinished, vi } from 'vitest';
import type { EngineClient } from './engine.ts';
import { FencedContainers } from './fenced-containers.ts';

it('starts a container again that has ended only after its kill was given up', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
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
  const volume = { names: ['data'], lift: () => void events.push('lift') };
  const containers = new FencedContainers({
    fenced: async () => (events.includes('lift') ? [] : [volume]),
    engine,
    mounts: { count: () => 1, volumes: ['data'] },
    log: { debug: () => {}, info: () => {}, warn: () => {}, error: () => {} },
  });
  containers.start();
  await vi.advanceTimersByTimeAsync(5_000);
  await containers.close();
  expect(events).toEqual(['kill', 'lift', 'start']);
});
