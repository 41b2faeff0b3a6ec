/** Looks at a host that is starting after an upgrade. No look touches the mount, so none can hang. */

import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { HostPart } from '@holdfast/api/shapes/peer';
import { DATA_NAMES, isMember } from '@holdfast/data-directory/names';
import { processUsing } from '@holdfast/data-directory/process-using';
import { daemonAnswers } from '@holdfast/fuse-mount/metrics-socket';
import { keeperPid } from '@holdfast/host/mounts/mount-point';
import { FEATURE_LEVEL, HoldfastError, SKIPPING_LEVELS } from '@holdfast/protocol';
import { sendCall } from '@holdfast/volume-driver/front/calls';
import { heldStateDirectories } from './held-mounts.ts';
import { type StartLook, StartVerdict } from './start-verdict.ts';

/** Milliseconds between two looks, and for an answer. */
const LOOK_MS = 250;
const ANSWER_MS_MAX = 3_000;

/** Resolves when this host's Holdfast works, at once on a host without a cluster. Throws UNREACHABLE with the reason. */
export async function untilStarted(dataDirectory: string, needsCluster: boolean): Promise<void> {
  if (!isMember(dataDirectory)) return;
  const verdict = new StartVerdict(needsCluster);
  const mounts = heldStateDirectories();
  const beganMs = performance.now();
  let peerPid: number | undefined;
  for (;;) {
    const signal = AbortSignal.timeout(ANSWER_MS_MAX);
    const [peer, ...served] = await Promise.all([
      askPeer(dataDirectory),
      ...mounts.map((directory) => daemonAnswers(directory, signal)),
    ]);
    peerPid ??= processUsing(dataDirectory) ?? mounts.map(peerBesideKeeper).find(Boolean);
    const look = {
      peer,
      peerProcess: stateOf(peerPid),
      areMountsServed: served.every(Boolean),
      hasMountDaemonEnded: mounts.some(hasDaemonEnded),
    };
    const now = verdict.judge(look, performance.now() - beganMs);
    if (now.state === 'up') return;
    if (now.state === 'failed')
      throw new HoldfastError('UNREACHABLE', `${now.reason}${levelAdvice(dataDirectory)}`);
    await sleep(LOOK_MS);
  }
}

/** The other hosts of a cluster that is two levels behind may run builds that this one refuses. */
function levelAdvice(dataDirectory: string): string {
  const path = join(dataDirectory, DATA_NAMES.version);
  const level = existsSync(path) ? Number(readFileSync(path, 'utf8')) : Number.NaN;
  if (!(level < FEATURE_LEVEL - 1)) return '';
  return `. The cluster is at feature level ${level}, and this build refuses hosts whose builds are that old. ${SKIPPING_LEVELS}`;
}

/** A keeper removes the count of the one before it, and then notes its own number. */
function hasDaemonEnded(stateDirectory: string): boolean {
  return (
    keeperPid({ stateDirectory }) !== undefined && existsSync(join(stateDirectory, 'restarts'))
  );
}

/** The peer that a keeper's supervisor has started. On a busy host it takes half a minute to get as far as its lock. */
function peerBesideKeeper(stateDirectory: string): number | undefined {
  const read = (pid: unknown, file: string): string => readFileSync(`/proc/${pid}/${file}`, 'utf8');
  try {
    const [, parent] = /^PPid:\s+(\d+)/m.exec(read(keeperPid({ stateDirectory }), 'status')) ?? [];
    const parts = read(parent, `task/${parent}/children`).match(/\d+/g) ?? [];
    return parts.map(Number).find((pid) => read(pid, 'cmdline').includes('\0node\0'));
  } catch {
    return undefined; // there is no keeper yet, or a part has just ended
  }
}

function stateOf(pid: number | undefined): StartLook['peerProcess'] {
  if (pid === undefined) return 'none';
  return existsSync(`/proc/${pid}`) ? 'running' : 'ended';
}

/** What this host's peer says at /healthz and /readyz. Undefined when it does not answer. */
export async function askPeer(dataDirectory: string): Promise<StartLook['peer']> {
  const signal = AbortSignal.timeout(ANSWER_MS_MAX);
  const get = (path: string): ReturnType<typeof sendCall> =>
    sendCall(
      join(dataDirectory, DATA_NAMES.adminSocket),
      { method: 'GET', path, body: '' },
      signal,
    );
  const [health, readiness] = await Promise.all([get('/healthz'), get('/readyz')]);
  if (health?.status !== 200) return undefined;
  const { parts = [] } = JSON.parse(health.body) as { parts?: HostPart[] };
  return { parts, isReady: readiness?.status === 200 };
}
