/**
 * Takes a mount over from the keeper of an older pod. At an update, Kubernetes starts the new pod beside the old one, and
 * stops that once the new one is ready. So the new pod is the holder of docs/decisions/0034-holder.md.
 */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { isMember } from '@holdfast/data-directory/names';
import { LAUNCHER } from '@holdfast/host/launcher';
import { daemonPid, keeperPid, type MountPoint } from '@holdfast/host/mounts/mount-point';
import { mountProbe } from '@holdfast/host/part-probes';
import { HoldfastError } from '@holdfast/protocol';
import { pause } from '@holdfast/runtime';

/** Milliseconds between two looks at the processes of a mount, and for its daemon to answer. */
const LOOK_MS = 100;
const ANSWER_MS = 5_000;

/** The steps of a pod, which {@link takeOver} puts in order. */
export interface TakeOverSteps {
  /** Tells Kubernetes that the older pod may be stopped. */
  readonly sayReady: () => void;
  /** Resolves when the keeper was stopped. */
  readonly runKeeper: () => Promise<void>;
}

/**
 * Waits until another pod has made the host a member, and runs its keeper. Resolves when that has ended, or when the signal
 * aborts before it has begun. Throws CONFLICT when a mount is there and cannot be held; then the older pod goes on.
 */
export async function takeOver(
  mount: MountPoint,
  dataDirectory: string,
  signal: AbortSignal,
  { sayReady, runKeeper }: TakeOverSteps,
): Promise<void> {
  const until = async (holds: () => boolean | Promise<boolean>): Promise<void> => {
    while (!signal.aborted && !(await holds())) await pause(LOOK_MS, signal);
  };
  const isFree = (): boolean => (keeperPid(mount) ?? daemonPid(mount)) === undefined;
  const probe = mountProbe([mount.path], mount.stateDirectory);
  await until(() => isMember(dataDirectory));
  const release = isFree() ? undefined : await hold(dataDirectory);
  try {
    if (release !== undefined) sayReady();
    await until(isFree);
    if (signal.aborted) return;
    const running = runKeeper();
    const works = async () => (await probe(AbortSignal.timeout(ANSWER_MS))) === undefined;
    await Promise.race([running, until(works)]);
    release?.();
    sayReady();
    await running;
  } finally {
    release?.();
  }
}

/** In a process of its own, so that the descriptors end with it. Resolves to what ends it. */
async function hold(dataDirectory: string): Promise<() => void> {
  const holder = spawn(LAUNCHER, ['--data', dataDirectory, 'handover', 'hold'], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const holds = await Promise.race([
    once(holder.stdout, 'data').then(() => true),
    once(holder, 'exit').then(() => false),
  ]);
  if (holds) return () => holder.kill();
  throw new HoldfastError(
    'CONFLICT',
    'the mount cannot be taken from the older pod; drain this node, and delete that pod',
  );
}
