import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { constants } from 'node:fs';
import * as fs from 'node:fs/promises';
import type { RequestContext } from '@holdfast/protocol';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { isLinuxFrom } from './support/linux-version.ts';
import { Mounted } from './support/mounted.ts';
import { Probe } from './support/probe.ts';

/** Longer than a test: what is seen anew was invalidated, and did not expire. */
const VALID_MS = 6_000;
const BYTE = Buffer.from('x');

/** Leaves a process one processor, and has a real-time program take that for 0.7 s. Where that is forbidden, it only competes. */
async function starve(pid: number): Promise<void> {
  const status = await fs.readFile('/proc/self/status', 'latin1');
  const [, processor = '0'] = /Cpus_allowed_list:\s*(\d+)/.exec(status) ?? [];
  execFileSync('taskset', ['-pc', processor, String(pid)]);
  const script = `chrt -f -p 1 $$; echo; now() { now=$(tr -d ., <<<$EPOCHREALTIME); }
    now; end=$((now + 700000)); while ((now < end)); do now; done`;
  await once(spawn('taskset', ['-c', processor, 'bash', '-c', script]).stdout, 'data');
}

describe('what the kernel may cache', () => {
  let mounted: Mounted;
  let request = 1;
  beforeEach(async () => {
    mounted = await Mounted.start();
    mounted.fileSystem.validMs = VALID_MS;
    await fs.writeFile(mounted.path('f'), 'old');
    await fs.mkdir(mounted.path('d'));
    await fs.writeFile(mounted.path('d', 'g'), 'g');
    await fs.stat(mounted.path('f'));
    await fs.stat(mounted.path('d', 'g'));
  });
  afterEach(async () => {
    await mounted?.close();
  });

  /** A change by another host: the kernel here knows nothing of it. */
  function context(): RequestContext {
    request += 2;
    return { uid: 0, gid: 0, pid: 0, requestId: 2 ** 40 + request };
  }
  const volume = () =>
    mounted.fileSystem.lookup({ volume: 0, ino: 1 } as never, 'v').then(({ node }) => node);
  const size = async () => (await fs.stat(mounted.path('f'))).size;

  it('stands for the time that the answer gave', async () => {
    const { node } = await mounted.fileSystem.lookup(await volume(), 'f');
    await mounted.fileSystem.setAttributes(node, { size: 100 }, context());
    expect(await size()).toBe(3);
  });

  it('is forgotten for orphans', async (test) => {
    test.skip(!isLinuxFrom('6.18'), 'before Linux 6.18 a mount cannot ask for that');
    const { fileSystem } = mounted;
    const forgotten = vi.spyOn(fileSystem, 'forgotten');
    const { node: directory } = await fileSystem.lookup(await volume(), 'd');
    const found = [
      await fileSystem.lookup(await volume(), 'f'),
      await fileSystem.lookup(directory, 'g'),
    ];
    const nodes = found.map(({ node }) => node);
    await fileSystem.invalidate({ what: 'orphans', nodes });
    for (const node of nodes)
      await expect.poll(() => forgotten.mock.calls).toContainEqual([node, expect.any(Number)]);
  });

  it('is dropped for an inode', async () => {
    const { node } = await mounted.fileSystem.lookup(await volume(), 'f');
    await mounted.fileSystem.setAttributes(node, { size: 100 }, context());
    await mounted.fileSystem.invalidate({ what: 'inode', node });
    expect(await size()).toBe(100);
  });

  it('is dropped for a name', async () => {
    const parent = await volume();
    await mounted.fileSystem.rename(
      { parent, name: 'f' },
      { parent, name: 'h' },
      'replace',
      context(),
    );
    expect(await size()).toBe(3);
    await mounted.fileSystem.invalidate({ what: 'entry', parent, name: 'f' });
    await expect(size()).rejects.toMatchObject({ code: 'ENOENT' });
    expect(await fs.readFile(mounted.path('h'), 'utf8')).toBe('old');
  });

  it('is dropped for the name to which this host moved an entry', async () => {
    const parent = await volume();
    const probe = new Probe();
    try {
      // So that the file lives on without a name, and still has attributes.
      await probe.call('open', mounted.path('f'), constants.O_RDONLY);
      await fs.rename(mounted.path('f'), mounted.path('moved'));
      await mounted.fileSystem.unlink(parent, 'moved', context());
      await mounted.fileSystem.invalidate({ what: 'volume', volume: parent.volume });
      await expect(fs.access(mounted.path('moved'))).rejects.toMatchObject({ code: 'ENOENT' });
    } finally {
      await probe.close();
    }
  });

  it('is dropped for a name whose caller wakes up late from the answer', async () => {
    const { fileSystem } = mounted;
    const parent = await volume();
    const lookup = fileSystem.lookup.bind(fileSystem);
    const probe = new Probe();
    try {
      await probe.call('open', mounted.path('f'), constants.O_RDONLY);
      await fileSystem.invalidate({ what: 'entry', parent, name: 'f' });
      const answered = Promise.withResolvers<void>();
      fileSystem.lookup = async (place, name) => {
        if (name !== 'f') return lookup(place, name);
        fileSystem.lookup = lookup;
        await starve(probe.child.pid ?? 0);
        setImmediate(answered.resolve);
        return lookup(place, name);
      };
      const opened = probe.call('open', mounted.path('f'), constants.O_RDONLY);
      await answered.promise;
      await fileSystem.invalidate({ what: 'volume', volume: parent.volume });
      await fileSystem.rename({ parent, name: 'f' }, { parent, name: 'h' }, 'replace', context());
      await opened;
      await expect(size()).rejects.toMatchObject({ code: 'ENOENT' });
    } finally {
      await probe.close();
    }
  });

  it('is dropped for a volume with so many names that a thread does it', async () => {
    const parent = await volume();
    for (let i = 0; i < 2_100; i++) await fs.symlink('f', mounted.path(`link-${i}`));
    await fs.writeFile(mounted.path('last'), '');
    await fs.stat(mounted.path('last'));
    await mounted.fileSystem.unlink(parent, 'last', context());
    await mounted.fileSystem.invalidate({ what: 'volume', volume: parent.volume });
    await expect(fs.stat(mounted.path('last'))).rejects.toMatchObject({ code: 'ENOENT' });
  });

  it('is dropped for a whole volume, open files too', async () => {
    const parent = await volume();
    const open = await fs.open(mounted.path('f'));
    const { node } = await mounted.fileSystem.lookup(parent, 'f');
    await mounted.fileSystem.setAttributes(node, { size: 100 }, context());
    await mounted.fileSystem.rename(
      { parent, name: 'd' },
      { parent, name: 'e' },
      'replace',
      context(),
    );
    await mounted.fileSystem.invalidate({ what: 'volume', volume: parent.volume });
    expect((await open.stat()).size).toBe(100);
    await expect(fs.stat(mounted.path('d', 'g'))).rejects.toMatchObject({ code: 'ENOENT' });
    expect(await fs.readdir(mounted.path('e'))).toEqual(['g']);
    await open.close();
  });

  it.each([
    ['a write', constants.O_WRONLY, (user: Probe, fd: number) => user.call('write', fd, BYTE, 0)],
    ['an emptying open', constants.O_WRONLY | constants.O_TRUNC, async () => {}],
    ['a hole', constants.O_RDWR, (user: Probe, fd: number) => user.call('fallocate', fd, 3, 0, 1)],
  ] as const)('is dropped when %s takes set-id bits away', async (_, flags, change) => {
    const path = mounted.path('f');
    const user = new Probe({ uid: 4001, gid: 4001 });
    try {
      await fs.chmod(path, 0o6777);
      expect((await fs.stat(path)).mode & 0o7777).toBe(0o6777);
      await change(user, await user.call('open', path, flags));
      expect((await fs.stat(path)).mode & 0o7777).toBe(0o777);
    } finally {
      await user.close();
    }
  });

  it('can be dropped while its file is being written, without a deadlock', async () => {
    const { node } = await mounted.fileSystem.lookup(await volume(), 'f');
    const bytes = Buffer.alloc(100_000, 1);
    let isWriting = true;
    const writing = (async () => {
      for (let round = 0; round < 100; round += 1) await fs.writeFile(mounted.path('f'), bytes);
      isWriting = false;
    })();
    while (isWriting) {
      await mounted.fileSystem.invalidate({ what: 'inode', node });
      await mounted.fileSystem.invalidate({ what: 'volume', volume: node.volume });
    }
    await writing;
    expect(Buffer.compare(await fs.readFile(mounted.path('f')), bytes)).toBe(0);
  });

  it('is another inode for who opens a file anew after the session has ended', async () => {
    const [before, after] = [new Probe(), new Probe()];
    try {
      const fd = await before.call('open', mounted.path('f'), constants.O_RDWR);
      const mapping = await before.call('mmap', fd, 4096);
      const folder = await before.call('open', mounted.path('d'), constants.O_RDONLY);
      expect(String(await before.call('mapped', mapping, 3))).toBe('old');
      const { volume: number } = await volume();
      await mounted.fileSystem.invalidate({
        what: 'handles',
        volume: number,
        why: 'session-ended',
      });
      await mounted.fileSystem.invalidate({ what: 'volume', volume: number });
      expect(mounted.server.staleFiles).toEqual(new Map([[number, 1]]));
      const again = await after.call('open', mounted.path('f'), constants.O_RDWR);
      const anew = await after.call('mmap', again, 4096);
      expect(String(await after.call('mapped', anew, 3))).toBe('old');
      // The pages are there again, and not for who had the file mapped before: SIGBUS.
      const isStale = expect.objectContaining({ code: expect.stringMatching(/EIO|-116|ESTALE/) });
      await expect(before.call('write', fd, Buffer.from('x'), 0)).rejects.toEqual(isStale);
      await expect(before.call('fsync', folder)).rejects.toEqual(isStale);
      await expect(before.call('mapped', mapping, 3)).rejects.toMatchObject({ code: 'exited' });
      expect(String(await after.call('mapped', anew, 3))).toBe('old');
      // A place is no open file.
      expect(await fs.readdir(mounted.path('d'))).toEqual(['g']);
    } finally {
      await Promise.all([before.close(), after.close()]);
    }
  });
});

describe('pages of a mapped file', () => {
  let mounted: Mounted;
  let probe: Probe;
  let fd: number;
  let map: number;
  let requests = 1;
  beforeEach(async () => {
    mounted = await Mounted.start();
    probe = new Probe();
    await fs.writeFile(mounted.path('f'), 'a'.repeat(4096));
    fd = await probe.call('open', mounted.path('f'), constants.O_RDWR);
    map = await probe.call('mmap', fd, 4096);
  });
  afterEach(async () => {
    await probe?.close();
    await mounted?.close();
  });

  const first = async () => Buffer.from(await probe.call('mapped', map, 1)).toString();
  /** As another host would: the kernel here is not told. */
  async function writeElsewhere(letter: string): Promise<void> {
    requests += 2;
    const context = { uid: 0, gid: 0, pid: 0, requestId: 2 ** 40 + requests };
    const volume = await mounted.fileSystem.lookup({ volume: 0, ino: 1 } as never, 'v');
    const { node } = await mounted.fileSystem.lookup(volume.node, 'f');
    const options = { append: false, killPrivileges: false };
    await mounted.fileSystem.write(node, 0, Buffer.from(letter), options, context);
  }

  it.each([
    ['a lock', () => probe.call('lock', fd, 'set', 'write', 0, 0)],
    ['a flock', () => probe.call('flock', fd, 2)],
    ['msync', () => probe.call('msync', map)],
    ['fsync', () => probe.call('fsync', fd)],
    ['an open', () => probe.call('open', mounted.path('f'), constants.O_RDONLY)],
  ] as const)('that nobody protects are read anew after %s', async (_, act) => {
    mounted.fileSystem.cached = false;
    expect(await first()).toBe('a');
    await writeElsewhere('b');
    await act();
    expect(await first()).toBe('b');
  });

  it('that nobody protects are read anew after a while', async () => {
    mounted.fileSystem.cached = false;
    expect(await first()).toBe('a');
    await writeElsewhere('b');
    await expect.poll(first, { interval: 50 }).toBe('b');
  });

  it('stay when somebody would tell of a change', async () => {
    expect(await first()).toBe('a');
    await writeElsewhere('b');
    await probe.call('lock', fd, 'set', 'write', 0, 0);
    expect(await first()).toBe('a');
  });
});
