/** Ends commands and services at SIGTERM, SIGINT and SIGHUP. */
import { HoldfastError } from '@holdfast/protocol';

/** Milliseconds that a service whose work is done may be kept by what others left open. */
const LINGER_MS_MAX = 2_000;

/**
 * The variable in which the parts of `holdfast run` find its process id; the mount's keeper reads it too. Ctrl-C and a hangup
 * reach all of them at once. They pass those over, and wait for their SIGTERM, which comes in order.
 */
export const SUPERVISOR_VARIABLE = 'HOLDFAST_SUPERVISOR';

/** Resolves at the first SIGTERM, SIGINT or SIGHUP; in a part of `holdfast run` at SIGTERM only. */
export function stopSignal(): Promise<NodeJS.Signals> {
  return new Promise((resolve) => {
    process.once('SIGTERM', resolve);
    if (process.env[SUPERVISOR_VARIABLE] === String(process.ppid))
      process.on('SIGINT', () => {}).on('SIGHUP', () => {});
    // A hangup can come twice: from the shell, and from the kernel.
    else process.once('SIGINT', resolve).on('SIGHUP', resolve);
  });
}

/** Aborts at the {@link stopSignal}, with EINTR and these words. */
export function stopReason(words: (signal: NodeJS.Signals) => string): AbortSignal {
  const stop = new AbortController();
  void stopSignal().then((signal) => stop.abort(new HoldfastError('EINTR', words(signal))));
  return stop.signal;
}

/** Runs work that must not be left half done. SIGTERM, SIGINT and SIGHUP only get a word through `tell` meanwhile. */
export async function withoutInterruption<T>(
  tell: (words: string) => void,
  work: () => Promise<T>,
): Promise<T> {
  const signals = ['SIGTERM', 'SIGINT', 'SIGHUP'] as const;
  const passOver = (): void => tell('this cannot be interrupted, and ends by itself');
  for (const signal of signals) process.on(signal, passOver);
  try {
    return await work();
  } finally {
    for (const signal of signals) process.off(signal, passOver);
  }
}

/**
 * To be called when a service has stopped: should something that nobody waits for any more (a socket,
 * a timer) keep the process, it ends all the same, and says what that was.
 */
export function endSoon(): void {
  const timer = setTimeout(() => {
    // Timers that nobody waits for any more are no news, and lose nothing.
    const kept = new Set(process.getActiveResourcesInfo());
    for (const name of ['Timeout', 'Immediate']) kept.delete(name);
    if (kept.size > 0)
      console.error(`holdfast: stopped, but kept by: ${[...kept].join(', ')}; ending now`);
    process.exit();
  }, LINGER_MS_MAX);
  timer.unref();
}
