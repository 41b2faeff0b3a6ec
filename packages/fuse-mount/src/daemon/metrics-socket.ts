/** Serves a mount's metrics, and the commands for its images, on a socket in its state directory. */

import { chmodSync, closeSync, openSync, rmSync } from 'node:fs';
import type { RequestListener } from 'node:http';
import { join } from 'node:path';
import { LIMITS } from '@holdfast/protocol';
import { fetchHttp } from '@holdfast/runtime/http';
import type { AnswerImageCommand, ImageCommands } from '../block-volumes/image-commands.ts';
import { STATE_FILE } from '../restart/restart.ts';
import type { MountMetrics } from './metrics.ts';

/** Milliseconds to wait for the response of a busy daemon. */
const ANSWER_MS_MAX = 2_000;

/** Serves the metrics, to root only, until the process ends. Resolves when the socket is listening. */
export async function serveMetrics(
  stateDirectory: string,
  metrics: MountMetrics,
  answer?: AnswerImageCommand,
): Promise<void> {
  const path = join(stateDirectory, STATE_FILE.metrics);
  // Remove the socket of an earlier daemon.
  rmSync(path, { force: true });
  await throughDescriptor(stateDirectory, (short) =>
    metrics.serve({ path: short }, answer && listenerOf(answer)),
  );
  chmodSync(path, 0o600);
}

function listenerOf(answer: AnswerImageCommand): RequestListener {
  return ({ method, url = '' }, response) => {
    const [, command, name] = /^\/images\/(\w+)\/([^/]+)$/.exec(url) ?? [];
    if (method !== 'POST' || command === undefined || name === undefined)
      response.writeHead(404).end();
    else
      answer(command, name).then(
        (result) => response.end(JSON.stringify(result)),
        () => response.writeHead(500).end(),
      );
  };
}

/** Has the daemon do a command for a block volume. Undefined while no daemon responds. */
export async function askOfImage<Command extends keyof ImageCommands>(
  stateDirectory: string,
  command: Command,
  name: string,
): Promise<ImageCommands[Command] | undefined> {
  // An abort waits for the tries that are under way.
  const waitMs = command === 'abort' ? 2 * LIMITS.operationWaitMs : ANSWER_MS_MAX;
  const path = `/images/${command}/${encodeURIComponent(name)}`;
  const text = await unlessSilent(stateDirectory, (socketPath) =>
    textAt(socketPath, path, AbortSignal.timeout(waitMs), 'POST'),
  );
  return text ? (JSON.parse(text) as ImageCommands[Command]) : undefined;
}

/** Reads the metrics that {@link serveMetrics} serves. Undefined while no daemon responds, for example during a restart. */
export function readMetrics(stateDirectory: string): Promise<string | undefined> {
  return unlessSilent(stateDirectory, (socketPath) =>
    textAt(socketPath, '/metrics', AbortSignal.timeout(ANSWER_MS_MAX)),
  );
}

async function unlessSilent(
  stateDirectory: string,
  ask: (socketPath: string) => Promise<string>,
): Promise<string | undefined> {
  try {
    return await throughDescriptor(stateDirectory, ask);
  } catch (error) {
    const { code = '' } = error as NodeJS.ErrnoException;
    if (['ENOENT', 'ECONNREFUSED', 'ECONNRESET', 'ABORT_ERR'].includes(code)) return undefined;
    throw error;
  }
}

/** Whether a daemon answers at that socket before the signal aborts. It is asked for no metrics, which cost time. */
export function daemonAnswers(stateDirectory: string, signal: AbortSignal): Promise<boolean> {
  return throughDescriptor(stateDirectory, (socketPath) => textAt(socketPath, '/', signal)).then(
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

async function textAt(
  socketPath: string,
  path: string,
  signal: AbortSignal,
  method = 'GET',
): Promise<string> {
  return (await fetchHttp({ socketPath }, { method, path, signal })).text;
}
