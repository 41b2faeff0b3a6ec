/**
 * Prepares the next items before they are asked for, and keeps their order. When one fails, or `items` does, the
 * error is thrown in its place. Items after it that were begun are finished, and their errors are ignored.
 */
export async function* ahead<T, R>(
  items: AsyncIterable<T> | Iterable<T>,
  prepare: (item: T) => Promise<R>,
  max: number,
): AsyncGenerator<R> {
  let failure: { readonly error: unknown } | undefined;
  async function* untilFailure(): AsyncGenerator<T> {
    try {
      yield* items;
    } catch (error) {
      failure = { error };
    }
  }
  const begun: Promise<R>[] = [];
  for await (const item of untilFailure()) {
    const prepared = prepare(item);
    prepared.catch(() => {});
    begun.push(prepared);
    if (begun.length >= max) yield await begun.shift()!;
  }
  for (const prepared of begun) yield await prepared;
  if (failure !== undefined) throw failure.error;
}
