/** Caches what attributes do not tell of an inode: extended attributes, holes, a link's target, a directory's parent. */
import {
  type Attributes,
  HoldfastError,
  ownBytes,
  type View,
  type ViewAnswers,
  type VolumeNumber,
} from '@holdfast/protocol';
import { LRUCache } from 'lru-cache';

/** Bytes of extended attributes, links' targets and the like that a mount keeps; the longest unused is dropped first. */
const BYTES_MAX = 16 * 2 ** 20;
/** What an answer costs beside its own bytes, about. */
const OVERHEAD_BYTES = 400;

/** A look whose answer only changes with a change of its inode. */
export type DetailView = Extract<
  View,
  { view: 'read-link' | 'xattr' | 'xattr-names' | 'seek' | 'data-ranges' | 'parent' }
>;

type Detail = ViewAnswers[DetailView['view']];
/** 'ENODATA': no such extended attribute. 'ENXIO': no more data. */
type Outcome = Detail | 'ENODATA' | 'ENXIO';

/** Nothing has to be dropped here: an answer counts only while the cached attributes are the same object (see MetadataCache.attributes). */
export class DetailCache {
  readonly #outcomes = new LRUCache<string, { of: Attributes; outcome: Outcome }>({
    maxSize: BYTES_MAX,
    sizeCalculation: ({ outcome }, key) => OVERHEAD_BYTES + key.length + bytesOf(outcome),
  });

  /**
   * Answers from memory, or with `ask`. `cached` is what is cached now of the inode. Throws what `ask` does, or did.
   * The answer may be shared: do not change it.
   */
  async look<V extends DetailView>(
    volume: VolumeNumber,
    view: V,
    cached: Attributes | undefined,
    ask: () => Promise<ViewAnswers[V['view']]>,
  ): Promise<ViewAnswers[V['view']]> {
    if (cached === undefined) return ask();
    const key = `${volume}${JSON.stringify(view)}`;
    let known = this.#outcomes.get(key);
    if (known?.of !== cached) {
      known = { of: cached, outcome: await ask().then(withOwnBytes, absenceOf) };
      this.#outcomes.set(key, known);
    }
    if (typeof known.outcome === 'string') throw new HoldfastError(known.outcome);
    return known.outcome as ViewAnswers[V['view']];
  }
}

/** A value is a part of the message that it came with, and would keep all of that in memory. */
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
