/** Checks that the volume driver answers. */

import { existsSync } from 'node:fs';
import { fetchHttp } from '@holdfast/runtime/http';
import { restartAdvice, startAdvice } from '@holdfast/runtime/installation';
import { type Finding, finding } from './finding.ts';

/** Milliseconds for one answer; the driver itself waits 4 s for the cluster. */
const ANSWER_MS = 10_000;

/** The sockets of both sides. */
export interface DriverSockets {
  readonly driver: string;
  readonly engine: string;
}

/** Whether the Docker volume driver of this host answers, as the engine would ask it. */
export async function checkDriver(
  { driver, engine }: DriverSockets,
  limitMs: number = ANSWER_MS,
): Promise<Finding> {
  const check = 'volume driver';
  if (!existsSync(driver)) {
    const hasEngine = existsSync(engine);
    const wrong = `no ${driver}: containers cannot use volumes; ${startAdvice("start 'holdfast run', or 'holdfast volume-driver' alone")}`;
    return finding(check, !hasEngine, 'not needed: no Docker Engine here', wrong);
  }
  const trouble = await troubleWith(driver, limitMs);
  return finding(check, trouble === undefined, `answers at ${driver}`, trouble ?? '');
}

/** Asks for the list of volumes, which changes nothing; undefined when it was answered well. */
function troubleWith(socketPath: string, limitMs: number): Promise<string | undefined> {
  const signal = AbortSignal.timeout(limitMs);
  const call = { method: 'POST', path: '/VolumeDriver.List', body: {}, signal };
  return fetchHttp({ socketPath }, call).then(
    ({ status, text }) => judged(socketPath, status, text),
    (error: Error) => why(socketPath, error, signal.aborted, limitMs),
  );
}

function judged(socketPath: string, status: number, text: string): string | undefined {
  const error = /^\{"Err":"((?:[^"\\]|\\.)+)"/.exec(text)?.[1];
  if (error !== undefined) return `it says: ${error}`;
  if (text.includes('"driver":"does not answer'))
    return `it is stopped, starting or hung, and Docker gets cached answers; ${startAdvice("start 'holdfast run', or see its log")}`;
  if (status === 200 && text.startsWith('{"Volumes":')) return undefined;
  return `what answers at ${socketPath} is not a volume driver (status ${status}); stop it`;
}

function why(socketPath: string, error: Error, isLate: boolean, limitMs: number): string {
  if (isLate) return `no answer at ${socketPath} for ${limitMs / 1000} s; ${restartAdvice()}`;
  const { code } = error as NodeJS.ErrnoException;
  if (code === 'ECONNREFUSED')
    return `nobody listens at ${socketPath}: the driver was killed, and the engine hangs on it; ${restartAdvice()}, or remove that file`;
  if (code === 'EACCES') return `no right to ask at ${socketPath}; run as root`;
  return `${socketPath} does not answer (${code ?? error.message}); ${restartAdvice()}`;
}
