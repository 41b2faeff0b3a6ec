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

/** Labels from which no hook is run, such as those of a Swarm service. */
export interface MisplacedLabels {
  readonly labels: HookLabels;
  /** Follows a label's name: where it is, and where it belongs. */
  readonly advice: string;
}

/** What a container wants around a snapshot. A command is a program and its arguments. */
export interface DeclaredHooks {
  readonly pre: readonly string[] | undefined;
  readonly post: readonly string[] | undefined;
  /** Milliseconds that each may take. */
  readonly limitMs: number;
}

/** Whether any label is about hooks, be it right or wrong. */
export function mentionsHooks(labels: HookLabels): boolean {
  return Object.keys(labels).some(isAboutHooks);
}

/**
 * Whether no snapshot is to be taken unless `pre` has succeeded. It reads wrong labels too, and takes any `on-error` that is not
 * `continue` for `fail`: a slip of the pen must not allow what the container meant to forbid.
 */
export function requiresPreHook(labels: HookLabels): boolean {
  return Object.entries(labels).some(([label, text]) => {
    if (!isAboutHooks(label)) return false;
    const words = wordsOf(nameIn(label));
    const isOnError = words.some((word) => isNear(word, 'error') || isNear(word, 'onerror'));
    return isOnError && wordsOf(`${label} ${text}`).at(-1) !== 'continue';
  });
}

/** Throws BAD_REQUEST, whose message has no value of a label: a command may hold a password. */
export function declaredHooks(labels: HookLabels, misplaced?: MisplacedLabels): DeclaredHooks {
  const stray = Object.keys(misplaced?.labels ?? {}).find(
    (one) => isAboutHooks(one) && !(one in labels),
  );
  if (stray !== undefined)
    throw new HoldfastError('BAD_REQUEST', `${nameIn(stray)} ${misplaced?.advice}`);
  const known = KEYS.map((key) => `${PREFIX}${key}`);
  const unknown = Object.keys(labels).find((one) => isAboutHooks(one) && !known.includes(one));
  if (unknown !== undefined) throw unknownLabel(unknown);
  const limitMs = parseDuration(labels[`${PREFIX}timeout`] ?? DEFAULT_TIMEOUT) ?? 0;
  if (limitMs <= 0 || limitMs > HOOK_TIMES.limitMsMax)
    throw wrong('timeout', `must be a time such as 30s, at most ${HOOK_TIMES.limitMsMax / 6e4}m`);
  const onError = labels[`${PREFIX}on-error`]?.toLowerCase() ?? 'continue';
  if (onError !== 'continue' && onError !== 'fail')
    throw wrong('on-error', "must be 'continue' or 'fail'");
  const [pre, post] = [commandIn(labels, 'pre'), commandIn(labels, 'post')];
  // An empty label turns off the hook of an image. It is also what Compose makes of a variable that is not set.
  if (pre === undefined && onError === 'fail')
    throw wrong('pre', "is missing or empty, though on-error is 'fail'");
  if (!(`${PREFIX}pre` in labels || `${PREFIX}post` in labels))
    throw wrong('pre', 'or post is missing');
  return { pre, post, limitMs };
}

/** A JSON array is run as it is, and all else by the container's shell. */
function commandIn(labels: HookLabels, key: string): readonly string[] | undefined {
  const text = labels[`${PREFIX}${key}`]?.trim() ?? '';
  if (text === '') return undefined;
  if (!text.startsWith('[') || isShellTest(text)) return ['/bin/sh', '-c', text];
  try {
    return WORDS.parse(JSON.parse(text));
  } catch {
    throw wrong(key, 'is not a JSON array of a program and its arguments, such as ["/app", "go"]');
  }
}

/**
 * Whether a text that begins with `[` is a command such as `[ -e file ] || sync`. A faulty array such as `[ '/bin/flush' ]` is one to
 * the shell too, and always succeeds. So a test needs an operator, or a command after it, and no comma between its words.
 */
function isShellTest(text: string): boolean {
  const unquoted = text.replaceAll(/"(?:[^"\\]|\\.)*"|'[^']*'/gs, 'word');
  const [, test, rest = ''] = /^\[\[?(\s.*?\s)\]\]?(.*)$/s.exec(unquoted) ?? [];
  if (test === undefined || test.includes(',')) return false;
  return /\s(?:-[a-zA-Z]{1,2}|[!=]?=~?|!)\s/.test(test) || /^\s*(?:&&|\|\||;|\n)\s*\S/.test(rest);
}

/** True also for `holdfast.hooks.pre`, `holdfast.io/pre-hook` or `holdfst.hook.pre`, which would otherwise be passed over in silence. */
function isAboutHooks(label: string): boolean {
  const words = wordsOf(label.replace(/hold.fast/i, 'holdfast'));
  // Further back it is a name that the user has chosen, as in `traefik.http.routers.holdfast.hooks`.
  const isOurs = words.slice(0, 3).some((word) => isNear(word, 'holdfast'));
  const isOfHooks = (word: string): boolean =>
    isNear(word, 'hook') || /^(?:(?:pre|post)(?:hook)?|(?:on)?error)$/.test(word);
  return isOurs && words.some(isOfHooks);
}

function wordsOf(text: string): string[] {
  return text.toLowerCase().match(/[a-z]+/g) ?? [];
}

/** Whether two words differ at most by a letter that is missing, added, replaced or moved. */
function isNear(word: string, other: string): boolean {
  const shortened = (text: string): Set<string> =>
    new Set(
      Array.from({ length: text.length + 1 }, (_, at) => text.slice(0, at) + text.slice(at + 1)),
    );
  return (
    Math.abs(word.length - other.length) <= 1 && !shortened(word).isDisjointFrom(shortened(other))
  );
}

/** A label up to where a value may begin: `- "holdfast.hook.pre: command"` in a Compose file makes all of that its name. */
function nameIn(label: string): string {
  return /^\s*[\w./-]*/.exec(label)?.[0] ?? '';
}

function unknownLabel(label: string): HoldfastError {
  const name = nameIn(label) === label ? label : `${nameIn(label)}…`;
  const message = `the label '${name}' is unknown; there are ${PREFIX}${KEYS.join(', .')}`;
  return new HoldfastError('BAD_REQUEST', message);
}

function wrong(key: string, why: string): HoldfastError {
  return new HoldfastError('BAD_REQUEST', `${PREFIX}${key} ${why}`);
}
