/** Keeps the clients of one restricted token from using up the volumes and volume numbers of the whole cluster. */
import { LIMITS } from '@holdfast/protocol';
import { REGISTRY_LIMITS, type RegistryResult } from './commands.ts';
import type { RegistryRecords, StoredVolume } from './records.ts';
import { refuse } from './results.ts';

/** The refusal of one more volume for the token of this id, if it has had its share. Without an id, nobody is refused. */
export function refuseBeyondShare(
  records: RegistryRecords,
  id: string | undefined,
): RegistryResult | undefined {
  if (id === undefined) return undefined;
  const token = records.tokens.get(id);
  if (token?.revoked !== false) return refuse('FORBIDDEN', 'the token of this host was revoked');
  // Numbers are never used again. A token gets at most half of those that all others leave.
  const { volumesMade = 0 } = token;
  if (volumesMade > LIMITS.volumesMax - records.present.nextVolume)
    return refuse(
      'CONFLICT',
      `the hosts of token ${id} have made ${volumesMade} volumes, and the remaining volume numbers are kept for others; join with a new token`,
    );
  const { tokenVolumesMax } = REGISTRY_LIMITS;
  if (volumesMade < tokenVolumesMax) return undefined;
  const own = [...records.volumes.values()].filter((volume) => volume.token === id);
  if (own.length < tokenVolumesMax) return undefined;
  return refuse(
    'CONFLICT',
    `the hosts of a restricted token have at most ${tokenVolumesMax} volumes, including those in the trash; delete some for good`,
  );
}

/** Counts a new volume for the token of this id, and returns what the volume has to remember of that. */
export function chargeToken(
  records: RegistryRecords,
  id: string | undefined,
): Pick<StoredVolume, 'token'> {
  const token = id === undefined ? undefined : records.tokens.get(id);
  if (token === undefined) return {};
  records.putToken({ ...token, volumesMade: (token.volumesMade ?? 0) + 1 });
  return { token: token.id };
}
