/**
 * One replica's disk loses its last write in some crashes, although that was flushed and confirmed. Raft does not promise to
 * survive that. This knows the cases behind "Damaged disks" in docs/reference/data-loss.md;
 * in all others, every promise must be kept.
 */
import { codeOf } from '@holdfast/protocol';
import { type Heartbeat, isVoter, type Message, RaftBug, type Ready } from '@holdfast/raft';
import { type SimulatedClock, TICK } from './clock.ts';
import type { LogImage, SimDisk } from './disk.ts';
import type { ObservedNode, Observer } from './observer.ts';
import type { Random } from './random.ts';

/** A node as far as this fault needs it. */
interface StruckNode extends ObservedNode {
  readonly isLost: boolean;
  readonly isStateLost: boolean;
  crash(): void;
  restart(): void;
}

interface Place {
  readonly index: number;
  readonly term: number;
}

interface LostEntry extends Place {
  /** Of the log up to it. */
  readonly hash: number;
  /** A leader lacks it, and the victim voted in that term without knowing of the loss. */
  isVotedAway: boolean;
}

const NOWHERE: Place = { index: 0, term: 0 };

function reaches(a: Place, b: Place): boolean {
  return a.term > b.term || (a.term === b.term && a.index >= b.index);
}

/** Decides when a write is lost, and follows what comes of it. */
export class LostWrites {
  readonly #clock: SimulatedClock;
  readonly #observer: Observer<StruckNode>;
  readonly #random: Random;
  /** The replica with the bad disk. */
  readonly victim: number;
  readonly #lost: LostEntry[] = [];
  /** Hashes of the committed log, by index. */
  readonly #committed: (number | undefined)[] = [0];
  /** The victim's present start has dropped a write. */
  isTorn = false;
  /** How far leaders have told it since that start that its log had reached. */
  #told = NOWHERE;
  /** The same at the time of its vote, by term. */
  readonly #toldAtVote = new Map<number, Place>();
  /** The latest term that it has forgotten, or its vote in which. */
  #forgottenTerm = 0;
  #hasBrokenWord = false;
  /** No more losses. */
  isOver = false;

  constructor(
    clock: SimulatedClock,
    observer: Observer<StruckNode>,
    random: Random,
    voters: number,
  ) {
    this.#clock = clock;
    this.#observer = observer;
    this.#random = random;
    this.victim = random.between(1, voters);
    this.#crashOften(random.pick([15, 40, 100]) * TICK);
  }

  /** Other crashes mostly last so long that the leader who counted on the write is gone. */
  #crashOften(mean: number): void {
    this.#clock.after(1 + this.#random.around(mean), () => {
      if (this.isOver) return;
      this.#crashBriefly(this.victim);
      this.#crashOften(mean);
    });
  }

  #crashBriefly(id: number): void {
    const node = this.#observer.nodes.get(id)!;
    node.crash();
    this.#observer.onCrash(node);
    this.#clock.after(this.#random.around(TICK), () => node.restart());
  }

  /** The limit that this world has run into, if any. From then on nothing is promised. */
  get limit(): string | undefined {
    if (this.#hasBrokenWord) return 'forgot a term or a vote';
    const needed = this.#lost.filter(({ index, hash }) => this.#committed[index] === hash);
    if (needed.some(({ isVotedAway }) => isVotedAway)) return 'voted before it knew';
    return needed.every((entry) => this.#isKept(entry)) ? undefined : 'no voter has it';
  }

  #isKept({ index, hash }: LostEntry): boolean {
    const nodes = [...this.#observer.nodes.values()];
    // A voter that was removed may never hear of it.
    const [newest] = nodes.map(({ group }) => group.status()).sort((a, b) => b.commit - a.commit);
    return nodes.some(({ id, disk, isLost, isStateLost }) => {
      if (isLost || !isVoter(newest!.membership, id)) return false;
      return index <= disk.view.base.index ? !isStateLost : disk.view.hashAt(index) === hash;
    });
  }

  /** The victim crashes. True when its disk goes back to before the last flush, which it only can if `isPossible`. */
  strikes({ durable, beforeLastFlush: before }: SimDisk, isPossible: boolean): boolean {
    this.#told = NOWHERE;
    this.isTorn = isPossible && !this.isOver && this.#random.chance(0.7);
    if (this.isTorn) this.#lose(durable, before!);
    return this.isTorn;
  }

  #lose(now: LogImage, before: LogImage): void {
    this.#observer.count('lost write');
    for (const { entry, hash } of now.stored) {
      const { index, term } = entry;
      if (before.hashAt(index) !== hash) this.#lost.push({ index, term, hash, isVotedAway: false });
    }
    const { term = 0, vote } = now.hardState ?? {};
    if (term !== (before.hardState?.term ?? 0) || vote !== before.hardState?.vote)
      this.#forgottenTerm = Math.max(this.#forgottenTerm, term);
  }

  /** Whether that replica has flushed the entry and lost it: a leader cannot know. */
  hasLost(id: number, index: number, hash: number): boolean {
    return id === this.victim && this.#lost.some((e) => e.index === index && e.hash === hash);
  }

  /** A node has written a Ready to its log. */
  onReady({ id, group, disk: { view } }: ObservedNode, ready: Ready): void {
    const { role, term, commit } = group.status();
    if (id === this.victim) this.#onOwnReady(ready, term, role === 'leader');
    while (this.#committed.length <= commit)
      this.#committed.push(view.hashAt(this.#committed.length));
    const told = this.#toldAtVote.get(term);
    if (role !== 'leader' || told === undefined) return;
    for (const entry of this.#lost) {
      const isLacking = entry.index >= view.base.index && view.hashAt(entry.index) !== entry.hash;
      if (isLacking && term > entry.term && !reaches(told, entry)) entry.isVotedAway = true;
    }
  }

  #onOwnReady(ready: Ready, term: number, isLeader: boolean): void {
    if (ready.hardState?.vote && !this.#toldAtVote.has(term))
      this.#toldAtVote.set(term, this.#told);
    if (term > this.#forgottenTerm) return;
    const breaksWord = (message: Message) =>
      message.kind === 'voteReply'
        ? message.granted
        : ['appendReply', 'heartbeatReply'].includes(message.kind) && term < this.#forgottenTerm;
    this.#hasBrokenWord ||=
      isLeader || [...ready.messages, ...ready.messagesAfterPersist].some(breaksWord);
  }

  /** Steps a message at the victim, which may stop its process. */
  step({ group }: ObservedNode, message: Message): void {
    const missed = message.kind === 'heartbeat' ? this.#missedBy(message) : undefined;
    // A start that has dropped nothing cannot tell the loss from an old copy of its disk.
    const isUnexplained = missed !== undefined && !this.isTorn;
    try {
      group.step(message);
    } catch (error) {
      const mayRefuse = isUnexplained || message.term <= this.#forgottenTerm;
      if (isUnexplained && error instanceof RaftBug) this.#stop(message.from);
      else if (!mayRefuse || codeOf(error) !== 'BAD_REQUEST') throw error;
      return;
    }
    if (missed === undefined || isUnexplained || message.term < group.status().term) return;
    if (reaches(this.#told, missed)) return;
    this.#told = missed;
    this.#observer.count('told of a loss');
  }

  /** The entry that a heartbeat counts on, if the victim has lost it and does not have it again. */
  #missedBy({ confirmed }: Heartbeat): Place | undefined {
    if (!this.#lost.some(({ index }) => index === confirmed?.index)) return undefined;
    const term = this.#observer.nodes.get(this.victim)!.disk.term(confirmed!.index);
    return term === confirmed!.term || term === 'compacted' ? undefined : confirmed;
  }

  /** It would stop at each start until there is an election, so the operator restarts the leader too. */
  #stop(leader: number): void {
    this.#observer.count('stopped by a loss');
    this.#crashBriefly(this.victim);
    this.#crashBriefly(leader);
  }
}
