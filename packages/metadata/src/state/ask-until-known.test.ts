import { HoldfastError } from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import { askUntilKnown, recordMissing } from './ask-until-known.ts';

describe('askUntilKnown', () => {
  /** Where the records are that are known here only when they were asked for. */
  const elsewhere = new Map([
    ['a', 'b'],
    ['b', 'c'],
    ['c', ''],
  ]);

  /** Follows records from one to the next, as a query follows names. */
  function follow(known: ReadonlyMap<string, string>, first: string): string[] {
    const seen: string[] = [];
    for (let name = first; name !== ''; name = known.get(name) ?? '') {
      if (!known.has(name)) throw recordMissing(Buffer.from(name));
      seen.push(name);
    }
    return seen;
  }

  function asking(): { known: Map<string, string>; asked: string[]; ask: AskForTest } {
    const known = new Map<string, string>();
    const asked: string[] = [];
    const ask: AskForTest = async (keys) => {
      for (const key of keys) {
        const name = Buffer.from(key).toString();
        asked.push(name);
        known.set(name, elsewhere.get(name) ?? '');
      }
      return true;
    };
    return { known, asked, ask };
  }
  type AskForTest = (keys: readonly Uint8Array[]) => Promise<boolean>;

  it('asks for each record that is missing, once, and only for those', async () => {
    const { known, asked, ask } = asking();
    expect(await askUntilKnown(() => follow(known, 'a'), ask)).toEqual(['a', 'b', 'c']);
    expect(await askUntilKnown(() => follow(known, 'b'), ask)).toEqual(['b', 'c']);
    expect(asked).toEqual(['a', 'b', 'c']);
  });

  it('treats the refusal of a command like the error of a query', async () => {
    const { known, asked, ask } = asking();
    const command = () =>
      known.has('a')
        ? { ok: true }
        : { ok: false, code: 'BASE_MISSING', detail: { keys: [Buffer.from('a')] } };
    expect(await askUntilKnown(command, ask)).toEqual({ ok: true });
    expect(asked).toEqual(['a']);
  });

  it('passes on what is not a lack: results, refusals and errors of questions', async () => {
    const { ask, asked } = asking();
    const refusal = { ok: false, code: 'ENOENT' };
    expect(await askUntilKnown(() => refusal, ask)).toBe(refusal);
    const error = new HoldfastError('ENOENT');
    await expect(askUntilKnown(() => Promise.reject(error), ask)).rejects.toBe(error);
    expect(asked).toEqual([]);
    const outage = new HoldfastError('NO_QUORUM');
    const lacking = askUntilKnown(
      () => follow(new Map(), 'a'),
      () => Promise.reject(outage),
    );
    await expect(lacking).rejects.toBe(outage);
  });

  it('gives up when asking is no use, and when it never ends', async () => {
    let questions = 0;
    const lack = () => follow(new Map(), 'a');
    expect(await askUntilKnown(lack, async () => ++questions < 0)).toBeUndefined();
    expect(questions).toBe(1);
    const endless = askUntilKnown(lack, async () => ++questions > 0);
    expect(await endless).toBeUndefined();
    expect(questions).toBe(10_001);
  });
});
