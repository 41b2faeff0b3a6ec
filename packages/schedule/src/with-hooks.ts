/** Takes a scheduled snapshot between the hooks of its volumes' containers. */
import { HoldfastError, type HookProgress, type HookWish } from '@holdfast/protocol';

/** Says a step of one request to the leader of the system shard, which waits a few seconds for news. */
export type AskForHooks = (step: HookWish['step']) => Promise<HookProgress>;

/**
 * Runs `take` once the pre hooks of all volumes have ended, also if they have failed. There is one of `asks` for each volume, and a
 * container with several of them runs its hooks once. The leader records failures, and has the post hooks run even if this process
 * dies. Throws CONFLICT for a container that wants no snapshot after a failure, and what `asks` and `take` do.
 */
export async function withHooks<T>(
  asks: readonly AskForHooks[],
  take: () => Promise<T>,
): Promise<T> {
  const taken = Promise.withResolvers<T>();
  let waiting = asks.length;
  const untilTaken = async (): Promise<T> => {
    waiting -= 1;
    if (waiting === 0) taken.resolve(Promise.try(take));
    return taken.promise;
  };
  const holds = asks.map((ask) => whileHeld(ask, untilTaken).catch(taken.reject));
  await Promise.allSettled([taken.promise, ...holds]);
  return taken.promise;
}

async function whileHeld<T>(ask: AskForHooks, take: () => Promise<T>): Promise<T> {
  let progress = await ask('begin');
  while (progress.state === 'waiting') progress = await ask('begin');
  if (progress.state === 'none') return take();
  let isOver = false;
  const hold = async (): Promise<void> => {
    for (let isHeld = true; isHeld;) isHeld = (await ask('hold')).state === 'ready' && !isOver;
  };
  try {
    if (progress.refusal !== undefined) throw new HoldfastError('CONFLICT', progress.refusal);
    // If the leader cannot be told, the request lapses.
    hold().catch(() => {});
    return await take();
  } finally {
    isOver = true;
    await ask('end').catch(() => {});
  }
}
