import { describe, expect, it, vi } from 'vitest';
import { type PathHost, withTwoHosts } from './path-host.ts';
import { pause } from './virtual-time.ts';

/** Milliseconds after which a host has a delegation again. */
const SETTLE_MS = 1_500;
/** Milliseconds without changes after which the next look has a no-cache subtree cached again. */
const CALM_MS = 10_000;

interface Scene {
  readonly a: PathHost;
  readonly b: PathHost;
  /** Resolves when both hosts have a delegation again. */
  readonly uncache: (path: string, isTree?: boolean) => Promise<void>;
  readonly cacheAgain: (path: string) => Promise<void>;
}

/** Two hosts, with `/app/code`, `/var/file` and the empty `/var/sub`. */
function onTwoHosts(play: (scene: Scene) => Promise<void>): Promise<void> {
  return withTwoHosts(async (a, b, shard) => {
    const settle = async (): Promise<void> => {
      for (const _ of ['asks', 'has']) {
        await pause(SETTLE_MS);
        for (const host of [a, b]) await host.stat('/app');
      }
      for (const host of [a, b]) host.recalls = 0;
    };
    for (const path of ['/app', '/var', '/var/sub']) await a.make(path, 'directory');
    for (const path of ['/app/code', '/var/file']) await a.make(path);
    const uncache = async (path: string, isTree = false): Promise<void> => {
      await shard.run({ op: 'stop-caching', ino: (await b.node(path)).ino, isTree });
      await settle();
    };
    const cacheAgain = async (path: string): Promise<void> =>
      shard.run({ op: 'resume-caching', ino: (await b.node(path)).ino });
    await settle();
    await play({ a, b, uncache, cacheAgain });
  });
}

describe('a no-cache subtree of a volume', () => {
  it('is changed without a recall, and seen at once on a host that caches the rest', async () => {
    await onTwoHosts(async ({ a, b, uncache }) => {
      await uncache('/var');
      const file = await a.node('/var/file');
      const seen = async () => [await a.list('/var'), await a.read(file)];
      expect(await seen()).toEqual([['sub', 'file:0'], '']);
      await expect(a.stat('/var/new')).rejects.toMatchObject({ detail: { validMs: 0 } });
      await b.write('/var/file', 'one');
      expect(await seen()).toEqual([['sub', 'file:3'], 'one']);
      await b.write('/var/file', 'two');
      await b.move('/var/file', '/var/new');
      expect(await seen()).toEqual([['sub', 'new:3'], 'two']);
      await expect(a.stat('/var/file')).rejects.toMatchObject({ code: 'ENOENT' });
      expect(await a.stat('/var/new')).toMatchObject({ node: file, validMs: 0 });
      for (const path of ['/app/code', '/var', '/var/sub'])
        expect((await a.stat(path)).validMs).toBeGreaterThan(0);
      expect(a.recalls).toBe(0);
    });
  });

  it('has left no old name behind when it is cached again', async () => {
    await onTwoHosts(async ({ a, b, uncache }) => {
      await uncache('/var');
      await a.stat('/var/file');
      await b.move('/var/file', '/var/new');
      await pause(CALM_MS);
      await a.stat('/var');
      await pause(SETTLE_MS);
      expect((await a.stat('/var/new')).validMs).toBeGreaterThan(0);
      await expect(a.stat('/var/file')).rejects.toMatchObject({ code: 'ENOENT' });
    });
  });

  it('is cached again also by a host that holds a file in it, and sends only batches', async () => {
    await onTwoHosts(async ({ a, uncache }) => {
      await uncache('/var');
      const [file, how] = [await a.node('/var/file'), { append: true, killPrivileges: false }];
      for (let line = 0; line < 100; line++) {
        await a.call((context) => a.files.write(file, 0, Buffer.from('line'), how, context));
        await pause(CALM_MS / 100);
      }
      const { validMs } = await a.call((context) => a.files.getAttributes(file, context));
      expect(validMs).toBeGreaterThan(0);
    });
  });

  it.each(['uid', 'gid', 'mode'])(
    'recalls its cached name when its holder sets another %s',
    async (field) => {
      await onTwoHosts(async ({ a, b, uncache }) => {
        await uncache('/var/file');
        const file = await b.node('/var/file');
        for (let line = 0; line < 20; line++)
          await Promise.all([a.write('/var/file', 'a'), pause(50)]);
        expect([a.mount.volumes.holdings.delegatedVolumes, b.recalls]).toEqual([1, 0]);
        await a.call((context) => a.files.setAttributes(file, { [field]: 7 }, context));
        expect(b.recalls).toBe(1);
      });
    },
  );

  it.each(['a', 'b'] as const)(
    'has rights that a host keeps, until %s changes them',
    async (who) => {
      await onTwoHosts(async (scene) => {
        const { a, b, uncache } = scene;
        await uncache('/var');
        const directory = await a.node('/var');
        await b.make('/var/new');
        expect(a.files.knownRights(directory)).toMatchObject({
          attributes: { mode: 0o755 },
          validMs: 0,
        });
        const host = scene[who];
        const changing = host.call((by) =>
          host.files.setAttributes(directory, { mode: 0o700 }, by),
        );
        await Promise.all([a.stat('/var'), changing]);
        expect(a.files.knownRights(directory)?.attributes.mode).not.toBe(0o755);
      });
    },
  );

  it('has no rights that a host keeps below its top', async () => {
    await onTwoHosts(async ({ a, uncache }) => {
      await uncache('/var', true);
      expect(a.files.knownRights(await a.node('/var/sub'))).toBeUndefined();
    });
  });

  it('is not taken for empty because it once was', async () => {
    await onTwoHosts(async ({ a, b, uncache }) => {
      await uncache('/var/sub');
      expect(await a.list('/var/sub')).toEqual([]);
      await b.make('/var/sub/new');
      expect(await a.list('/var/sub')).toEqual(['new:0']);
    });
  });

  it('shows in the listing of a directory that is cached', async () => {
    await onTwoHosts(async ({ a, b, uncache }) => {
      await uncache('/app/code');
      expect(await a.list('/app')).toEqual(['code:0']);
      await b.write('/app/code', 'one');
      expect(await a.list('/app')).toEqual(['code:3']);
      expect(a.recalls).toBe(0);
    });
  });

  it('may be a tree, in which directories move without a recall', async () => {
    await onTwoHosts(async ({ a, b, uncache }) => {
      await b.make('/var/other', 'directory');
      await uncache('/var', true);
      const sub = await a.node('/var/sub');
      const parent = () => a.call((context) => a.files.parentOf(sub, context));
      expect(await parent()).toEqual(await a.node('/var'));
      await b.move('/var/sub', '/var/other/sub');
      expect(await parent()).toEqual(await a.node('/var/other'));
      expect(a.recalls).toBe(0);
    });
  });

  it('is cached again when a host moves a file into it that it has cached', async () => {
    await onTwoHosts(async ({ a, b, uncache }) => {
      await uncache('/var');
      await a.move('/app/code', '/var/code');
      await b.write('/var/code', 'one');
      expect(a.recalls).toBe(1);
    });
  });

  it('leaves a host its cache while that host changes it, but not what a change makes wrong', async () => {
    await onTwoHosts(async ({ a, uncache }) => {
      const code = await a.node('/app/code');
      const parent = await a.node('/var');
      await a.call((context) => a.files.link(code, parent, 'link', context));
      await uncache('/var');
      await a.stat('/app/code');
      await a.move('/var/file', '/var/moved');
      expect(a.files.isCached(code)).toBe(true);
      await a.call((context) => a.files.unlink(parent, 'link', context));
      expect((await a.stat('/app/code')).attributes.nlink).toBe(1);
    });
  });

  it('opens a file without asking only if it was just found, and so is kept', async () => {
    await onTwoHosts(async ({ a, b, uncache }) => {
      await uncache('/var');
      const [file, how] = [await a.node('/var/file'), { write: true, truncate: false }];
      const open = () => a.call((context) => a.files.open(file, how, context));
      const asked = vi.spyOn(a.files, 'getAttributes');
      a.files.forgotten(file, Number.POSITIVE_INFINITY);
      await open();
      await a.files.release(file, how);
      expect(asked).toHaveBeenCalledOnce();
      await a.stat('/var/file');
      const { parent, name } = await b.place('/var/file');
      await b.call((context) => b.files.unlink(parent, name, context));
      await pause(SETTLE_MS);
      asked.mockClear();
      await open();
      expect(asked).not.toHaveBeenCalled();
      expect(await a.read(file)).toBe('');
    });
  });

  it('leaves a file cached that was open before', async () => {
    await onTwoHosts(async ({ a, uncache }) => {
      const code = await a.node('/app/code');
      await uncache('/var');
      await a.read(code);
      expect(a.files.isCached(code)).toBe(true);
    });
  });
});

describe('a host that holds some of a no-cache subtree, and has not heard of its end', () => {
  /** Does a change until the host holds the place of it. */
  async function keepAt(change: (round: number) => Promise<void>): Promise<void> {
    for (let round = 0; round < 40; round++) await Promise.all([change(round), pause(50)]);
  }

  it('sees what it wrote during a listing', async () => {
    await onTwoHosts(async ({ a, uncache, cacheAgain }) => {
      await uncache('/var');
      await keepAt(() => a.write('/var/file', 'a'));
      await cacheAgain('/var');
      const [directory, file] = [await a.node('/var'), await a.node('/var/file')];
      await a.call((context) => a.files.sync(file, { dataOnly: false }, context));
      await pause(SETTLE_MS);
      const listing = a.call((context) => a.files.readDirectory(directory, 0, 10, context));
      await pause(0);
      const how = { append: true, killPrivileges: false };
      await a.call((context) => a.files.write(file, 0, Buffer.from('b'), how, context));
      await listing;
      expect((await a.stat('/var/file')).attributes.size).toBe(2);
    });
  });

  it('finds a name that it has made', async () => {
    await onTwoHosts(async ({ a, uncache, cacheAgain }) => {
      await uncache('/var', true);
      await keepAt((round) => a.make(`/var/sub/${round}`));
      await cacheAgain('/var');
      await a.list('/var');
      await expect(a.stat('/var/sub/second')).rejects.toMatchObject({ code: 'ENOENT' });
      await a.make('/var/sub/first');
      await a.make('/var/sub/second');
      await expect(a.stat('/var/sub/second')).resolves.toBeDefined();
    });
  });
});

describe('the leader', () => {
  it('has a directory no-cache that two hosts keep changing, and cached again after', async () => {
    await onTwoHosts(async ({ a, b }) => {
      const work = async (rounds: number, from: number): Promise<void> => {
        for (let round = from; round < from + rounds; round++) {
          await Promise.all([a.make(`/var/a${round}`), b.make(`/var/b${round}`), pause(150)]);
        }
      };
      await work(60, 0);
      const recalls = a.recalls + b.recalls;
      await work(100, 60);
      expect((await a.stat('/app/code')).validMs).toBeGreaterThan(0);
      expect(a.recalls + b.recalls).toBe(recalls);
      await pause(CALM_MS);
      await a.stat('/var');
      await pause(SETTLE_MS);
      expect(a.files.isCached(await a.node('/var'))).toBe(true);
    });
  });
});

it('keeps the code cached beside a log that hosts lock and write in turn', () =>
  onTwoHosts(async ({ a, b }) => {
    for (let line = 0; line < 16; line++) {
      const host = line % 2 === 0 ? a : b;
      await host.flock('/var/file', 'write');
      await host.write('/var/file', 'line');
      await host.flock('/var/file', 'unlock');
      await Promise.all([a.stat('/app/code'), b.stat('/app/code'), pause(250)]);
    }
    expect((await a.stat('/var/file')).attributes.isNoCache).toBe(true);
    for (const host of [a, b]) expect((await host.stat('/app/code')).validMs).toBeGreaterThan(0);
  }));
