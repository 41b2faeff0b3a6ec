/** What the capabilities of a request mean for a volume. */
import type { VolumePolicy } from '@holdfast/protocol';
import type { AccessMode, VolumeCapability } from './protocol/messages.ts';

/** What a mode asks for. */
export interface ModeMeaning {
  /** Several hosts use the volume at the same time. */
  readonly isShared: boolean;
  readonly isReadOnly: boolean;
  /** Only one workload may use it, also on one host. */
  readonly isExclusive: boolean;
}

const PLAIN: ModeMeaning = { isShared: false, isReadOnly: false, isExclusive: false };

/** MULTI_NODE_SINGLE_WRITER is missing: nothing would keep a second writer out. */
const MODES: Partial<Record<AccessMode | number, ModeMeaning>> = {
  SINGLE_NODE_WRITER: PLAIN,
  SINGLE_NODE_MULTI_WRITER: PLAIN,
  SINGLE_NODE_SINGLE_WRITER: { ...PLAIN, isExclusive: true },
  SINGLE_NODE_READER_ONLY: { ...PLAIN, isReadOnly: true },
  MULTI_NODE_READER_ONLY: { ...PLAIN, isShared: true, isReadOnly: true },
  MULTI_NODE_MULTI_WRITER: { ...PLAIN, isShared: true },
};

/** The mount options that a bind mount can have for itself, beside 'ro'. */
export const MOUNT_FLAGS = ['noexec', 'nosuid', 'nodev'] as const;

/**
 * These change nothing. Classes often have them for speed, which Holdfast has without them: it writes access times lazily, and trims
 * block volumes by itself.
 */
const IDLE_OPTIONS = [
  'rw',
  'defaults',
  'async',
  '_netdev',
  'noatime',
  'nodiratime',
  'relatime',
  'lazytime',
  'discard',
  'nodiscard',
];

const MOUNT_OPTIONS: readonly string[] = ['ro', ...MOUNT_FLAGS, ...IDLE_OPTIONS];

/** One entry of a class may have several, as for mount(8). */
export function mountOptionsOf({ mount }: VolumeCapability): string[] {
  return (mount?.mountFlags ?? []).flatMap((entry) => entry.split(','));
}

/** Undefined for a mode that is not offered. */
export function meaningOf({ accessMode }: VolumeCapability): ModeMeaning | undefined {
  return MODES[accessMode?.mode ?? 'UNKNOWN'];
}

/** Why a volume with this policy cannot be used in that way; undefined when it can. */
export function whyUnsupported(
  capability: VolumeCapability,
  policy: Partial<VolumePolicy>,
): string | undefined {
  const meaning = meaningOf(capability);
  if (meaning === undefined)
    return `the access mode ${capability.accessMode?.mode ?? 'UNKNOWN'} is not offered: use a volume on one node, or let all nodes read it or write to it`;
  if (capability.mount === undefined)
    return 'raw devices are not offered: ask for a file system (volumeMode: Filesystem)';
  // The specification warns that these may be secret, so the wrong one is not shown.
  if (mountOptionsOf(capability).some((option) => !MOUNT_OPTIONS.includes(option)))
    return `the only mount options are ${MOUNT_OPTIONS.join(', ')}: remove the others from the storage class or the PersistentVolume`;
  const { fsType } = capability.mount;
  if (policy.type === 'block' && !['', 'ext4'].includes(fsType))
    return `a block volume has ext4, not ${fsType}`;
  if (meaning.isShared && policy.type === 'block')
    return 'a block volume is for one node at a time; nodes can share a volume with type=file';
  if (meaning.isShared && policy.access === 'single')
    return 'the volume is for one node at a time (access=single), so several nodes cannot share it';
  return undefined;
}
