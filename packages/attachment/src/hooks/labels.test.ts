import { describe, expect, it } from 'vitest';
import { declaredHooks } from './labels.ts';

describe('the labels of hooks', () => {
  it('default to 30 s, and to a snapshot in any case', () => {
    expect(declaredHooks({ 'holdfast.hook.post': '["/app", "go on"]', other: 'x' })).toEqual({
      pre: undefined,
      post: ['/app', 'go on'],
      limitMs: 30_000,
      isRequired: false,
    });
  });

  it.each(['sync', '[ -e /a ] || sync', '[ "$A" = b ]'])('leave %s to the shell', (text) => {
    expect(declaredHooks({ 'holdfast.hook.pre': text }).pre).toEqual(['/bin/sh', '-c', text]);
  });

  it.each([
    ['pre', '["mysql", "-psecret"', /pre is not a JSON array/],
    ['post', "['mysql', '-psecret']", /post is not a JSON array/],
    ['post', '[]', /post is not a JSON array/],
    ['timeout', '300', /such as 30s/],
    ['timeout', '11m', /at most 10m/],
    ['on-error', 'ignore', /'continue' or 'fail'/],
    ['before', 'secret', /before is unknown; there are pre, post/],
  ])('refuse %s=%s without repeating it', (key, text, words) => {
    const read = () => declaredHooks({ [`holdfast.hook.${key}`]: text });
    expect(read).toThrow(words);
    expect(read).not.toThrow(/secret/);
  });
});
