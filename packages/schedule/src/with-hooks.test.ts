import { setImmediate as nextTurn } from 'node:timers/promises';
import type { HookProgress } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import { type AskForHooks, withHooks } from './with-hooks.ts';

/** The hooks of a volume, whose pre hook takes some turns. */
function hooksOf(name: string, steps: string[], turns: number, refusal?: string): AskForHooks {
  let left = turns;
  return async (step): Promise<HookProgress> => {
    await nextTurn();
    if (step === 'begin' && left-- > 0) return { state: 'waiting' };
    if (step !== 'hold') steps.push(`${step === 'begin' ? 'pre' : 'post'} ${name}`);
    return { state: 'ready', ...(refusal && { refusal }) };
  };
}

it('takes one snapshot after the pre hooks of all volumes, and before any post hook', async () => {
  const steps: string[] = [];
  const none: AskForHooks = async () => ({ state: 'none' });
  const asks = [hooksOf('db', steps, 5), none, hooksOf('mail', steps, 0)];
  await withHooks(asks, async () => steps.push('snapshot'));
  expect(steps.slice(0, 3)).toEqual(['pre mail', 'pre db', 'snapshot']);
  expect(steps.slice(3).sort()).toEqual(['post db', 'post mail']);
});

it('takes none when a container refuses, and runs the post hooks of all', async () => {
  const steps: string[] = [];
  const asks = [hooksOf('db', steps, 5), hooksOf('mail', steps, 0, 'its pre hook has failed')];
  await expect(withHooks(asks, async () => steps.push('snapshot'))).rejects.toThrow(/has failed/);
  expect(steps).toEqual(['pre mail', 'post mail', 'pre db', 'post db']);
});
