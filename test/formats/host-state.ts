/** Samples of what a mount daemon and a volume driver leave to their successors, beside the journal of unsent changes. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import {
  HoldfastError,
  type InodeNumber,
  type NodeReference,
  type VolumeNumber,
} from '@holdfast/protocol';
import { MountCounts } from '../../packages/attachment/src/mount-counts.ts';
import {
  noteStaleFiles,
  readStaleFiles,
} from '../../packages/fuse-mount/src/fencing/stale-files.ts';
import { OpenHandles } from '../../packages/fuse-mount/src/inodes/handles.ts';
import { DeferredRelease } from '../../packages/fuse-mount/src/locks/deferred-release.ts';
import { LockOwners } from '../../packages/fuse-mount/src/locks/lock-owners.ts';
import {
  PageJournal,
  type PageRecord,
} from '../../packages/fuse-mount/src/page-cache/page-journal.ts';
import {
  loadInit,
  STATE_FILE,
  saveInit,
  Watermark,
} from '../../packages/fuse-mount/src/restart/restart.ts';
import { Catalogue } from '../../packages/volume-driver/src/catalogue.ts';
import { QuorumWatch } from '../../packages/volume-driver/src/quorum-watch.ts';
import { MemoryBackend } from '../../packages/volume-driver/src/testing/memory-backend.ts';
import { QuietLog } from '../../packages/volume-driver/src/testing/quiet-log.ts';

const NODE: NodeReference = { volume: 1 as VolumeNumber, ino: 2 as InodeNumber };
const OWNER = '7';

function pagesIn(mount: string, records: readonly PageRecord[]): PageJournal {
  const onFailure = (error: unknown): never => {
    throw error;
  };
  return new PageJournal({
    directory: join(mount, STATE_FILE.pages),
    living: () => records,
    onFailure,
  });
}

function driverIn(
  root: string,
  backend: MemoryBackend,
): { mounts: MountCounts; catalogue: Catalogue } {
  const [directory, log] = [join(root, 'driver'), new QuietLog()];
  mkdirSync(directory, { recursive: true });
  const copies = [join(directory, 'volumes.json')];
  return {
    mounts: new MountCounts(join(directory, 'mounts.json'), 'boot', log),
    catalogue: new Catalogue(backend, new QuorumWatch(backend), copies, log),
  };
}

/** Writes them into `root`/mount and `root`/driver. */
export async function writeHostState(root: string): Promise<void> {
  const mount = join(root, 'mount');
  saveInit(mount, {
    requestId: 2,
    agreement: { minor: 40, flags: 5n, maxReadaheadBytes: 131_072 },
  });
  const watermark = new Watermark(mount, 1);
  watermark.advance(1_000);
  const handles = new OpenHandles(join(mount, STATE_FILE.handles));
  handles.opened(10, { node: NODE, write: true, isPaged: true, age: 0 });
  handles.markAllStale(NODE.volume, 'session-ended');
  handles.opened(12, { node: NODE, write: false, isPaged: false, isBuffered: true, age: 1 });
  handles.directoryOpened(14, NODE);
  const locks = new LockOwners(join(mount, STATE_FILE.locks));
  locks.locking(NODE, OWNER, 12);
  locks.flocking(12);
  locks.keeping(12);
  const cutOff = { releaseLocks: () => Promise.reject(new HoldfastError('NO_QUORUM')) };
  const releases = new DeferredRelease(cutOff, join(mount, STATE_FILE.endedLocks));
  await releases.giveUp({ node: NODE, family: 'posix', owner: OWNER });
  const pages = pagesIn(mount, [
    { what: 'copy', offset: 4_096, bytes: Buffer.from('as it was') },
    { what: 'delegated', offset: 0, length: 4_096 },
  ]);
  pages.rewrite(NODE);
  for (const journal of [watermark, handles, locks, releases, pages]) journal.close();
  noteStaleFiles(mount, '/data', new Map([[NODE.volume, 1]]));

  const backend = new MemoryBackend();
  await backend.create('photos', {});
  const { mounts, catalogue } = driverIn(root, backend);
  mounts.add('photos', 'container');
  await catalogue.list();
  await catalogue.close();
}

/** What successors find in them, a line for each fact. */
export async function readHostState(root: string): Promise<string[]> {
  const mount = join(root, 'mount');
  const init = loadInit(mount);
  const watermark = new Watermark(mount, 1);
  const handles = new OpenHandles(join(mount, STATE_FILE.handles));
  const locks = new LockOwners(join(mount, STATE_FILE.locks));
  const released: string[] = [];
  const releaseLocks = async ({ ino }: NodeReference, family: string, owner: string) => {
    released.push(`released: ${family} locks of ${owner} on ${ino}`);
  };
  const releases = new DeferredRelease({ releaseLocks }, join(mount, STATE_FILE.endedLocks));
  await releases.settled(NODE, OWNER);
  const backend = new MemoryBackend();
  backend.list = () => Promise.reject(new HoldfastError('NO_QUORUM'));
  const { mounts, catalogue } = driverIn(root, backend);
  const lines = [
    `init: request ${init?.requestId}, FUSE 7.${init?.agreement.minor}, flags ${init?.agreement.flags}`,
    `watermark: ${watermark.found}`,
    ...Array.from(
      handles.entries(),
      ([handle, { node, write, isPaged, isBuffered = false }]) =>
        `handle ${handle}: inode ${node.ino}, write ${write}, paged ${isPaged}, buffered ${isBuffered}, stale ${handles.isStale(handle)}`,
    ),
    `directory 14: inode ${handles.directory(14)?.node.ino}`,
    `locks: ${locks.mayHold(NODE, OWNER)}, flock ${locks.mayHoldFlock(12)}, open ${locks.mayKeep(12)}`,
    ...released,
    ...pagesIn(mount, []).load(NODE).map(pageText),
    `stale files: ${readStaleFiles(root, '/data')(NODE.volume)}`,
    ...(await catalogue.list()).value.map(
      ({ name }) => `volume ${name}: ${mounts.count(name)} mount`,
    ),
  ];
  for (const journal of [watermark, handles, locks, releases]) journal.close();
  await catalogue.close();
  return lines;
}

function pageText(record: PageRecord): string {
  if (record.what === 'frozen') return `page: ${record.parts.size} frozen parts`;
  if (record.what === 'checksums') return `page: ${record.checksums.length} checksums`;
  const what = 'bytes' in record ? Buffer.from(record.bytes).toString() : record.length;
  return `page: ${record.what} at ${record.offset}: ${what}`;
}
