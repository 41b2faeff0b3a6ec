/** Reads the hooks that a container declares in its labels, or a pod in its annotations. */
import { HOOK_TIMES, HoldfastError, parseDuration } from '@holdfast/protocol';
import { z } from 'zod';

const PREFIX = 'holdfast.hook.';
const KEYS = ['pre', 'post', 'timeout', 'on-error', 'container'];
/** Names the container of a pod in which its hooks run. */
export const CONTAINER_LABEL = `${PREFIX}container`;

const DEFAULT_TIMEOUT = '30s';
const WORDS = z.array(z.string()).min(1);

/** A container's labels, or a pod's annotations. */
export type HookLabels = Readonly<Record<string, string>>;

/** What a container wants around a snapshot. A command is a program and its arguments. */
export interface DeclaredHooks {
  readonly pre: readonly string[] | undefined;
  readonly post: readonly string[] | undefined;
  /** Milliseconds that each may take. */
  readonly limitMs: number;
  /** No snapshot is to be taken when `pre` fails. */
  readonly isRequired: boolean;
}

/** Whether any label is about hooks, be it right or wrong. */
export function mentionsHooks(labels: HookLabels): boolean {
  return Object.keys(labels).some((label) => label.startsWith(PREFIX));
}

/** Throws BAD_REQUEST, whose message has no value of a label: a command may hold a password. */
export function declaredHooks(labels: HookLabels): DeclaredHooks {
  const own = Object.keys(labels).filter((label) => label.startsWith(PREFIX));
  const unknown = own.map((label) => label.slice(PREFIX.length)).find((key) => !KEYS.includes(key));
  if (unknown !== undefined) throw wrong(unknown, `is unknown; there are ${KEYS.join(', ')}`);
  const limitMs = parseDuration(labels[`${PREFIX}timeout`] ?? DEFAULT_TIMEOUT) ?? 0;
  if (limitMs <= 0 || limitMs > HOOK_TIMES.limitMsMax)
    throw wrong('timeout', `must be a time such as 30s, at most ${HOOK_TIMES.limitMsMax / 6e4}m`);
  const onError = labels[`${PREFIX}on-error`]?.toLowerCase() ?? 'continue';
  if (onError !== 'continue' && onError !== 'fail')
    throw wrong('on-error', "must be 'continue' or 'fail'");
  const [pre, post] = [commandIn(labels, 'pre'), commandIn(labels, 'post')];
  return { pre, post, limitMs, isRequired: onError === 'fail' };
}

/** A JSON array is run as it is, and all else by the container's shell, for which `[ -e file ]` is a command too. */
function commandIn(labels: HookLabels, key: string): readonly string[] | undefined {
  const text = labels[`${PREFIX}${key}`]?.trim() ?? '';
  if (text === '') return undefined;
  if (!/^\[(?:\S|\s+"[^"]*"\s*,)/.test(text)) return ['/bin/sh', '-c', text];
  try {
    return WORDS.parse(JSON.parse(text));
  } catch {
    throw wrong(key, 'is not a JSON array of a program and its arguments');
  }
}

function wrong(key: string, why: string): HoldfastError {
  return new HoldfastError('BAD_REQUEST', `${PREFIX}${key} ${why}`);
}
