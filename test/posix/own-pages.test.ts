import { constants } from 'node:fs';
import * as fs from 'node:fs/promises';
import { join } from 'node:path';
import type { NodeReference, RequestContext } from '@holdfast/protocol';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { Kept } from './support/kept.ts';
import { Mounted } from './support/mounted.ts';
import { Probe } from './support/probe.ts';
import { SEED, useAtRandom } from './support/random-use.ts';

const { O_APPEND, O_CREAT, O_RDONLY, O_RDWR, O_WRONLY } = constants;
/** Longer than a test: what is seen anew was dropped, and did not expire. */
const VALID_MS = 6_000;
/** What is said of a stale file, ESTALE in the words of Node among them. */
const STALE = /EIO|ESTALE|-116|UNKNOWN/;

/** Files that are opened as those of snapshots, and of volumes that one host uses alone. */
describe('a file that nobody else changes', () => {
  let mounted: Mounted;
  let probe: Probe;
  let path: string;
  let requests = 1;
  beforeEach(async () => {
    mounted = await Mounted.start();
    mounted.fileSystem.isAlone = true;
    probe = new Probe();
    path = mounted.path('f');
    await fs.writeFile(path, 'a'.repeat(100_000));
    mounted.fileSystem.validMs = VALID_MS;
  });
  afterEach(async () => {
    await probe?.close();
    await mounted?.close();
  });

  const start = async (fd: number): Promise<string> =>
    Buffer.from(await probe.call('read', fd, 0, 3)).toString();
  /** The node of the volume, or of the file. */
  async function nodeOf(name?: string): Promise<NodeReference> {
    const { node } = await mounted.fileSystem.lookup({ volume: 0, ino: 1 } as never, 'v');
    return name === undefined ? node : (await mounted.fileSystem.lookup(node, name)).node;
  }
  /**
   * As another host would when it has taken the volume over: the kernel here is not told. Nor does it see it by the
   * modification time, which is set back.
   */
  async function writeElsewhere(text: string): Promise<void> {
    const { fileSystem } = mounted;
    const context = (): RequestContext => {
      requests += 2;
      return { uid: 0, gid: 0, pid: 0, requestId: 2 ** 40 + requests };
    };
    const node = await nodeOf('f');
    const { mtimeNs: mtime } = (await fileSystem.getAttributes(node)).attributes;
    const how = { append: false, killPrivileges: false };
    await fileSystem.write(node, 0, Buffer.from(text), how, context());
    await fileSystem.setAttributes(node, { mtime }, context());
  }

  it('is read without a request when it was read before, whoever had it open', async () => {
    const fd = await probe.call('open', path, O_RDONLY);
    await probe.call('read', fd, 0, 100_000);
    const reads = mounted.count('read');
    await probe.call('read', fd, 0, 100_000);
    await probe.call('close', fd);
    const again = await probe.call('open', path, O_RDONLY);
    expect(await start(again)).toBe('aaa');
    expect(mounted.count('read')).toBe(reads);
    const writer = await probe.call('open', path, O_RDWR);
    await probe.call('write', writer, Buffer.from('b'), 1);
    expect(await start(again)).toBe('aba');
    expect(await start(writer)).toBe('aba');
  });

  it(`has at each moment what was put there, also for who reads it alone (HOLDFAST_SEED=${SEED})`, async () => {
    const other = new Probe();
    const users = [
      { probe, path, readsApart: true },
      { probe: other, path, readsApart: true },
    ];
    await fs.truncate(path);
    await useAtRandom(users, { rounds: 600 });
    expect(mounted.problems).toEqual([]);
    await other.close();
  });

  it('grows at its end, whoever reads it meanwhile', async () => {
    const fd = await probe.call('open', path, O_RDONLY);
    const log = await probe.call('open', path, O_WRONLY | O_APPEND);
    for (let line = 0; line < 50; line += 1) {
      const text = `line ${line}\n`;
      const { size } = await probe.call('fstat', fd);
      await probe.call('write', log, Buffer.from(text), null);
      const read = await probe.call('read', fd, Number(size), 100);
      expect(Buffer.from(read).toString()).toBe(text);
    }
  });

  it.each(['session-ended', 'rollback'] as const)(
    'cannot be read any more by who had it open (%s), whoever opens it anew',
    async (why) => {
      const before = await probe.call('open', path, O_RDONLY);
      expect(await start(before)).toBe('aaa');
      await writeElsewhere('new');
      const { volume } = await nodeOf();
      await mounted.fileSystem.invalidate({ what: 'handles', volume, why });
      await mounted.fileSystem.invalidate({ what: 'volume', volume });
      const isStale = expect.objectContaining({ code: expect.stringMatching(STALE) });
      await expect(start(before)).rejects.toEqual(isStale);
      await probe.call('fstat', before).catch(() => {});
      await expect(start(before)).rejects.toEqual(isStale);
      const anew = await probe.call('open', path, O_RDONLY);
      expect(await start(anew)).toBe('new');
      await probe.call('fstat', anew);
      await expect(start(before)).rejects.toEqual(isStale);
      expect(await start(anew)).toBe('new');
    },
  );

  it('is read anew when others may have changed it since it was closed', async () => {
    mounted.fileSystem.validMs = 0; // as long ago: the kernel is told of nothing whose time is over
    const before = await probe.call('open', path, O_RDONLY);
    expect(await start(before)).toBe('aaa');
    await probe.call('close', before);
    await expect.poll(() => mounted.server.openFiles).toBe(0);
    await writeElsewhere('new');
    await mounted.fileSystem.invalidate({ what: 'volume', volume: (await nodeOf()).volume });
    expect(await start(await probe.call('open', path, O_RDONLY))).toBe('new');
  });
});

it('A killed daemon leaves the pages of open files right', async () => {
  const kept = await Kept.start();
  const probe = new Probe();
  try {
    await kept.ready();
    kept.fileSystem.isAlone = true;
    kept.fileSystem.validMs = VALID_MS;
    const path = join(kept.mountpoint, 'v', 'f');
    await probe.call('close', await probe.call('open', path, O_WRONLY | O_CREAT));
    await expect.poll(() => kept.fileSystem.opens).toBe(0);
    const reader = await probe.call('open', path, O_RDONLY);
    const writer = await probe.call('open', path, O_WRONLY);
    const read = async (): Promise<string> =>
      Buffer.from(await probe.call('read', reader, 0, 100)).toString();
    for (let round = 0; round < 3; round += 1) {
      const text = `round ${round}`;
      await probe.call('write', writer, Buffer.from(text), 0);
      expect(await read()).toBe(text);
      await kept.replaceDaemon('SIGKILL');
      expect(await read()).toBe(text);
    }
  } finally {
    await probe.close();
    await kept.close();
  }
});
