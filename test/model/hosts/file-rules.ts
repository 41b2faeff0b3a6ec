/** What calls on one file do and answer when they come one after the other: its content, its attributes, and a lock on it. */
import type { SequentialRules } from '../search-order.ts';

/** The answer of a call that may have taken effect, or not: its host was cut off meanwhile. */
export const UNKNOWN = 'UNKNOWN_OUTCOME';

/** A call on a file's content, which is a row of letters. Answers it, a length, an offset, or 'ok'. */
export type ContentCall =
  | { readonly op: 'read' | 'size' }
  | { readonly op: 'write'; readonly at: number; readonly letter: string }
  | { readonly op: 'append'; readonly letter: string }
  | { readonly op: 'punch'; readonly at: number }
  | { readonly op: 'truncate'; readonly length: number };

/** What a hole shows. */
export const HOLE = '.';

function doContent(content: string, call: ContentCall): readonly [answer: string, string] {
  switch (call.op) {
    case 'read':
      return [content, content];
    case 'size':
      return [String(content.length), content];
    case 'append':
      return [String(content.length), content + call.letter];
    case 'truncate':
      return ['ok', content.slice(0, call.length).padEnd(call.length, HOLE)];
    case 'punch':
      return ['ok', content.slice(0, call.at) + content.slice(call.at).replace(/./, HOLE)];
    case 'write': {
      const { at, letter } = call;
      return ['ok', content.slice(0, at).padEnd(at, HOLE) + letter + content.slice(at + 1)];
    }
  }
}

/** The rules for the content of a file. */
export const CONTENT_RULES = rulesOf('', doContent);

/** A call on a file's mode, or on its extended attributes, each of which is one letter. */
export type AttributeCall =
  | { readonly op: 'mode' | 'list-xattrs' }
  | { readonly op: 'chmod'; readonly mode: number }
  | { readonly op: 'get-xattr' | 'remove-xattr'; readonly name: string }
  | {
      readonly op: 'set-xattr';
      readonly name: string;
      readonly letter: string;
      readonly mustBeNew: boolean;
    };

interface FileAttributes {
  readonly mode: number;
  readonly xattrs: Readonly<Record<string, string>>;
}

/** The mode of a new file. */
export const FIRST_MODE = 0o755;

function doAttributes(
  state: FileAttributes,
  call: AttributeCall,
): readonly [answer: string, FileAttributes] {
  const { mode, xattrs } = state;
  switch (call.op) {
    case 'mode':
      return [String(mode), state];
    case 'chmod':
      return ['ok', { mode: call.mode, xattrs }];
    case 'list-xattrs':
      return [Object.keys(xattrs).sort().join(), state];
    case 'get-xattr':
      return [xattrs[call.name] ?? 'ENODATA', state];
    case 'remove-xattr': {
      const { [call.name]: removed, ...others } = xattrs;
      return [removed === undefined ? 'ENODATA' : 'ok', { mode, xattrs: others }];
    }
    case 'set-xattr':
      if (call.mustBeNew && call.name in xattrs) return ['EEXIST', state];
      return ['ok', { mode, xattrs: { ...xattrs, [call.name]: call.letter } }];
  }
}

/** The rules for the attributes of a file. */
export const ATTRIBUTE_RULES = rulesOf<FileAttributes, AttributeCall>(
  { mode: FIRST_MODE, xattrs: {} },
  doAttributes,
);

/** For calls that have one possible answer in each state. */
function rulesOf<State, Call>(
  start: State,
  act: (state: State, call: Call) => readonly [answer: string, State],
): SequentialRules<State, Call> {
  return {
    start,
    next: (before, _caller, { call, answer }) => {
      const [possible, after] = act(before, call);
      if (answer === UNKNOWN) return [before, after].map((state) => ({ state, isDone: true }));
      return possible === answer ? [{ state: after, isDone: true }] : [];
    },
    keyOf: (state) => JSON.stringify(state),
  };
}

/**
 * A call on the lock of a file, which one caller at a time has. Answers 'ok' or 'EAGAIN'. 'end': the session of these
 * callers ends, and their locks with it.
 */
export type LockCall =
  { readonly op: 'lock' | 'unlock' } | { readonly op: 'end'; readonly callers: readonly number[] };

const NOBODY = -1;

/** The rules for it; the state is who has it. */
export const LOCK_RULES: SequentialRules<number, LockCall> = {
  start: NOBODY,
  next: (holder, caller, { call, answer }) => {
    const to = (...states: readonly number[]) => states.map((state) => ({ state, isDone: true }));
    if (call.op === 'end') return to(call.callers.includes(holder) ? NOBODY : holder);
    if (call.op === 'unlock') {
      const after = holder === caller ? NOBODY : holder;
      return answer === UNKNOWN ? to(holder, after) : to(after);
    }
    const isFree = holder === NOBODY || holder === caller;
    if (answer === UNKNOWN) return isFree ? to(holder, caller) : to(holder);
    if (isFree !== (answer === 'ok')) return [];
    return to(isFree ? caller : holder);
  },
  keyOf: String,
};
