/** What can be wrong with a block volume that is attached, as its host's mount sees it. */
import type { MountEntry } from '../text/mountinfo.ts';

/** What I/O on an image can wait for: free space on the peers, the bucket, enough peers with chunks, or the volume's shard. */
export const STALL_CAUSES = ['space', 'bucket', 'replicas', 'shard'] as const;

/** One of {@link STALL_CAUSES}. */
export type StallCause = (typeof STALL_CAUSES)[number];

/** Programs on a block volume hang. */
export interface ImageStall {
  readonly cause: StallCause;
  /** For how long the oldest request has waited. */
  readonly seconds: number;
}

/** What a mount reports of a volume. 'read-only': after an error. 'not-grown': its file system is smaller than its size. 'full': since feature level 4. */
export type ImageTrouble = { readonly volume: string } & (
  | ({ readonly kind: 'stalled' } & ImageStall)
  | { readonly kind: 'read-only' | 'not-grown' | 'full' }
);

/** Whether the kernel has given up on a mounted image after an error. Newer kernels have words of their own for that. */
export function hasImageFailed({ fileSystemOptions }: MountEntry): boolean {
  return fileSystemOptions.some((option) => ['ro', 'emergency_ro', 'shutdown'].includes(option));
}

const AWAITED: Readonly<Record<StallCause, string>> = {
  space: 'the peers are full',
  bucket: 'the bucket of its archived data does not answer',
  replicas: 'too few peers with its data answer',
  shard: 'its shard does not answer',
};

/** Says that a volume is stalled, and why. */
export function stallText(volume: string, host: string, { cause, seconds }: ImageStall): string {
  return `block volume '${volume}' has been stalled on ${host} for ${seconds} s, because ${AWAITED[cause]}`;
}

/** Says how to end a stall. */
export function stallAdvice(volume: string, host: string, cause: StallCause): string {
  const force = `stop its containers on ${host}, and run 'holdfast volume detach --force ${volume}' there, which loses only what was not synced`;
  const advice: Readonly<Record<StallCause, string>> = {
    space: `free space in other volumes, snapshots or the trash, or add some ('holdfast disk add'), and it goes on by itself. To delete files in it instead, ${force}; then run 'holdfast volume attach ${volume}', and delete the largest first (on a host without a volume driver, then run 'fstrim' on it)`,
    bucket: `bring the bucket back, and it goes on by itself; or ${force}`,
    replicas: `start the peers that are away, and it goes on by itself; or ${force}`,
    shard: 'start the peers that are away, and it goes on by itself',
  };
  return advice[cause];
}
