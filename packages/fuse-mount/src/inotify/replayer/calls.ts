/** What the mount daemon and its replayer say to each other, as lines of JSON. */

/** The replayer's name in /proc, by which a later daemon knows it. */
export const REPLAYER_TITLE = 'holdfast-notify';

/** A directory in the root of the mount that only the replayer finds. No volume can have this name. */
export const STAGE_NAME = '.holdfast-inotify';

/** A name in a directory, which is given by its file handle in hexadecimal digits. Without one it is the stage. */
export interface ReplayerPlace {
  readonly directory?: string;
  readonly name: string;
}

/** A system call on the mount, for which the kernel raises events. */
export type MountCall =
  | { readonly call: 'make' | 'remove'; readonly at: ReplayerPlace; readonly isDirectory: boolean }
  | { readonly call: 'move'; readonly at: ReplayerPlace; readonly to: ReplayerPlace }
  /** These take '.' for the directory itself. 'find' only looks the name up. */
  | { readonly call: 'modify' | 'attributes' | 'close' | 'find'; readonly at: ReplayerPlace }
  /** 'make', 'modify' and 'close' of a file in one, with half the requests. */
  | { readonly call: 'write'; readonly at: ReplayerPlace }
  /** Opens the directory of a handle by its path from the stage, and keeps it until 'release'. */
  | { readonly call: 'walk'; readonly directory: string; readonly path: string };

/** Any call. */
export type ReplayerCall =
  | MountCall
  /** Lets go of the mount. */
  | { readonly call: 'release' }
  /** Finds the watches of the processes of these threads, or of all. */
  | { readonly call: 'watches'; readonly threads?: readonly number[] }
  | { readonly call: 'mounted-names' };

/** The answer to each call has the fields that name it. */
export interface ReplayerAnswer {
  /** Of a {@link MountCall} that has failed: the name of its errno. */
  readonly code?: string;
  /** The handle of a directory that it could not open: the kernel has no name for it, or wants CAP_DAC_READ_SEARCH. */
  readonly unnamed?: string;
  /** Of any call: why the replayer cannot work. */
  readonly failure?: string;
  /** 'watches': the file handles of all watched inodes. Absent if they are the same as last time. */
  readonly handles?: readonly string[];
  /** 'watches': the processor time that it took. */
  readonly costMs?: number;
  /** 'mounted-names': each name on the way to something that is mounted on the file system, in any namespace. */
  readonly names?: readonly string[];
}
