/** Makes a volume with the content of a local Docker volume of this host, completely or not at all. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { ClusterClient } from '@holdfast/client';
import { codeOf, HoldfastError, type VolumePolicy, type VolumeRecord } from '@holdfast/protocol';
import { DEAD_WAIT_MS } from '../fill-volume.ts';
import { hasContent, presentOf } from '../snapshot-hold.ts';
import { whyStopped } from '../why-stopped.ts';
import { type RestorerOptions, restoreClaimed } from './volume-restorer.ts';

/** Milliseconds between two tries to go on where a process was killed. */
const AGAIN_MS = 500;

/** The new volume, and the local one whose content it gets. */
export interface TakeOver {
  readonly name: string;
  /** As Docker calls it on this host. */
  readonly localVolume: string;
  readonly policy: Partial<VolumePolicy>;
}

/**
 * Makes the volume, which nobody can use before it is complete. If that fails, the volume is removed again. If the process
 * is killed, the same call starts over. Throws the reason of a failure, and CONFLICT when the volume has other content.
 */
export async function takeOverVolume(
  client: ClusterClient,
  { name, localVolume, policy }: TakeOver,
  options: RestorerOptions,
): Promise<void> {
  const { signal } = options;
  const source = {
    repository: '',
    volume: localVolume,
    backup: '',
    host: client.cluster.identity.name,
  };
  const before = await client.volumes.get(name, signal);
  // Before anything is made.
  if (before?.restore?.state !== 'done') await options.localVolume(localVolume);
  const restore = { source, withPolicy: false };
  const made = await client.volumes.createRestored(name, restore, policy, signal);
  if (made.restore?.state === 'done') return;
  const outcome = await whenFree(() => restoreClaimed(client, name, options), signal);
  if (outcome === 'done') return;
  const failed = (await client.volumes.getAgain(made)) ?? made;
  const trouble = failed.restore?.trouble ?? 'it did not go on';
  const left = await removeFailed(client, failed);
  if (left === undefined) throw whyStopped(new HoldfastError('CONFLICT', trouble), signal);
  throw signal.aborted
    ? new HoldfastError('EINTR', `stopped; ${left}`)
    : new HoldfastError('CONFLICT', `${trouble}; ${left}`);
}

/** Removes the volume, for good only if it is empty. Otherwise answers a sentence that says where its files are now. */
async function removeFailed(
  client: ClusterClient,
  made: VolumeRecord,
): Promise<string | undefined> {
  const { volumes } = client;
  const { name } = made;
  try {
    await volumes.remove(made, { force: false, forGood: true });
    return undefined;
  } catch (error) {
    if (codeOf(error) !== 'ENOTEMPTY') throw error;
  }
  if (made.policy.trashMs === 0 && (await hasContent(client.fileSystem(), presentOf(made))))
    return `'${name}' has files and no trash, so it stays: 'holdfast volume rm --force ${name}' deletes it`;
  const { until } = await volumes.remove(made, { force: true });
  return until === undefined ? undefined : `what was in '${name}' is in the trash`;
}

/** Waits while another process has claimed the volume: if it is dead, its claim ends. */
async function whenFree<T>(step: () => Promise<T>, signal: AbortSignal): Promise<T> {
  const deadlineMs = performance.now() + 2 * DEAD_WAIT_MS;
  for (;;) {
    try {
      return await step();
    } catch (error) {
      const isClaimed = error instanceof HoldfastError && error.detail['until'] !== undefined;
      if (!isClaimed || performance.now() > deadlineMs) throw error;
    }
    await sleep(AGAIN_MS, undefined, { signal });
  }
}
