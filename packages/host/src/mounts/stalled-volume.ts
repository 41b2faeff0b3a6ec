/** Keeps `holdfast volume attach` and `detach` from hanging with a stalled block volume, and detaches one by force. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Attachments } from '@holdfast/attachment';
import { unmountImage } from '@holdfast/attachment/image';
import { commandOf } from '@holdfast/attachment/programs';
import { askOfImage } from '@holdfast/fuse-mount/metrics-socket';
import { HoldfastError, stallAdvice, stallText } from '@holdfast/protocol';
import { mountPoint } from './mount-point.ts';

/** Milliseconds between two questions to the mount daemon. */
const ASK_MS = 500;

/** A volume on this host. */
export interface VolumeHere {
  readonly name: string;
  readonly host: string;
  readonly mountPath: string;
  readonly attachments: Attachments;
}

function ask<Command extends Parameters<typeof askOfImage>[1]>(
  { mountPath, name }: VolumeHere,
  command: Command,
) {
  return askOfImage(mountPoint(mountPath).stateDirectory, command, name);
}

/** Lets the attach that follows write a little although the peers are full, so that files can be deleted. */
export async function grantReserve(volume: VolumeHere): Promise<void> {
  await ask(volume, 'reserve');
}

/**
 * Waits for work, and throws EBUSY with the remedy as soon as the volume is stalled. With `force` it gives up the stalled I/O instead,
 * and resolves to true.
 */
export async function unlessStalled(
  volume: VolumeHere,
  work: Promise<unknown>,
  { force = false } = {},
): Promise<boolean> {
  const { name, host } = volume;
  const done = work.then(() => true);
  while (!(await Promise.race([done, sleep(ASK_MS, false)]))) {
    const stall = await ask(volume, 'stall');
    if (stall === undefined) continue;
    if (force && (await ask(volume, 'abort'))) return true;
    const message = `${stallText(name, host, stall)}; ${stallAdvice(name, host, stall.cause)}`;
    throw new HoldfastError('EBUSY', message);
  }
  return false;
}

/**
 * Has the kernel write a block volume's cache back, or else throws as {@link unlessStalled}. With `force`, a stalled one is unmounted as
 * after a power cut, and this resolves to true; its users then treat it as lost.
 */
export async function writeBackOrGiveUp(volume: VolumeHere, force: boolean): Promise<boolean> {
  const { name, attachments } = volume;
  const mounted = () => attachments.images().find((one) => one.volume === name)?.directory;
  const directory = mounted();
  // Also without a mount: the check before it may be what is stalled.
  const isAborted =
    (force && (await ask(volume, 'abort'))) ||
    (directory !== undefined && (await unlessStalled(volume, syncApart(directory), { force })));
  if (isAborted && directory !== undefined)
    await attachments.locked(name, () => unmountImage(directory, { isLazy: true }));
  return isAborted;
}

/** In a process of its own: no signal ends a wait in syncfs(2), and this one must be able to exit. The detach finds any error again. */
async function syncApart(directory: string): Promise<void> {
  const [program] = commandOf('sync');
  const child = spawn(program, ['-f', directory], { stdio: 'ignore' });
  child.unref();
  await once(child, 'exit');
}
