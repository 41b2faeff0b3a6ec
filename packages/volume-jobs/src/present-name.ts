/** Finds the name of a volume for messages: it may have come out of the trash under another one since a job began. */
import type { ClusterClient } from '@holdfast/client';
import type { VolumeRecord } from '@holdfast/protocol';

/** Milliseconds that a message waits for the cluster. */
const ANSWER_MS = 2_000;

/** What a volume is called now, or was last known as when the cluster does not answer soon. Undefined: it was removed. Never throws. */
export async function nameUnlessRemoved(
  { volumes }: ClusterClient,
  volume: VolumeRecord,
): Promise<string | undefined> {
  const known = volumes.knownByNumber(volume.number) ?? volume;
  return (await volumes.getAgain(known, AbortSignal.timeout(ANSWER_MS)).catch(() => known))?.name;
}

/** As {@link nameUnlessRemoved}, but a removed volume keeps the name that the job began with. */
export async function presentName(client: ClusterClient, volume: VolumeRecord): Promise<string> {
  return (await nameUnlessRemoved(client, volume)) ?? volume.name;
}
