/** Puts together the file system that shows `.snapshots` in each volume. */
import type { FileSystem } from '@holdfast/protocol';
import type { Volumes } from '../admin/volumes.ts';
import { FileData, type FileDataOptions } from '../file-system/file-data.ts';
import type { Session } from '../session/session.ts';
import { BrowsableFileSystem } from './browsable-file-system.ts';
import { SnapshotList } from './snapshot-list.ts';
import { SnapshotMetadata } from './snapshot-metadata.ts';
import type { SnapshotNumbers } from './snapshot-numbers.ts';
import { SnapshotTrees } from './snapshot-trees.ts';
import { SnapshotViews } from './snapshot-views.ts';

/** What {@link withSnapshots} works with. */
export interface WithSnapshotsOptions
  extends Pick<FileDataOptions, 'sink' | 'source' | 'cacheBytes'> {
  /** The live volumes. */
  readonly live: FileSystem;
  readonly session: Pick<Session, 'view'>;
  readonly volumes: Pick<Volumes, 'byNumber'>;
  readonly numbers: SnapshotNumbers;
  /** Milliseconds of a clock that never goes back. */
  readonly nowMs: () => number;
}

/** The namespace with `.snapshots` in the root of each volume. */
export function withSnapshots(options: WithSnapshotsOptions): FileSystem {
  const { live, session, volumes, numbers, sink, source, cacheBytes, nowMs } = options;
  const views = new SnapshotViews({ session, volumes, numbers, nowMs });
  const metadata = new SnapshotMetadata(views, nowMs);
  const data = new FileData({
    session: views,
    sink,
    source,
    cacheBytes,
    isCached: ({ volume }) => views.isTrusted(volume),
    cachedAttributes: (node) => metadata.known(node),
  });
  return new BrowsableFileSystem({
    live,
    list: new SnapshotList({ session, volumes, numbers, views, live }),
    trees: new SnapshotTrees({ views, numbers, metadata, data }),
  });
}
