/** Works through a list, a few items at a time. */

/** Does something with each item, `limit` at a time, until `isOver`. Rejects with the first failure, all ended. */
export async function forEachOf<T>(
  items: readonly T[],
  limit: number,
  action: (item: T) => Promise<void>,
  isOver: () => boolean,
): Promise<void> {
  let next = 0;
  const failures: unknown[] = [];
  const worker = async (): Promise<void> => {
    while (next < items.length && failures.length === 0 && !isOver()) {
      const item = items[next++] as T;
      await action(item).catch((error: unknown) => failures.push(error));
    }
  };
  await Promise.all(Array.from({ length: Math.min(limit, items.length) }, worker));
  if (failures.length > 0) throw failures[0];
}

/** As {@link forEachOf}, to the end of the list. Resolves to the results, in the order of the items. */
export async function mapInParallel<T, R>(
  items: readonly T[],
  limit: number,
  task: (item: T) => Promise<R>,
): Promise<R[]> {
  const results: R[] = [];
  const keep = async (at: number): Promise<void> => {
    results[at] = await task(items[at] as T);
  };
  await forEachOf([...items.keys()], limit, keep, () => false);
  return results;
}
