import {
  ACL_BIT,
  ACL_XATTR,
  HoldfastError,
  type InodeNumber,
  type LockRequest,
  type NodeReference,
  type RequestContext,
  ROOT_INODE,
  ROOT_VOLUME,
  type ShardId,
  type View,
  type VolumeNumber,
  type VolumeRecord,
} from '@holdfast/protocol';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { MemoryJournal } from '../session/request-journal.ts';
import { OpenVolumes } from '../volume/open-volumes.ts';
import { NO_CONTENTS } from '../volume/test-client.ts';
import { ChangeLog } from '../write-back/journal/change-log.ts';
import { ClusterFileSystem } from './cluster-file-system.ts';

const SHARD = 1 as ShardId;
const V = 7 as VolumeNumber;
const ROOT: NodeReference = { volume: V, ino: ROOT_INODE };
const CONTEXT: RequestContext = { uid: 0, gid: 0, pid: 0, requestId: 1 };
const LOCK: LockRequest = {
  family: 'posix',
  type: 'read',
  start: 0,
  end: 1,
  owner: '1',
  pid: 0,
};

/** A file system over a shard that notes what it is asked. */
function bench(known: { readonly acls?: number; readonly hasXattrs?: true } = {}) {
  const asked: string[] = [];
  const record = { number: V, name: 'v', shard: SHARD } as VolumeRecord;
  const volumes = {
    byNumber: async () => record,
    byName: async () => record,
    knownByNumber: () => record,
    remove: async () => {},
  };
  const open = new OpenVolumes({
    records: volumes as never,
    session: { cluster: {} as never, journal: new MemoryJournal(), host: 'h', nowNs: () => 1n },
    writeBack: { log: new ChangeLog(undefined), contents: NO_CONTENTS },
    chunks: {} as never,
  });
  const { session, data } = open;
  vi.spyOn(session, 'execute').mockImplementation(async (_, operation) => {
    const { op } = operation;
    asked.push('directories' in operation ? `${op} ${operation.directories.join()}` : op);
    if (operation.op === 'unlink') return { orphan: Number(operation.name) as InodeNumber };
    return op === 'acquire-delegation' ? { delegation: { granted: true } } : {};
  });
  vi.spyOn(session, 'view').mockImplementation(async (_, wanted: View) => {
    const { view } = wanted;
    const ino = view === 'lookup' ? Number(wanted.name) : ROOT_INODE;
    asked.push(view);
    return (
      view === 'space'
        ? { usedBytes: 0, usedInodes: 0, quotaBytes: 0, quotaInodes: 0 }
        : { attributes: { ino, ...known }, value: new Uint8Array(1) }
    ) as never;
  });
  vi.spyOn(session, 'trustedUntilMs').mockReturnValue(Number.POSITIVE_INFINITY);
  vi.spyOn(data, 'write').mockResolvedValue({});
  const fileSystem = new ClusterFileSystem({
    volumes: open,
    clusterSpace: async () => ({ totalBytes: 1, freeBytes: 1 }),
    close: async () => {},
  });
  const recall = (directory?: InodeNumber): void => {
    const notice = { notice: 'recall', volume: V, directory } as const;
    open.notice({ shard: SHARD, session: session.idWith(SHARD), notice });
  };
  return { asked, fileSystem, volumes, recall };
}

describe('extended attributes of an inode', () => {
  const ask = async (fileSystem: ClusterFileSystem, name: string): Promise<string> =>
    fileSystem.getXattr(ROOT, name, CONTEXT).then(
      ({ length }) => `${length} bytes`,
      ({ code }: { code: string }) => code,
    );

  it('are asked of nobody where it is known that there are none', async () => {
    const { asked, fileSystem } = bench({ acls: ACL_BIT.default, hasXattrs: true });
    await fileSystem.getAttributes(ROOT, CONTEXT);
    await fileSystem.getAttributes(ROOT, CONTEXT); // cached from the delegation on
    asked.length = 0;
    expect(await ask(fileSystem, ACL_XATTR.access)).toBe('ENODATA');
    expect(asked).toEqual([]);
    expect(await ask(fileSystem, ACL_XATTR.default)).toBe('1 bytes');
    expect(await ask(fileSystem, 'user.a')).toBe('1 bytes');
    expect(asked).toEqual(['xattr', 'xattr']);
  });

  it('that has none costs no query', async () => {
    const { asked, fileSystem } = bench();
    await fileSystem.getAttributes(ROOT, CONTEXT);
    await fileSystem.getAttributes(ROOT, CONTEXT);
    asked.length = 0;
    expect(await ask(fileSystem, 'security.selinux')).toBe('ENODATA');
    expect(await fileSystem.listXattrs(ROOT, CONTEXT)).toEqual([]);
    expect(asked).toEqual([]);
  });

  it('are asked for where nothing is cached', async () => {
    const { asked, fileSystem } = bench();
    expect(await ask(fileSystem, ACL_XATTR.access)).toBe('1 bytes');
    expect(asked).toContain('xattr');
  });
});

describe('a delegation', () => {
  afterEach(() => vi.useRealTimers());

  it('of a volume that this host removes is returned before the kernel, which waits for that, forgets', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    const { asked, fileSystem, volumes, recall } = bench();
    const removed = Promise.withResolvers<void>();
    fileSystem.onInvalidate(async ({ what }) => {
      if (what === 'volume') await removed.promise;
      else asked.push(what);
    });
    volumes.remove = async () => {
      recall();
      while (!asked.includes('return-delegation'))
        await new Promise((resolve) => setImmediate(resolve));
    };
    const list = { volume: ROOT_VOLUME, ino: ROOT_INODE };
    await fileSystem.removeDirectory(list, 'v', CONTEXT);
    removed.resolve();
    // The removal may be refused. Then mapped pages that are still to be written back must not undo what others write.
    expect(asked.slice(-2)).toEqual(['overdue', 'return-delegation']);
  });

  it('of a directory is returned by a mount daemon that has not used the volume yet', async () => {
    const { asked, volumes, recall } = bench();
    volumes.knownByNumber = () => undefined as never;
    recall(2 as InodeNumber);
    await vi.waitFor(() => expect(asked).toEqual(['return-delegation 2']));
  });

  it('is requested by a host that reads a volume', async () => {
    const { asked, fileSystem } = bench();
    await fileSystem.getAttributes(ROOT, CONTEXT);
    expect(asked).toContain('acquire-delegation');
  });

  it('is not asked for by locks and by the use of space, which nobody caches', async () => {
    const { asked, fileSystem } = bench();
    await fileSystem.setLock(ROOT, LOCK, { wait: false }, CONTEXT);
    await fileSystem.testLock(ROOT, LOCK, CONTEXT);
    await fileSystem.releaseLocks(ROOT, 'posix', '1');
    await fileSystem.space(ROOT, CONTEXT);
    expect(asked).toEqual(['set-lock', 'test-lock', 'release-locks', 'space']);
  });
});

describe('files that were removed in a row', () => {
  afterEach(() => vi.useRealTimers());

  it.each<[string, (fileSystem: ClusterFileSystem) => Promise<unknown>]>([
    ['`df`', (fileSystem) => fileSystem.space(ROOT, CONTEXT)],
    ['a write', (fileSystem) => fileSystem.writeBack(ROOT, [], CONTEXT)],
    ['another change', (fileSystem) => fileSystem.removeXattr(ROOT, 'user.a', CONTEXT)],
  ])('are released by %s, which may count on their space', async (_, next) => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    const { asked, fileSystem } = bench();
    const releases = async (): Promise<number> => {
      await new Promise(setImmediate);
      return asked.filter((op) => op === 'release-orphans').length;
    };
    for (const name of ['5', '6', '7']) {
      const { node } = await fileSystem.lookup(ROOT, name, CONTEXT);
      await fileSystem.unlink(ROOT, name, CONTEXT);
      fileSystem.forgotten(node, 1);
    }
    expect(await releases()).toBe(1);
    await next(fileSystem);
    expect(await releases()).toBe(2);
  });
});

describe('a request that the kernel sends again, after a killed daemon has done it,', () => {
  const list = { volume: ROOT_VOLUME, ino: ROOT_INODE };
  const again = { ...CONTEXT, isResent: true };

  it('has made its volume, unless that is another one', async () => {
    const { fileSystem, volumes } = bench();
    const options = {
      kind: 'directory',
      mode: 0o755,
      rdev: 0,
      target: '',
      exclusive: true,
    } as const;
    const make = (context: RequestContext) => fileSystem.create(list, 'v', options, context);
    Object.assign(volumes, { get: volumes.byName, create: volumes.byName });
    await expect(make(CONTEXT)).rejects.toMatchObject({ code: 'EEXIST' });
    expect(await make(again)).toMatchObject({ node: ROOT });
    Object.assign(volumes, { create: () => Promise.reject(new HoldfastError('CONFLICT')) });
    await expect(make(again)).rejects.toMatchObject({ code: 'EEXIST' });
  });

  it('has removed its volume', async () => {
    const { fileSystem, volumes } = bench();
    volumes.byName = () => Promise.reject(new HoldfastError('ENOENT'));
    const remove = (context: RequestContext) => fileSystem.removeDirectory(list, 'v', context);
    await expect(remove(CONTEXT)).rejects.toMatchObject({ code: 'ENOENT' });
    await expect(remove(again)).resolves.toBeUndefined();
  });
});
