/** Lets the gauges of one scrape share what takes long to work out. prom-client collects them all before it awaits any. */
export function oncePerScrape<T>(compute: () => readonly T[]): () => readonly T[] {
  let known: readonly T[] | undefined;
  return () => {
    if (known !== undefined) return known;
    queueMicrotask(() => {
      known = undefined;
    });
    known = compute();
    return known;
  };
}
