/** Which build of Holdfast a process is. */

/** A build, as each process tells it of itself. */
export interface Build {
  /** The release, such as 0.1.0. */
  readonly version: string;
  /** The git commit of its sources in hexadecimal, or 'unknown'. */
  readonly commit: string;
  /** The highest feature level that it supports. It supports all lower ones, too. */
  readonly level: number;
}

/** The build of one process of a host. */
export interface PartBuild extends Build {
  /** 'peer', 'mount', 'volume-driver', 'csi-driver', 'backup-worker', or 'command' for a client that ends with its work. */
  readonly part: string;
}

/** A process anywhere in the cluster. */
export interface RunningBuild extends PartBuild {
  /** The name under which its host has joined. */
  readonly host: string;
}

/** The digits of a commit that people are shown. */
const COMMIT_DIGITS = 8;

/** A build for people, such as `0.1.0 (63808513)`. */
export function buildText({ version, commit }: Build): string {
  return `${version} (${commit.slice(0, COMMIT_DIGITS)})`;
}
