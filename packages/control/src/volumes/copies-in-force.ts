/** Lets a change of `min-replicas` return only when `fsync` goes by it. */
import { setTimeout as delay } from 'node:timers/promises';
import { LIMITS, type VolumeRecord } from '@holdfast/protocol';
import type { VolumeLifecycle } from './volumes.ts';

/**
 * As {@link VolumeLifecycle.update}, but with a number of copies it waits until no writer uses an older policy. It goes by what
 * is asked, not by what has changed: the request may repeat one that was given up. A new `replicas` may raise `min-replicas` too.
 */
export async function updateInForce(
  volumes: Pick<VolumeLifecycle, 'update'>,
  ...[name, asked, when]: Parameters<VolumeLifecycle['update']>
): Promise<VolumeRecord> {
  const changed = await volumes.update(name, asked, when);
  const hasNumber = (asked.minReplicas ?? asked.replicas) !== undefined;
  if (hasNumber && changed.policy.minReplicas > 1) await delay(LIMITS.policyKnownMs);
  return changed;
}
