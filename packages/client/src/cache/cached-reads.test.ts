import { HoldfastError, type NodeReference, ROOT_INODE } from '@holdfast/protocol';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { CONTEXT, FILE, ROOT, SnapshotWorld, VOLUME } from '../snapshots/test-world.ts';

let world: SnapshotWorld;
beforeEach(() => {
  vi.useFakeTimers();
  world = new SnapshotWorld();
});
afterEach(() => {
  world.session.abandon();
  vi.useRealTimers();
});

/** Gives the delegation back and gets another: only the root's attributes are cached then. */
async function recall(): Promise<void> {
  world.volumes.get(VOLUME)?.recalled();
  for (let turn = 0; turn < 2; turn++) {
    await vi.advanceTimersByTimeAsync(20_000);
    await world.live.getAttributes(ROOT, CONTEXT);
  }
  world.views.length = 0;
}

/** Files that have their numbers as names and as contents, and are not cached. */
async function files(count: number): Promise<NodeReference[]> {
  const nodes: NodeReference[] = [];
  for (let i = 0; i < count; i++) nodes.push(await world.file(`${i}`, Buffer.from(`${i}`)));
  await recall();
  return nodes;
}

const asked = (): string[] => world.views.splice(0).map(({ view }) => view);
const codeOf = ({ code }: HoldfastError): string => code;
const lookUp = (name: string) =>
  world.live.lookup(ROOT, name, CONTEXT).then(({ node }) => node, codeOf);

/** Names and sizes, in pages of which only `used` entries are taken, as the kernel does when its buffer is full. */
async function list(count: number, used = count): Promise<string[]> {
  const all: string[] = [];
  for (let cookie = 0; ;) {
    const { entries, end } = await world.live.readDirectory(ROOT, cookie, count, CONTEXT);
    for (const entry of entries.slice(0, used)) {
      all.push(`${entry.name}:${entry.attributes.size}`);
      cookie = entry.cookie;
    }
    if (end && entries.length <= used) return all;
  }
}

describe('a directory that was listed', () => {
  it('is listed from memory in pages of any size, also after one of its files has changed', async () => {
    const [first] = await files(7);
    const before = await list(3, 2);
    expect(before).toHaveLength(7);
    await world.write(first as NodeReference, Buffer.from('longer'));
    asked();
    for (const count of [1, 2, 7, 5_000]) expect(await list(count)).toEqual(before.with(0, '0:6'));
    expect(asked()).toEqual([]);
  });

  it('is asked for again after a change of its names, and after a recall', async () => {
    await files(2);
    await list(9);
    await world.live.unlink(ROOT, '0', CONTEXT);
    expect(await list(9)).toEqual(['1:1']);
    await recall();
    await lookUp('1');
    await list(9);
    expect(asked()).toEqual(['lookup', 'read-directory']);
  });

  it('has no gap where a program has skipped entries', async () => {
    await files(6);
    const { entries } = await world.live.readDirectory(ROOT, 0, 4, CONTEXT);
    await recall();
    await world.live.readDirectory(ROOT, 0, 2, CONTEXT);
    await world.live.readDirectory(ROOT, entries[3]?.cookie ?? 0, 9, CONTEXT);
    expect(await list(9)).toHaveLength(6);
  });

  it('is not kept when it changed while the answer was on its way', async () => {
    await recall();
    world.afterView = () => {
      world.afterView = () => {};
      return world.live.create(ROOT, 'new', FILE, CONTEXT);
    };
    expect(await list(9)).toEqual([]);
    expect(await list(9)).toEqual(['new:0']);
  });

  it('is kept when a file was written meanwhile, except for that file', async () => {
    const [log, other] = (await files(2)) as [NodeReference, NodeReference];
    world.afterView = () => {
      world.afterView = () => {};
      // Two at once, so that neither answer is cached.
      return Promise.all([0, 1].map(() => world.write(log, Buffer.from('longer'))));
    };
    await list(9);
    expect(await lookUp('1')).toEqual(other);
    expect(asked()).toEqual(['read-directory']);
    expect(await list(9)).toEqual(['0:6', '1:1']);
  });

  it.each([true, false])(
    'brings back no name that was moved meanwhile (cached: %s)',
    async (isCached) => {
      await files(2);
      if (isCached) for (const name of '01') await lookUp(name);
      world.afterView = () => {
        world.afterView = () => {};
        return world.live.rename(
          { parent: ROOT, name: '0' },
          { parent: ROOT, name: '1' },
          'replace',
          CONTEXT,
        );
      };
      await list(9);
      expect(await lookUp('0')).toBe('ENOENT');
    },
  );

  it('tells which names are absent, but only when it was listed from start to end', async () => {
    const nodes = await files(4);
    const { entries } = await world.live.readDirectory(ROOT, 0, 2, CONTEXT);
    expect(await lookUp('3')).toEqual(nodes[3]);
    await recall();
    await world.live.readDirectory(ROOT, entries[1]?.cookie ?? 0, 9, CONTEXT);
    expect(await lookUp('0')).toEqual(nodes[0]);
    await list(2);
    asked();
    expect(await lookUp('other')).toBe('ENOENT');
    expect(asked()).toEqual([]);
  });
});

describe('names that are looked up one after the other', () => {
  it('come in pages', async () => {
    for (const [i, node] of (await files(300)).entries())
      expect(await lookUp(`${i}`)).toEqual(node);
    expect(world.views[3]).toMatchObject({ view: 'read-directory', isAhead: true });
    expect(asked()).toHaveLength(12);
  });

  it('do not while the directory keeps changing', async () => {
    await recall();
    for (let i = 0; i < 9; i++) {
      await lookUp(`${i}`);
      await world.live.create(ROOT, `${i}`, FILE, CONTEXT);
    }
    expect(asked()).not.toContain('read-directory');
  });

  it('do not shorten a listing when their page comes empty, as beside a write delegation of another host', async () => {
    await files(9);
    const first = () => world.live.readDirectory(ROOT, 0, 2, CONTEXT);
    const { nextCookie } = await first();
    for (const name of '234') await lookUp(name);
    vi.spyOn(world.session, 'view').mockResolvedValueOnce({ entries: [], end: false });
    await lookUp('5');
    // The mount leaves out all names from this cookie on.
    expect((await first()).nextCookie).toBe(nextCookie);
  });

  it('wait only once in an outage', async () => {
    await files(4);
    for (const name of '012') await lookUp(name);
    vi.spyOn(world.session, 'view').mockRejectedValueOnce(new HoldfastError('NO_QUORUM'));
    expect(await lookUp('3')).toBe('NO_QUORUM');
  });

  it('are found when the page is refused, which is then not asked for again', async () => {
    const nodes = await files(20);
    world.afterView = ({ view }) => {
      if (view === 'read-directory') throw new HoldfastError('BAD_REQUEST');
    };
    for (const [i, node] of nodes.entries()) expect(await lookUp(`${i}`)).toEqual(node);
    expect(asked()).toHaveLength(21);
  });
});

it('shows a change that took effect after its caller was told of an outage', async () => {
  const node = (await files(1))[0] as NodeReference;
  const execute = world.session.execute.bind(world.session);
  const commit = Promise.withResolvers<void>();
  let log: Promise<unknown> = commit.promise;
  // The log stalls and keeps its order. Queries are answered.
  const append: typeof execute = (...command) => {
    const applied = log.then(() => execute(...command));
    log = applied;
    return applied;
  };
  vi.spyOn(world.session, 'execute')
    .mockImplementation(append)
    .mockImplementationOnce((...command) => {
      void append(...command);
      return Promise.reject(new HoldfastError('NO_QUORUM'));
    });
  const seen = async () => [
    (await world.live.lookup(ROOT, '0', CONTEXT)).attributes.size,
    await world.read(node),
  ];
  await expect(world.write(node, Buffer.from('longer'))).rejects.toThrow(HoldfastError);
  expect(await seen()).toEqual([1, '0']);
  commit.resolve();
  for (let turn = 0; turn < 3; turn++) {
    await vi.advanceTimersByTimeAsync(1_000);
    asked();
    expect(await seen()).toEqual([6, 'longer']);
  }
  expect(asked()).toEqual([]);
});

describe('small files', () => {
  it('are read ahead, ever more of them, and each is asked for once', async () => {
    const nodes = await files(120);
    await list(99);
    asked();
    const counts: number[] = [];
    for (const [i, node] of nodes.entries()) {
      expect(await world.read(node)).toBe(`${i}`);
      counts.push(asked().length);
    }
    expect(counts.filter((count) => count > 0)).toEqual([1, 3, 9, 27, 33, 33, 14]);
  });

  /** How many of these reads had to ask the shard. */
  async function waitsOf(nodes: readonly NodeReference[], length = 1): Promise<number> {
    await list(99);
    let waits = 0;
    for (const node of nodes) {
      asked();
      await world.live.read(node, 0, length, CONTEXT);
      if (asked().length > 0) waits += 1;
    }
    return waits;
  }

  it('are read ahead backwards', async () => {
    expect(await waitsOf((await files(120)).toReversed())).toBe(7);
  });

  it('are read ahead of a program that jumps about among neighbours', async () => {
    const nodes = await files(61);
    expect(await waitsOf(nodes.flatMap((_, i) => nodes[(i * 23) % 61] ?? []))).toBeLessThan(12);
  });

  it('may have a MiB, and then come eight at a time', async () => {
    const nodes = await files(40);
    for (const node of nodes) await world.live.setAttributes(node, { size: 2 ** 20 }, CONTEXT);
    expect(await waitsOf(nodes, 2 ** 20)).toBe(7);
  });

  it('are not prefetched when their attributes are not cached: they may be delegated to another host', async () => {
    for (const node of (await files(9)).slice(0, 3)) await world.read(node);
    expect(asked()).toHaveLength(3);
  });
});

describe('what attributes do not tell', () => {
  it('is asked once, until its inode changes or the volume is recalled', async () => {
    const { live } = world;
    const node = (await files(1))[0] as NodeReference;
    const set = (name: string) =>
      live.setXattr(node, name, Buffer.from([7]), { mode: 'set' }, CONTEXT);
    const details = async () => [
      await live.getXattr(node, 'user.b', CONTEXT).then(([byte]) => byte, codeOf),
      (await live.listXattrs(node, CONTEXT)).length,
      await live.seek(node, 2, 'hole', CONTEXT).catch(codeOf),
    ];
    await set('user.a');
    for (let i = 0; i < 2; i++) expect(await details()).toEqual(['ENODATA', 1, 'ENXIO']);
    expect(asked()).toHaveLength(3);
    await set('user.b');
    await world.write(node, Buffer.from('longer'));
    for (let i = 0; i < 2; i++) expect(await details()).toEqual([7, 2, 6]);
    expect(asked()).toHaveLength(3);
    await recall();
    await lookUp('0');
    await details();
    expect(asked()).toHaveLength(4);
  });

  it('includes the target of a symbolic link', async () => {
    await recall();
    const { node } = await world.live.create(
      ROOT,
      'link',
      { ...FILE, kind: 'symlink', target: 'there' },
      CONTEXT,
    );
    for (let i = 0; i < 2; i++) expect(await world.live.readLink(node, CONTEXT)).toBe('there');
    expect(asked()).toEqual(['read-link']);
  });

  it('is asked ahead of a program that reads link after link', async () => {
    const links: NodeReference[] = [];
    for (let i = 0; i < 40; i++) {
      const link = { ...FILE, kind: 'symlink', target: `${i}` } as const;
      links.push((await world.live.create(ROOT, `${i}`, link, CONTEXT)).node);
    }
    await recall();
    await list(99);
    asked();
    const counts: number[] = [];
    for (const [i, node] of links.entries()) {
      expect(await world.live.readLink(node, CONTEXT)).toBe(`${i}`);
      counts.push(asked().length);
    }
    expect(counts.filter((count) => count > 0)).toEqual([1, 3, 9, 27]);
  });

  it('knows the parent of a directory from a listing, and follows it when it moves', async () => {
    const { live } = world;
    await recall();
    const make = async (name: string) =>
      (await live.create(ROOT, name, { ...FILE, kind: 'directory' }, CONTEXT)).node;
    const [a, b] = [await make('a'), await make('b')];
    await recall();
    await list(9);
    expect((await live.parentOf(a, CONTEXT)).ino).toBe(ROOT_INODE);
    expect(asked()).not.toContain('parent');
    await live.lookup(b, 'a', CONTEXT).catch(codeOf);
    await live.rename({ parent: ROOT, name: 'a' }, { parent: b, name: 'a' }, 'replace', CONTEXT);
    expect(await live.parentOf(a, CONTEXT)).toEqual(b);
  });
});
