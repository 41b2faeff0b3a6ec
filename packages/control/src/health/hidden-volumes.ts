/** What the status says of local Docker volumes that containers get in place of the cluster's. */

import { type StatusReason, shortened } from '@holdfast/api/status/reason';
import { volumeNamed } from '@holdfast/api/status/subject';
import type { HiddenOnHost } from '@holdfast/history/reports/report';
import type { KnownVolume } from './concerned-volumes.ts';

/** One reason for each volume and host, however many peers have told of it. */
export function hiddenByDocker(
  told: readonly HiddenOnHost[],
  known: readonly KnownVolume[],
): readonly StatusReason[] {
  const code = 'volume.hidden' as const;
  // A driver learns late that a volume was removed.
  const names = new Set(known.map(({ name }) => name));
  const present = told.filter(({ volume }) => names.has(volume));
  const distinct = new Map(present.map((one) => [`${one.volume}/${one.host}`, one]));
  const reasons = Array.from(distinct.values(), ({ volume, host, container }) => ({
    code,
    message: `a local Docker volume hides volume '${volume}' on host '${host}': ${container === undefined ? 'containers there would get' : `container '${container}' has`} other files, which are not replicated`,
    subject: volumeNamed(volume),
    fix: `on ${host}, stop its containers, and save what you need of it ('holdfast volume create NEW --import-volume ${volume}'); then remove them and it ('docker volume rm ${volume}'), and make them again with --volume-driver holdfast`,
  }));
  return shortened(code, reasons);
}
