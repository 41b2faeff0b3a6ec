/** What callers on several hosts did to one volume, and whether one order explains all that they were told. */
import { type FileKind, HoldfastError } from '@holdfast/protocol';
import { type AnsweredCall, contradiction, type SequentialRules } from '../search-order.ts';
import {
  ATTRIBUTE_RULES,
  type AttributeCall,
  CONTENT_RULES,
  type ContentCall,
  LOCK_RULES,
  type LockCall,
  UNKNOWN,
} from './file-rules.ts';
import { type NameCall, nameRules } from './name-rules.ts';

/** A call, by what it is about. Names are one object; each file is three: its content, its attributes and its lock. */
export type HostCall =
  | { readonly about: 'names'; readonly call: NameCall }
  | { readonly about: 'content'; readonly ino: number; readonly call: ContentCall }
  | { readonly about: 'attributes'; readonly ino: number; readonly call: AttributeCall }
  | { readonly about: 'lock'; readonly ino: number; readonly call: LockCall };

/** What is noted of a call beside its answer. */
export interface CallNotes {
  /** The number under which a change was asked for; 0: it changes nothing. */
  requestId: number;
  /** Inodes that the caller was told of. */
  readonly found: Map<number, FileKind>;
}

interface Recorded {
  readonly about: HostCall['about'];
  readonly ino: number;
  readonly answered: AnsweredCall<HostCall['call']>;
  readonly notes: CallNotes;
}

/** Changes that callers of a host were told of, and that were lost with its session. */
interface Loss {
  readonly callers: readonly number[];
  readonly requests: ReadonlySet<number>;
  readonly at: number;
}

/**
 * The error of calls that began before their session ended: they had no effect. close(2) gives up its locks all the same,
 * and only reports with this error that something was lost.
 */
const STALE = 'SESSION_EXPIRED';
/** Answers to changes that were done. */
const DONE = /^(ok|\d+)$/;

/**
 * Notes calls as they begin and end. Objects are judged one by one: a history has an order when that of each object
 * has one (Herlihy and Wing: linearizability is local), which keeps the search short.
 */
export class History {
  readonly #callers: Recorded[][];
  readonly #losses: Loss[] = [];
  readonly #safe = new Set<CallNotes>();
  /** Ends of sessions: when the host was cut off, and when it heard of the end. */
  readonly #ends: {
    readonly callers: readonly number[];
    readonly from: number;
    readonly to: number;
  }[] = [];
  #moment = 0;

  constructor(callers: number) {
    this.#callers = Array.from({ length: callers }, () => []);
  }

  /** Grows with everything that happens. */
  get moment(): number {
    return this.#moment;
  }

  /** Runs a call and notes its answer. */
  async run(
    caller: number,
    call: HostCall,
    act: (notes: CallNotes) => Promise<string>,
  ): Promise<string> {
    const startNs = ++this.#moment;
    const notes: CallNotes = { requestId: 0, found: new Map() };
    const answer = await act(notes).catch((error: unknown) => {
      if (error instanceof HoldfastError) return error.code;
      throw error;
    });
    const answered = { call: call.call, startNs, endNs: ++this.#moment, answer };
    const ino = call.about === 'names' ? 0 : call.ino;
    this.#callers[caller]?.push({ about: call.about, ino, answered, notes });
    return answer;
  }

  /** What callers were told before a moment outlives their host. */
  synced(callers: readonly number[], before: number): void {
    for (const { answered, notes } of callers.flatMap((caller) => this.#callers[caller] ?? []))
      if (answered.endNs <= before) this.#safe.add(notes);
  }

  #isSafe(callers: readonly number[], request: number): boolean {
    const calls = callers.flatMap((caller) => this.#callers[caller] ?? []);
    return calls.some(({ notes }) => notes.requestId === request && this.#safe.has(notes));
  }

  /** The changes of these requests are lost, although their callers were told that they are done; unless they were synced. */
  lost(callers: readonly number[], requests: readonly number[]): void {
    const known = requests.filter((request) => request > 0 && !this.#isSafe(callers, request));
    this.#losses.push({ callers, requests: new Set(known), at: ++this.#moment });
  }

  /** The session of callers has ended, some time after a moment. */
  ended(callers: readonly number[], from: number): void {
    this.#ends.push({ callers, from, to: ++this.#moment });
  }

  /** Undefined when there is an order; else where it ends. */
  unexplained(): string | undefined {
    const callers = this.#callers.map((calls, caller) =>
      calls.flatMap((one) => this.#whatIsLeft(caller, one)),
    );
    const names = judge(of<NameCall>(callers, 'names', 0), this.#nameRules(callers));
    if (names !== undefined) return names;
    for (const ino of new Set(callers.flat().map((one) => one.ino))) {
      const ends = this.#ends.map(({ callers: some, from, to }) => [
        { call: { op: 'end', callers: some }, startNs: from, endNs: to, answer: 'ok' } as const,
      ]);
      const found =
        judge(of<ContentCall>(callers, 'content', ino), CONTENT_RULES) ??
        judge(of<AttributeCall>(callers, 'attributes', ino), ATTRIBUTE_RULES) ??
        judge([...of<LockCall>(callers, 'lock', ino), ...ends], LOCK_RULES);
      if (found !== undefined) return `file ${ino}: ${found}`;
    }
    return undefined;
  }

  #nameRules(callers: readonly (readonly Recorded[])[]): SequentialRules<unknown, NameCall> {
    const found = new Map(callers.flat().flatMap(({ notes }) => [...notes.found]));
    const calls = of<NameCall>(callers, 'names', 0).flat();
    const made = calls
      .filter(({ call }) => call.op === 'create')
      .map(({ answer }) => Number(answer));
    const unclaimed = [...new Set(found.keys()).difference(new Set([...made, 1]))];
    const start = new Map(calls.map(({ call, startNs }) => [call, startNs]));
    const unseen = calls.flatMap(({ call, startNs }) =>
      call.op === 'create' && call.kind === 'directory' ? [-startNs] : [],
    );
    return nameRules({
      targetsOf: (ino) =>
        calls.flatMap(({ call, answer }) => {
          const isMaker = answer === (unclaimed.includes(ino) ? UNKNOWN : String(ino));
          return isMaker && 'target' in call ? [call.target] : [];
        }),
      isDirectory: (ino) => ino === 1 || found.get(ino) === 'directory' || unseen.includes(ino),
      perhapsMadeBy: (call) => [...unclaimed, -(start.get(call) ?? 0)],
    }) as SequentialRules<unknown, NameCall>;
  }

  /** What a call still counts for after losses: nothing, if it saw a change that was lost. */
  #whatIsLeft(caller: number, recorded: Recorded): readonly Recorded[] {
    const { answered, about } = recorded;
    const { requestId } = recorded.notes;
    const isDone = DONE.test(answered.answer);
    // What it made may have its number, or leave that to others.
    const notes = { requestId, found: new Map() };
    const perhaps = { ...recorded, notes, answered: { ...answered, answer: UNKNOWN } };
    if (answered.answer === STALE) return about === 'lock' ? [perhaps] : [];
    // Begun with a session that ended meanwhile, for a file that is stale now.
    const isStale = this.#ends.some(
      ({ callers, to }) => callers.includes(caller) && answered.startNs < to && to < answered.endNs,
    );
    if (isStale && answered.answer === 'ESTALE') return [];
    for (const { callers, requests, at } of this.#losses) {
      if (!callers.includes(caller) || answered.startNs > at) continue;
      const before = this.#callers.filter((_, other) => callers.includes(other)).flat();
      const lost = before.filter((one) => requests.has(one.notes.requestId));
      const from = Math.min(...lost.map((one) => one.answered.startNs));
      // They may have reached the shard, which could not say so. Locks are asked for under numbers of the mount's own.
      const isLost = about === 'lock' ? isDone : requests.has(requestId);
      if (isLost) return [perhaps];
      if ((requestId === 0 || !isDone) && answered.endNs > from) return [];
    }
    return [recorded];
  }
}

function of<Call>(
  callers: readonly (readonly Recorded[])[],
  about: HostCall['about'],
  ino: number,
): readonly (readonly AnsweredCall<Call>[])[] {
  return callers.map((calls) =>
    calls
      .filter((one) => one.about === about && one.ino === ino)
      .map(({ answered }) => answered as unknown as AnsweredCall<Call>),
  );
}

function judge<State, Call>(
  callers: readonly (readonly AnsweredCall<Call>[])[],
  rules: SequentialRules<State, Call>,
): string | undefined {
  const found = contradiction(callers, rules);
  if (found === undefined) return undefined;
  const next = found.next.map(([caller, answered]) => `caller ${caller}: ${told(answered)}`);
  const all = callers
    .flatMap((calls, caller) => calls.map((one) => ({ ...one, caller })))
    .sort((a, b) => a.startNs - b.startNs)
    .map((one) => `  ${one.caller}: ${told(one)}`);
  return [`after ${rules.keyOf(found.state)}`, ...next, 'of', ...all].join('\n');
}

function told({ call, answer, startNs, endNs }: AnsweredCall<unknown>): string {
  return `${JSON.stringify(call)} = '${answer}' (${startNs} to ${endNs})`;
}
