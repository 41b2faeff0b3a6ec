/** What the status says of block volumes that are stalled, read-only, full, or smaller than their size. */

import { type ReasonCode, type StatusReason, shortened } from '@holdfast/api/status/reason';
import { volumeNamed } from '@holdfast/api/status/subject';
import type { TroubleOnHost } from '@holdfast/history/reports/report';
import { bytesText, stallAdvice, stallText } from '@holdfast/protocol';
import type { KnownVolume } from './concerned-volumes.ts';

/** One reason for each volume, however many peers have told of it. Only the host that has a volume is believed. */
export function troubledImages(
  told: readonly TroubleOnHost[],
  volumes: readonly KnownVolume[],
): Record<'errors' | 'warnings', readonly StatusReason[]> {
  const ofVolume = Map.groupBy(told, ({ volume }) => volume);
  const reasons = volumes.flatMap((volume) => {
    const trouble = ofVolume.get(volume.name)?.find(({ host }) => volume.attachedTo.includes(host));
    return trouble === undefined
      ? []
      : [{ ...reasonFor(trouble, volume), subject: volumeNamed(volume.name) }];
  });
  const withCode = (wanted: ReasonCode) =>
    shortened(
      wanted,
      reasons.filter(({ code }) => code === wanted),
    );
  return {
    errors: [...withCode('volume.stalled'), ...withCode('volume.read-only')],
    warnings: [...withCode('volume.not-grown'), ...withCode('volume.full')],
  };
}

function reasonFor(trouble: TroubleOnHost, { name, policy }: KnownVolume): StatusReason {
  const { host } = trouble;
  if (trouble.kind === 'stalled')
    return {
      code: 'volume.stalled',
      message: `${stallText(name, host, trouble)}: its programs hang`,
      fix: stallAdvice(name, host, trouble.cause),
    };
  if (trouble.kind === 'full')
    return {
      code: 'volume.full',
      message: `block volume '${name}' on ${host} is full or nearly so: its programs run out of space`,
      fix: `remove files, or give it more than ${bytesText(policy.quotaBytes)} with 'holdfast volume set ${name} size=SIZE'`,
    };
  const again = `stop its containers on ${host} and start them again, or run 'holdfast volume detach ${name}' and 'holdfast volume attach ${name}' there`;
  if (trouble.kind === 'read-only')
    return {
      code: 'volume.read-only',
      message: `block volume '${name}' on ${host} takes no writes: ext4 has met an error`,
      fix: `${again}, which checks its file system; the kernel's log on ${host} has the error, and 'holdfast fsck' finds damaged data`,
    };
  return {
    code: 'volume.not-grown',
    message: `the file system of block volume '${name}' on ${host} has not grown to its size of ${bytesText(policy.quotaBytes)}`,
    fix: `${again}: it grows when it is attached`,
  };
}
