/**
 * One pass of a move: compares both sides, copies what differs, and compares again.
 *
 * An entry counts as copied if it has the stamp that it had then. That is sound only if each later write changes the stamp, and a write
 * within the same tick of the source's clock does not. So a pass reads a file only a tick after it has seen the stamp. It never compares
 * the source's clock with its own.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import {
  type ChangeList,
  type ComparedTrees,
  type CopyCounts,
  compareTrees,
  type SourceEntry,
  StampList,
  stampOf,
  type TreeComparison,
  type TreeDifference,
} from '@holdfast/file-tree';
import { codeOf, describeFailure, HoldfastError, nameText } from '@holdfast/protocol';
import { attributeWarning } from '../attribute-warning.ts';
import { copied, type Done, type ExpectedWork } from '../work-done.ts';
import { withNotKept } from './not-kept.ts';
import type { MoveNotes, MoveRecord } from './notes.ts';
import { findWriters } from './open-writers.ts';
import type { MoveSource } from './source.ts';
import type { StagedCopy } from './staged-copy.ts';
import { type PassFacts, WATCH_MS } from './stop-estimate.ts';

/** Milliseconds of the coarsest tick, FAT's two seconds, and some. It also lets a write end that has only set the times yet. */
const COARSE_TICK_MS = 2_100;
/** The same where times have fractions of a second: the kernel's own tick is at most 10 ms, and that of Windows 16. */
const FINE_TICK_MS = 50;
/** Milliseconds of copying that a kill may cost. What was copied since is not lost, but read again on both sides. */
const NOTE_MS = 10_000;
/** Failures that concern one entry. All others end the pass. */
const OF_ONE_ENTRY = [
  'NOT_FOUND',
  'CONFLICT',
  'FORBIDDEN',
  'DISK_FAILED',
  'ENAMETOOLONG',
  'EINVAL',
];
/** Failures that are named. */
const FAILURES_MAX = 100;

/** What a pass tells while it runs. */
export interface MoveReport {
  /** Begins a step, and returns what is told of its progress. */
  readonly onStep: (
    step: 'compare' | 'copy' | 'check',
    expected: ExpectedWork,
  ) => (done: Done) => void;
  readonly onWarning: (path: string, text: string) => void;
  /** The volume did not exist. */
  readonly onMade?: () => void;
  readonly signal: AbortSignal;
}

/** What a pass works with. */
export interface PassParts {
  readonly source: MoveSource;
  readonly copy: StagedCopy;
  readonly notes: MoveNotes;
  readonly record: MoveRecord;
  readonly report: MoveReport;
  /** The programs that use the source are said to be stopped. */
  readonly isLast: boolean;
  /** Trusts no stamp, and so compares every byte. */
  readonly comparesAll: boolean;
  readonly isLeftOut: ComparedTrees['isLeftOut'];
}

/** How a pass has ended. */
export interface PassResult extends Omit<PassFacts, 'openMs'> {
  /** What the source has below its root. */
  readonly size: Done;
  readonly counts: CopyCounts;
  /** The second comparison. */
  readonly left: Pick<TreeComparison, 'differences' | 'differenceCount'>;
  /** The first few entries that could not be copied, for another reason than that they changed. */
  readonly failures: readonly TreeDifference[];
  readonly notKept: MoveRecord['notKept'];
}

/** Run it once, and in bulk: then no stamp is stored after a change was lost. */
export class MovePass {
  readonly #parts: PassParts;
  #record: MoveRecord;
  readonly #failures: TreeDifference[] = [];
  /** Of all entries that this pass has copied. */
  readonly #copied = new StampList();
  /** Of those that later passes may trust, until they are stored. */
  #unnoted = new StampList();
  /** Those that they may not. */
  readonly #untrusted = { entries: 0, bytes: 0 };
  #size = { files: 0, bytes: 0 };
  #rootNames = 0;

  constructor(parts: PassParts) {
    this.#parts = parts;
    this.#record = parts.record;
  }

  /** The last pass throws CONFLICT if a program of this host has a file of the source open for writing. Throws the errors of the copy. */
  async run(): Promise<PassResult> {
    const { notes, isLast, comparesAll, report } = this.#parts;
    const stored = await notes.stamps();
    const known = comparesAll ? new StampList() : stored;
    const beganAtMs = performance.now();
    const first = await this.#compare('compare', {
      isCopied: (stamp) => known.has(stamp),
      ...(isLast && { onEntry: await writerRefusal() }),
    });
    const { changes, same } = first;
    // A directory that is renamed and renamed back would bring old stamps back.
    if (same.count < stored.count) await notes.replaceStamps(same);
    // A stop is not made longer for stamps that only a failed last pass would need.
    const isForLater = !isLast || known.count === 0;
    await this.#forgetCached(first.lookAlikes);
    await this.#settle(changes, isForLater);
    const copyAtMs = performance.now();
    const counts = await this.#copy(changes, isForLater);
    const copyMs = performance.now() - copyAtMs;
    if (isLast) await until(beganAtMs + WATCH_MS, report.signal);
    const checkAtMs = performance.now();
    const second = await this.#compare('check', {
      isCopied: (stamp) => same.has(stamp) || this.#copied.has(stamp),
      // Other passes take their time, which is that of the next pass.
      earlier: isLast ? first : undefined,
    });
    const { entries, bytes } = this.#untrusted;
    return {
      size: this.#size,
      counts,
      left: second,
      failures: [
        ...new Map(
          [...this.#failures, ...second.unreadable].map((one) => [one.path, one]),
        ).values(),
      ],
      notKept: this.#record.notKept,
      compareMs: performance.now() - checkAtMs,
      copyMs,
      copied: changes,
      waiting: { entries: second.changes.entries + entries, bytes: second.changes.bytes + bytes },
      rootNames: this.#rootNames,
    };
  }

  #compare(
    step: 'compare' | 'check',
    how: Pick<ComparedTrees, 'isCopied' | 'earlier' | 'onEntry'>,
  ): Promise<TreeComparison> {
    const { source, copy, isLeftOut, report } = this.#parts;
    const onDone = report.onStep(step, step === 'check' ? this.#size : {});
    const size = { files: 0, bytes: 0 };
    [this.#size, this.#rootNames] = [size, 0];
    const onEntry = (path: string, entry: SourceEntry): void => {
      how.onEntry?.(path, entry);
      size.files++;
      size.bytes += entry.size;
      if (path === entry.name) this.#rootNames++;
      onDone(size);
    };
    const trees = { source: source.tree, copy: copy.tree, isLeftOut, signal: report.signal };
    return compareTrees({ ...trees, ...how, onEntry });
  }

  async #forgetCached(paths: readonly string[]): Promise<void> {
    const { tree, fileSystems } = this.#parts.source;
    if (paths.length === 0 || !fileSystems.cachesByMtime((await tree.root()).deviceId)) return;
    for (const path of paths)
      await tree.invalidate(path).catch((error: unknown) => this.#leaveOut(path, error));
    await sleep(FINE_TICK_MS);
  }

  /** Waits until any further write to the changed entries would change their stamps. */
  async #settle(changes: ChangeList, isForLater: boolean): Promise<void> {
    if (changes.isEmpty) return;
    const { source, report } = this.#parts;
    const tickMs = isForLater || changes.hasCoarseTimes ? COARSE_TICK_MS : FINE_TICK_MS;
    await until(changes.foundAtMs + tickMs, report.signal);
    if (!isForLater) return;
    for (const path of changes.fileSystems)
      await source.tree.writeBack(path).catch(() => source.tree.writeBack(''));
  }

  async #copy(changes: ChangeList, isForLater: boolean): Promise<CopyCounts> {
    const { source, copy, report } = this.#parts;
    const onDone = report.onStep('copy', { files: changes.entries, bytes: changes.bytes });
    const nowMs = Date.now();
    const onCopied = (path: string, entry: SourceEntry): void => {
      const stamp = stampOf(path, entry);
      this.#copied.add(stamp);
      if (isForLater && source.fileSystems.showsWrites(entry, nowMs)) this.#unnoted.add(stamp);
      else {
        this.#untrusted.entries++;
        this.#untrusted.bytes += entry.size;
      }
    };
    const warn = attributeWarning(report.onWarning);
    const sink = copy.sink((path, what, error) => {
      warn(path, what, error);
      this.#record = { ...this.#record, notKept: withNotKept(this.#record.notKept, what, path) };
    });
    const [over, failed] = [new AbortController(), new AbortController()];
    const noting = this.#keepNoting(over.signal).catch((error: unknown) => failed.abort(error));
    const copying = changes.apply(sink, {
      source: source.tree,
      signal: AbortSignal.any([report.signal, failed.signal]),
      onCopied,
      onProblem: (path, error) => this.#leaveOut(path, error),
      onProgress: (counts) => onDone({ files: copied(counts), bytes: counts.bytesDone }),
    });
    // What is complete is noted however the copy ends.
    await Promise.allSettled([copying]);
    over.abort();
    await noting;
    const counts = await copying;
    failed.signal.throwIfAborted();
    return counts;
  }

  /** Goes on without an entry, or throws. The second comparison finds what is missing. */
  #leaveOut(path: string, error: unknown): void {
    const code = codeOf(error) ?? '';
    if (!OF_ONE_ENTRY.includes(code)) throw error;
    const hasChanged = code === 'NOT_FOUND' || (error as HoldfastError).detail['isCutOff'] === true;
    if (!hasChanged && this.#failures.length < FAILURES_MAX)
      this.#failures.push({ path, what: `cannot be copied (${describeFailure(error)})` });
  }

  /** Stores stamps from time to time, and once more when the copy is `over`. */
  async #keepNoting(over: AbortSignal): Promise<void> {
    const { copy, notes } = this.#parts;
    for (let isFinal = false, stored = this.#record.notKept; !isFinal;) {
      await sleep(NOTE_MS, undefined, { signal: over }).catch(() => {});
      isFinal = over.aborted;
      const [stamps, record] = [this.#unnoted, this.#record];
      this.#unnoted = new StampList();
      await copy.flush();
      if (record.notKept !== stored) await notes.setRecord(record);
      stored = record.notKept;
      if (stamps.count > 0) await notes.addStamps(stamps);
    }
  }
}

/** On the clock of `performance`. */
function until(atMs: number, signal: AbortSignal): Promise<void> {
  return sleep(Math.max(0, atMs - performance.now()), undefined, { signal });
}

async function writerRefusal(): Promise<(path: string, entry: SourceEntry) => void> {
  const writerOf = await findWriters();
  return (path, entry) => {
    const writer = writerOf(entry);
    if (writer === undefined) return;
    const message = `${writer} has ${JSON.stringify(nameText(path))} open for writing: stop it first`;
    throw new HoldfastError('CONFLICT', message);
  };
}
