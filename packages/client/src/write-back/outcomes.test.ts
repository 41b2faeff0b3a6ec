import { expect, it } from 'vitest';
import { answerOf } from './outcomes.ts';

it('says that a refusal under a write delegation is not kept', () => {
  expect(() => answerOf({ ok: false, code: 'EPERM', detail: { owner: 5 } })).toThrow(
    expect.objectContaining({ code: 'EPERM', detail: { owner: 5, isKept: false } }),
  );
});
