/** Stops waiting for work that goes on for others. */
import { addAbortListener } from 'node:events';
import { HoldfastError } from '@holdfast/protocol';

/** What `work` comes to, or undefined as soon as the signal is aborted. */
export async function unlessAborted<T>(
  work: Promise<T>,
  signal: AbortSignal | undefined,
): Promise<T | undefined> {
  if (signal === undefined) return work;
  const aborted = Promise.withResolvers<undefined>();
  const listening = addAbortListener(signal, () => aborted.resolve(undefined));
  try {
    return await Promise.race([work, aborted.promise]);
  } finally {
    listening[Symbol.dispose]();
  }
}

/** Waits for `work`. Throws what that does, or EINTR once the signal is aborted. */
export async function interruptible<T>(
  work: Promise<T>,
  signal: AbortSignal | undefined,
): Promise<T> {
  const result = await unlessAborted(work, signal);
  if (signal?.aborted === true) throw new HoldfastError('EINTR');
  return result as T;
}
