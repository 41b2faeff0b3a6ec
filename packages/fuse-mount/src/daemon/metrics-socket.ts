/** Serves a mount's metrics on a socket in its state directory. */
import { chmodSync, closeSync, openSync, rmSync } from 'node:fs';
import { get } from 'node:http';
import { join } from 'node:path';
import { STATE_FILE } from '../restart/restart.ts';
import type { MountMetrics } from './metrics.ts';

/** Milliseconds to wait for the response of a busy daemon. */
const ANSWER_MS_MAX = 2_000;

/** Serves the metrics, to root only, until the process ends. Resolves when the socket is listening. */
export async function serveMetrics(stateDirectory: string, metrics: MountMetrics): Promise<void> {
  const path = join(stateDirectory, STATE_FILE.metrics);
  // Remove the socket of an earlier daemon.
  rmSync(path, { force: true });
  await throughDescriptor(stateDirectory, (short) => metrics.serve({ path: short }));
  chmodSync(path, 0o600);
}

/** Reads the metrics that {@link serveMetrics} serves. Undefined while no daemon responds, for example during a restart. */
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
