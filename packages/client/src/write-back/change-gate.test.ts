import { describe, expect, it } from 'vitest';
import { ChangeGate } from './change-gate.ts';

describe('the gate through which all changes of a volume go', () => {
  it('lets nothing begin beside what runs alone, however many wait for it', async () => {
    const gate = new ChangeGate();
    const seen: string[] = [];
    const alone = (name: string): Promise<void> =>
      gate.exclusively(async () => {
        seen.push(`${name} begins`);
        await Promise.resolve();
        seen.push(`${name} ends`);
      });
    const change = async (): Promise<void> => {
      while (gate.isClosed) await gate.opened();
      await gate.run('here', async () => {
        seen.push('change begins');
        await Promise.resolve();
        seen.push('change ends');
      });
    };
    await Promise.all([alone('first'), change(), alone('second'), change()]);
    const ends = seen.filter((_, index) => index % 2 === 1);
    expect(ends).toHaveLength(4);
    for (const [index, end] of ends.entries())
      expect(seen[2 * index]).toBe(end.replace('ends', 'begins'));
  });

  it('waits for what the shard does only when it must be quiet, and not for ever', async () => {
    const gate = new ChangeGate();
    const answered = Promise.withResolvers<void>();
    const running = gate.run('in-shard', () => answered.promise);
    const seen: string[] = [];
    await gate.exclusively(async () => void seen.push('alone'));
    await gate.quiesced(async () => void seen.push('too early'), 1);
    answered.resolve();
    await running;
    await gate.quiesced(async () => void seen.push('quiet'), 1_000);
    expect(seen).toEqual(['alone', 'quiet']);
  });
});
