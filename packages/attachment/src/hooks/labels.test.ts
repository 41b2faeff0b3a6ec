import { describe, expect, it } from 'vitest';
import { declaredHooks, mentionsHooks, requiresPreHook } from './labels.ts';

const PRE = { 'holdfast.hook.pre': 'sync' };

describe('the labels of hooks', () => {
  it('default to 30 s, and to a snapshot in any case', () => {
    const labels = { 'holdfast.hook.post': '["/app", "go on"]', other: 'x' };
    expect(declaredHooks(labels)).toEqual({
      pre: undefined,
      post: ['/app', 'go on'],
      limitMs: 30_000,
    });
    expect(requiresPreHook(labels)).toBe(false);
  });

  it.each([
    'sync',
    '[ -e /a ] || sync',
    '[ "$A" = b ]',
    '[ "$A" ] && sync',
    '[ "$A" != "a, b" ]',
    '[[ -e /a ]] && echo a, b',
  ])('leave %s to the shell', (text) => {
    expect(declaredHooks({ 'holdfast.hook.pre': text }).pre).toEqual(['/bin/sh', '-c', text]);
  });

  it.each([
    '[ "/bin/flush" ]',
    ' [\n  "/bin/flush"\n]\n',
    '[ "flush" , "-f" ]',
    '[ "sh", "-c", "[ -e \\"a\\" ] && sync" ]',
  ])('run %j without a shell', (text) => {
    expect(declaredHooks({ 'holdfast.hook.pre': text }).pre).toEqual(JSON.parse(text));
  });

  it.each([
    ['pre', '["mysql", "-psecret"', /pre is not a JSON array/],
    ['post', "['mysql', '-psecret']", /post is not a JSON array/],
    ['post', '[]', /post is not a JSON array/],
    ['pre', "[ '/secret' ]", /pre is not a JSON array/],
    ['pre', '[ /secret ]', /pre is not a JSON array/],
    ['pre', '[ "/secret", ]', /pre is not a JSON array/],
    ['pre', '[ "/secret" ];', /pre is not a JSON array/],
    ['pre', '[ “/secret” ]', /pre is not a JSON array/],
    ['pre', '[ secret, -f ]', /pre is not a JSON array/],
    ['timeout', '300', /such as 30s/],
    ['timeout', '11m', /at most 10m/],
    ['timeout', '1m', /pre or post is missing/],
    ['on-error', 'ignore', /'continue' or 'fail'/],
    ['on-error', 'fail', /pre is missing or empty/],
    ['before', 'secret', /before' is unknown; there are holdfast.hook.pre, .post/],
    ['pre: mysql -psecret', '', /'holdfast.hook.pre…' is unknown/],
  ])('refuse %s=%s without repeating it', (key, text, words) => {
    const read = () => declaredHooks({ [`holdfast.hook.${key}`]: text });
    expect(read).toThrow(words);
    expect(read).not.toThrow(/secret/);
  });

  it.each([
    'holdfast.hooks.pre',
    'holdfast.hook',
    'holdfast.hook-pre',
    'holdfast.hok.before',
    'holdfast.pre',
    'holdfast.backup.post',
    'holdfast.preHook',
    'Holdfast.Hook.Pre',
    'HOLDFAST_HOOK_PRE',
    'holdfast.io/hook.pre',
    'com.holdfast.hook.pre',
    'pre.hook.holdfast.io/command',
    'holdfst.hook.pre',
    'hodlfast.hook.pre',
    'hold-fast.hook.pre',
    ' holdfast.hook.pre',
  ])('refuse the near miss %j', (label) => {
    expect(mentionsHooks({ [label]: 'sync' })).toBe(true);
    expect(() => declaredHooks({ ...PRE, [label]: 'sync' })).toThrow(`'${label}' is unknown`);
  });

  it('refuse one in the wrong place, unless it is in the right one too', () => {
    const misplaced = { labels: { ...PRE, other: 'x' }, advice: 'belongs elsewhere' };
    expect(() => declaredHooks({}, misplaced)).toThrow('holdfast.hook.pre belongs elsewhere');
    expect(declaredHooks(PRE, misplaced).pre).toEqual(['/bin/sh', '-c', 'sync']);
  });

  it.each([
    'helm.sh/hook',
    'pre.hook.backup.velero.io/command',
    'traefik.http.routers.holdfast.hooks',
    'holdfast/storage',
    'holdfast.host',
  ])('leave %s to others', (label) => {
    expect(mentionsHooks({ [label]: 'x' })).toBe(false);
  });

  it.each([
    [{ 'holdfast.hook.on-error': 'fail', 'holdfast.hook.timeout': '300' }, true],
    [{ 'holdfast.hook.on-error': 'abort' }, true],
    [{ 'holdfast.hooks.on_eror': 'fail' }, true],
    [{ 'holdfast.hook.onError': 'Fail' }, true],
    [{ 'holdfast.hook.on-error: fail': '' }, true],
    [{ 'holdfast.hook.on-error': 'Continue', 'holdfast.hook.timeout': '300' }, false],
    [{ 'other.on-error': 'fail' }, false],
  ])('with %j require the pre hook: %s', (labels, isRequired) => {
    expect(requiresPreHook({ ...PRE, ...labels })).toBe(isRequired);
  });
});
