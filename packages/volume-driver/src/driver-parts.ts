/** What the calls of the engine work with. */
import type { Attachments } from '@holdfast/attachment';
import type { MountRoot } from '@holdfast/attachment/mount-root';
import type { VolumeBackend } from './backend.ts';
import type { Catalogue } from './catalogue.ts';
import type { GivenUpContainers } from './given-up-containers.ts';
import type { LocalVolumes } from './local-volumes.ts';
import type { DriverLog } from './log.ts';
import type { Populating } from './populating.ts';
import type { ProjectNotes } from './project-notes.ts';
import type { QuorumWatch } from './quorum-watch.ts';

/** Milliseconds that a container waits for the mount, which starts again by itself. */
export const PATIENCE_MS = 20_000;

/** What `VolumeDriver` works with. */
export interface DriverParts {
  readonly backend: VolumeBackend;
  readonly attachments: Attachments;
  readonly catalogue: Catalogue;
  readonly quorum: QuorumWatch;
  readonly mountRoot: MountRoot;
  readonly populating: Populating;
  /** Undefined: no engine is known. */
  readonly localVolumes?: LocalVolumes | undefined;
  /** Undefined: no engine is known. */
  readonly projects?: Pick<ProjectNotes, 'request'> | undefined;
  readonly host: string;
  readonly log: DriverLog;
  /** PATIENCE_MS, but for tests. */
  readonly patienceMs: number;
  /** Starts containers again whose Mount failed; undefined without an engine to talk to. */
  readonly givenUp: GivenUpContainers | undefined;
}
