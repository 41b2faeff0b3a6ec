/** Explains what a recovery from a lost majority has left to do. */
import type { ClusterMap } from '@holdfast/protocol';
import type { StoredVolume } from '@holdfast/registry';
import { volumeNamed } from './subject.ts';
import { type StatusReason, shortened } from './volume-reasons.ts';

/** A recovery whose command has ended before it had checked the volumes. */
export function unfinishedRecovery({ recovery }: ClusterMap): readonly StatusReason[] {
  if (recovery?.isFinished !== false) return [];
  return [
    {
      code: 'recovery.unfinished',
      message: `the recovery of ${recovery.at} has not checked the volumes yet, so deleted files free no space`,
      fix: "unless it still runs, see with 'holdfast cluster recover' that no host that is left counts as lost, and then add --yes",
    },
  ];
}

/** Volumes whose metadata only the lost hosts had. */
export function lostVolumes(volumes: Iterable<StoredVolume>): readonly StatusReason[] {
  const code = 'volume.lost';
  const reasons = [...volumes].flatMap(
    ({ record: { name, state, isLost, lastBackup, policy } }) => {
      if (isLost !== true || state !== 'ready') return [];
      const restore =
        lastBackup === undefined
          ? 'no backup of it is known'
          : `then restore its backup of ${lastBackup.at} with 'holdfast backup restore ${lastBackup.id.slice(0, 8)} --repo ${policy.backupRepository ?? lastBackup.repository} --to ${name}'`;
      return {
        code,
        message: `volume '${name}' is lost: only hosts that are gone had its metadata`,
        subject: volumeNamed(name),
        fix: `remove it with 'holdfast volume rm --force ${name}'; ${restore}`,
      };
    },
  );
  return shortened(code, reasons);
}
