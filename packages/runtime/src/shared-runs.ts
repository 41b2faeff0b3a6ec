/**
 * Runs `work` one at a time, for any number of callers. Those who come during a run share the next one, so no answer is
 * older than its question.
 */
export function sharingRuns<T>(work: () => Promise<T>): () => Promise<T> {
  let running: Promise<unknown> = Promise.resolve();
  let next: Promise<T> | undefined;
  const begin = (): Promise<T> => {
    next = undefined;
    return work();
  };
  return () => {
    next ??= running.then(begin, begin);
    running = next;
    return next;
  };
}
