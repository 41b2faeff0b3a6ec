/** What `holdfast fsck` asks for and finds. All of it is plain JSON. */
import type { LastBackup } from '../cluster/cluster.ts';

/** What is checked. */
export interface FsckRequest {
  /** A volume's name. Absent: all volumes, and those in the trash. */
  readonly volume?: string | undefined;
  /** Whether every copy is read and compared with its checksums. Otherwise it only has to exist. */
  readonly readData: boolean;
}

/** How far a check is. */
export interface FsckProgress {
  readonly volume: string;
  /** The volume's position among all that are checked, from 1. */
  readonly position: number;
  readonly volumes: number;
  /** Bytes of the volume's chunks that were checked, and of all. Each chunk counts once. */
  readonly bytes: number;
  readonly bytesExpected: number;
  /** The chunks are checked, and the files of the lost ones are being looked up. */
  readonly isNamingFiles: boolean;
}

/** What became of the chunks of a volume, and of their copies. */
export interface CheckedChunks {
  chunks: number;
  /** Each chunk counts once. */
  bytes: number;
  /** Copies that were sound from the start. */
  goodCopies: number;
  /** Copies that were damaged or missing, and are sound now. */
  repairedCopies: number;
  /** Copies that are still damaged or missing although a good one exists, as on a full disk. */
  unrepairedCopies: number;
  /** Copies on peers that did not answer. */
  uncheckedCopies: number;
}

/** One version of a file. */
export interface FileVersion {
  /** Below the volume's root, without a leading slash; latin1, one character a byte. */
  readonly path: string;
  /** Bytes. */
  readonly size: number;
  /** Nanoseconds since the epoch, in decimal. */
  readonly mtimeNs: string;
}

/**
 * A file of which some bytes have no good copy. It is described as it is now, or else as in the
 * newest snapshot in which it is damaged. A file with several names appears under each.
 */
export interface DamagedFile extends FileVersion {
  readonly lostBytes: number;
  /** Whether the volume's current file is damaged. If not, only snapshots are. */
  readonly isCurrent: boolean;
  /** The snapshots in which it is damaged, newest first. */
  readonly damagedSnapshots: readonly string[];
  /** The newest snapshot that has the file undamaged, often in an older version. */
  readonly goodSnapshot?: FileVersion & { readonly name: string };
  /** It is the image of a block volume, and no file that a program would see. */
  readonly isImage?: true;
}

/** What the image of a block volume has lost, in a snapshot or else as it is now. */
export interface LostInImage {
  readonly snapshot?: string;
  /** In bytes, and in any order. */
  readonly ranges: readonly { readonly offset: number; readonly length: number }[];
}

/** What the check of one volume found. */
export interface CheckedVolume extends Readonly<CheckedChunks> {
  readonly name: string;
  readonly isTrashed: boolean;
  /** Its metadata went with the hosts that a recovery left behind, so nothing was checked. */
  readonly isLost?: true;
  readonly damagedFiles: readonly DamagedFile[];
  /** For a damaged block volume: its current state and all its snapshots, newest first. */
  readonly lostInImage?: readonly LostInImage[];
  /** Names of peers that did not answer, and may have copies, also of the damaged files. */
  readonly silentPeers: readonly string[];
  /** Why its archived data was not checked. */
  readonly bucketFailure?: string;
  /** Why the check of this volume ended early, such as a shard without a quorum. */
  readonly failure?: string;
  readonly lastBackup?: LastBackup;
}

/** A line of the answer to `POST /v1/fsck`. A complete answer ends with `end` or `error`. */
export type FsckEvent =
  | { readonly progress: FsckProgress }
  | { readonly checked: CheckedVolume }
  | { readonly error: { readonly code: string; readonly message: string } }
  | { readonly end: true };
