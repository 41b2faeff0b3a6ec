/** Caches what an inode's attributes lack: extended attributes, holes, link target, and parent. */
import { budgeted } from '@holdfast/memory/budget';
import {
  type Attributes,
  type DirectoryEntry,
  HoldfastError,
  type InodeNumber,
  type NodeReference,
  ownBytes,
  type View,
  type ViewAnswers,
  type VolumeNumber,
} from '@holdfast/protocol';
import { LRUCache } from 'lru-cache';
import { NextFiles } from '../prefetch/next-files.ts';

/** Limit on the bytes that a mount caches here. The least recently used entry is evicted first. */
const BYTES_MAX = budgeted(16 * 2 ** 20);
/** Approximate overhead of an entry, in bytes. */
const OVERHEAD_BYTES = 400;
/** Limit on distinct queries whose recent inodes are tracked for prefetching. */
const QUESTIONS_MAX = 16;

/** A query whose result changes only when its inode does. */
export type DetailView = Extract<
  View,
  { view: 'read-link' | 'xattr' | 'xattr-names' | 'seek' | 'data-ranges' | 'parent' }
>;

type Detail = ViewAnswers[DetailView['view']];
/** 'ENODATA': no such extended attribute. 'ENXIO': no more data. */
type Outcome = Detail | 'ENODATA' | 'ENXIO';

/**
 * Needs no invalidation: an entry is valid only while the inode's cached attributes are the same
 * object (see MetadataCache.attributes).
 */
export class DetailCache {
  readonly #outcomes = new LRUCache<string, { of: Attributes; outcome: Outcome }>({
    maxSize: BYTES_MAX,
    sizeCalculation: ({ outcome }, key) => OVERHEAD_BYTES + key.length + bytesOf(outcome),
  });
  readonly #askedOf = new LRUCache<string, NextFiles>({ max: QUESTIONS_MAX });
  readonly #parents = new WeakMap<Attributes, InodeNumber>();
  readonly #cached: (node: NodeReference) => Attributes | undefined;

  /** `cached` returns an inode's currently cached attributes. */
  constructor(cached: (node: NodeReference) => Attributes | undefined) {
    this.#cached = cached;
  }

  /**
   * Records the parent of listed subdirectories, which saves a query for `..` in their listings.
   */
  foundIn(parent: InodeNumber, entries: readonly DirectoryEntry[]): void {
    for (const { attributes } of entries)
      if (attributes.kind === 'directory') this.#parents.set(attributes, parent);
  }

  /**
   * Answers from memory, or with `ask`. Throws the errors of `ask`, including cached ones. The
   * result may be shared and must not be changed. If a program makes the same query of inode after
   * inode, the next ones are prefetched.
   */
  async look<V extends DetailView>(
    volume: VolumeNumber,
    view: V,
    ask: (view: V) => Promise<ViewAnswers[V['view']]>,
  ): Promise<ViewAnswers[V['view']]> {
    const node = { volume, ino: view.ino };
    const cached = this.#cached(node);
    if (cached === undefined) return ask(view);
    const parent = view.view === 'parent' ? this.#parents.get(cached) : undefined;
    if (parent !== undefined) return { parent } as ViewAnswers[V['view']];
    const question = JSON.stringify({ ...view, ino: undefined });
    const keyOf = ({ ino }: Attributes): string => `${volume}/${ino}${question}`;
    const known = (of: Attributes): Outcome | undefined => {
      const kept = this.#outcomes.get(keyOf(of));
      return kept?.of === of ? kept.outcome : undefined;
    };
    const fetch = async (of: Attributes): Promise<Outcome> => {
      const outcome = await ask({ ...view, ino: of.ino }).then(withOwnBytes, absenceOf);
      this.#outcomes.set(keyOf(of), { of, outcome });
      return outcome;
    };
    const askedOf = this.#askedOf.get(question) ?? new NextFiles(this.#cached);
    this.#askedOf.set(question, askedOf);
    const isNew = askedOf.read(node);
    let outcome = known(cached);
    if (outcome === undefined) {
      const next = (isNew ? askedOf.around(node) : []).filter(
        (of) => isAskedAhead(view, of) && known(of) === undefined,
      );
      [outcome] = await Promise.all([fetch(cached), Promise.allSettled(next.map(fetch))]);
    }
    if (typeof outcome === 'string') throw new HoldfastError(outcome);
    return outcome as ViewAnswers[V['view']];
  }
}

function isAskedAhead({ view }: DetailView, { kind, hasXattrs }: Attributes): boolean {
  if (view === 'read-link') return kind === 'symlink';
  return (view === 'xattr' || view === 'xattr-names') && hasXattrs === true;
}

/** Copies a value, which would otherwise keep its whole message in memory. */
function withOwnBytes(detail: Detail): Detail {
  return 'value' in detail ? { value: ownBytes(detail.value) } : detail;
}

function absenceOf(error: unknown): Outcome {
  const code = error instanceof HoldfastError ? error.code : undefined;
  if (code === 'ENODATA' || code === 'ENXIO') return code;
  throw error;
}

function bytesOf(outcome: Outcome): number {
  if (typeof outcome === 'string') return 0;
  return 'value' in outcome ? outcome.value.length : JSON.stringify(outcome).length;
}
