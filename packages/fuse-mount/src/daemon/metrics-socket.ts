/** Serves a mount's metrics on a socket in its state directory. */
import { chmodSync, closeSync, openSync, rmSync } from 'node:fs';
import { get } from 'node:http';
import { join } from 'node:path';
import { STATE_FILE } from '../restart/restart.ts';
import type { MountMetrics } from './metrics.ts';

/** Milliseconds for an answer of a daemon that has much to do. */
const ANSWER_MS_MAX = 2_000;

/** Serves them for root alone until the process ends; resolves when it listens. */
export async function serveMetrics(stateDirectory: string, metrics: MountMetrics): Promise<void> {
  const path = join(stateDirectory, STATE_FILE.metrics);
  // That of an earlier daemon.
  rmSync(path, { force: true });
  await throughDescriptor(stateDirectory, (short) => metrics.serve({ path: short }));
  chmodSync(path, 0o600);
}

/** What `/metrics` says, for {@link serveMetrics}; undefined while no daemon answers, as when one is being started. */
export async function readMetrics(stateDirectory: string): Promise<string | undefined> {
  try {
    return await throughDescriptor(stateDirectory, (socketPath) =>
      getText(socketPath, '/metrics', AbortSignal.timeout(ANSWER_MS_MAX)),
    );
  } catch (error) {
    const { code = '' } = error as NodeJS.ErrnoException;
    if (['ENOENT', 'ECONNREFUSED', 'ECONNRESET', 'ABORT_ERR'].includes(code)) return undefined;
    throw error;
  }
}

/** Whether a daemon answers at that socket before the signal aborts. It is asked for no metrics, which cost time. */
export function daemonAnswers(stateDirectory: string, signal: AbortSignal): Promise<boolean> {
  return throughDescriptor(stateDirectory, (socketPath) => getText(socketPath, '/', signal)).then(
    () => true,
    () => false,
  );
}

/** The path of a socket has 107 bytes at most (unix(7)), and a state directory may have a longer name. */
async function throughDescriptor<T>(
  directory: string,
  act: (path: string) => Promise<T>,
): Promise<T> {
  const descriptor = openSync(directory, 'r');
  try {
    return await act(`/proc/self/fd/${descriptor}/${STATE_FILE.metrics}`);
  } finally {
    closeSync(descriptor);
  }
}

function getText(socketPath: string, path: string, signal: AbortSignal): Promise<string> {
  return new Promise((resolve, reject) => {
    get({ socketPath, path, agent: false, signal }, (response) => {
      response.setEncoding('utf8');
      response.toArray().then((parts) => resolve(parts.join('')), reject);
    }).on('error', reject);
  });
}
