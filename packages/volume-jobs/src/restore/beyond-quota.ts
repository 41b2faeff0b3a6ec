/** Lets a backup fit, whatever the quota of its volume is. */
import {
  bytesText,
  FILLS_AT,
  type FileSystem,
  type NodeReference,
  type VolumeRecord,
} from '@holdfast/protocol';
import { setLock } from '../snapshot-hold.ts';

/** Until the result is disposed of, the volume's quota does not hold for this session. It still holds for all others. */
export async function exemptFromQuota(
  fileSystem: FileSystem,
  root: NodeReference,
): Promise<AsyncDisposable> {
  await setLock(fileSystem, root, { start: FILLS_AT, type: 'read' });
  // If that fails, it ends with the session.
  const unlock = () =>
    setLock(fileSystem, root, { start: FILLS_AT, type: 'unlock' }).catch(() => {});
  return { [Symbol.asyncDispose]: unlock };
}

/** For people: that a restored or received volume takes no more, and what to do. Undefined if its quota has room for what the original `held`. */
export function overQuotaText(
  { name, policy: { type, quotaBytes, quotaInodes } }: VolumeRecord,
  held: { readonly usedBytes?: number; readonly usedInodes?: number } = {},
): string | undefined {
  const { usedBytes = 0, usedInodes = 0 } = held;
  const advice = (option: string): string =>
    `nothing can be added until you remove files, or run 'holdfast volume set ${name} ${option}=…'`;
  if (type !== 'block' && quotaBytes > 0 && usedBytes > quotaBytes)
    return `volume '${name}' holds ${bytesText(usedBytes)}, and its size is ${bytesText(quotaBytes)}: ${advice('size')}`;
  if (quotaInodes > 0 && usedInodes > quotaInodes)
    return `volume '${name}' has ${usedInodes} inodes, and its limit is ${quotaInodes}: ${advice('inodes')}`;
  return undefined;
}
