/**
 * Answers a look into what another session holds, without ending that hold: the holder only sends its changes first.
 * Nothing of such an answer may be cached. See docs/decisions/0024-peeks.md.
 */
import {
  type DirectoryHold,
  holdsInTheWay,
  inodeNamed,
  lastChangeAround,
  type PartialClonesParts,
  type ViewRequest,
  viewWithBase,
} from '@holdfast/metadata';
import {
  type Attributes,
  codeOf,
  INTERNAL_SESSION,
  type InodeNumber,
  placeOf,
  type View,
  type ViewAnswers,
} from '@holdfast/protocol';
import { withDeadline } from '@holdfast/waiting';
import { PeekBudget } from './peek-budget.ts';
import type { SessionQuestions } from './session-questions.ts';
import type { SessionLeases } from './sessions.ts';

/** Milliseconds that the holder gets to send its changes. After that its hold is recalled. */
const SEND_WAIT_MS = 500;
/** Nanoseconds without a change after which a file or a listing is worth caching, and so worth a recall. */
const QUIET_NS = 5_000_000_000;

/** Not looks at locks: who waits for one has to hear of each later change. */
const MAY_PEEK: ReadonlySet<View['view']> = new Set<View['view']>([
  'lookup',
  'attributes',
  'read-directory',
  'extents',
  'read-link',
  'xattr',
  'xattr-names',
  'seek',
  'data-ranges',
  'parent',
]);

type Answer = ViewAnswers[View['view']];

interface PeeksOptions {
  readonly base: PartialClonesParts;
  readonly leases: Pick<SessionLeases, 'isSilent'>;
  readonly questions: Pick<SessionQuestions, 'ask'>;
  /** Resolves when the state has all that was committed before the call. Throws NOT_LEADER, NO_QUORUM. */
  readonly readBarrier: () => Promise<unknown>;
  /** Milliseconds of a clock that never goes back. */
  readonly nowMs: () => number;
  /** Nanoseconds since the epoch. */
  readonly nowNs: () => bigint;
}

/** A recall would cost all hosts their caches as soon as the holder goes on. A peek costs one batch. */
export class Peeks {
  readonly #options: PeeksOptions;
  readonly #budget: PeekBudget;

  constructor(options: PeeksOptions) {
    this.#options = options;
    this.#budget = new PeekBudget(options.nowMs);
  }

  /** Undefined: the look has to go the usual way. Throws the view's refusals, NOT_LEADER, NO_QUORUM. */
  async answer(call: ViewRequest): Promise<Answer | undefined> {
    const { base, leases } = this.#options;
    const { session, view } = call;
    if (session === INTERNAL_SESSION || !MAY_PEEK.has(view.view)) return undefined;
    // Only after a recall does the next change drop the pages of a mapping.
    if (view.view === 'extents' && view.isForCache) return undefined;
    if (view.view === 'read-directory' && view.leavesHolds !== true) {
      // It is asked for in order to be cached. Who has many holds recalled for that is about to go through all of them.
      if (!view.isAhead && holdsInTheWay(base.state, call).length > 1) this.#budget.bar(call);
      return undefined;
    }
    const hold = this.#onlyHold(call);
    if (hold === undefined || leases.isSilent(hold.session) || this.#isQuiet(call))
      return undefined;
    const peeked = await this.#budget.spend(call, hold.directory, async () => {
      const ino = this.#onlyInode(call);
      if (!(await this.#catchUp(call, hold, ino))) return undefined;
      const isReplaced = ino !== this.#onlyInode(call);
      if (isReplaced && !(await this.#catchUp(call, hold))) return undefined;
      // Another session may hold it by now, and has not been asked.
      const present = this.#onlyHold(call);
      if (present?.session !== hold.session) return 'left the hold';
      return asUncached(await viewWithBase(base, call), present);
    });
    // That bars nobody: it also happens when a status file is replaced while it is read.
    return peeked === 'left the hold' ? undefined : peeked;
  }

  #onlyHold(call: ViewRequest): DirectoryHold | undefined {
    const holds = holdsInTheWay(this.#options.base.state, call);
    return holds.length === 1 ? holds[0] : undefined;
  }

  /** Goes by the holder's clock. If that is wrong, there are only more recalls. */
  #isQuiet({ volume, view }: ViewRequest): boolean {
    const changedNs = lastChangeAround(this.#options.base.state, volume, view);
    if (changedNs === undefined) return false;
    return Math.abs(Number(this.#options.nowNs()) - changedNs) > QUIET_NS;
  }

  /** The one inode on which the answer depends. For an absent name that is its directory. A listing has none. */
  #onlyInode({ volume, view }: ViewRequest): InodeNumber | undefined {
    if (view.view === 'read-directory') return undefined;
    if (view.view !== 'lookup') return placeOf(view);
    return inodeNamed(this.#options.base.state, volume, view) ?? view.parent;
  }

  /** True when the state has all that the holder did before the call: to one inode, or to any. */
  async #catchUp(
    { volume }: ViewRequest,
    { session, directory }: DirectoryHold,
    ino?: InodeNumber,
  ): Promise<boolean> {
    const { questions, readBarrier } = this.#options;
    const notice = {
      notice: 'peek',
      volume,
      directory,
      ...(ino !== undefined && { ino }),
    } as const;
    const ask = (signal: AbortSignal) => questions.ask(session, notice, signal);
    const hasSent = await withDeadline('the holder', SEND_WAIT_MS, ask).catch((error: unknown) => {
      if (codeOf(error) !== 'DEADLINE') throw error;
      return false;
    });
    if (hasSent) await readBarrier();
    return hasSent;
  }
}

function asUncached(answer: Answer, { directory }: DirectoryHold): Answer {
  const marked = <T extends { readonly attributes: Attributes }>(one: T): T => {
    const { isNameCached: _, ...withoutName } = one.attributes;
    // The holder changes all names without a recall, except that of the hold itself.
    const attributes = one.attributes.ino === directory ? one.attributes : withoutName;
    return { ...one, attributes: { ...attributes, isUncached: true } };
  };
  if ('entries' in answer) return { ...answer, entries: answer.entries.map(marked) };
  return 'attributes' in answer ? marked(answer) : answer;
}
