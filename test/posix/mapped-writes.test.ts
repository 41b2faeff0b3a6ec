import { constants } from 'node:fs';
import {
  type AttributeChange,
  HoldfastError,
  type NodeReference,
  type RequestContext,
} from '@holdfast/protocol';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { Mounted } from './support/mounted.ts';
import { Probe } from './support/probe.ts';

const { O_APPEND, O_CREAT, O_RDWR, O_WRONLY } = constants;
const PAGE = 4096;
const LOCK_SH = 1;

/**
 * What is stored through a mapping (mmap(2)) beside other changes of the same file, as on a local disk.
 * Only the probes have files open: a process that serves a mount must have none there when it forks.
 */
describe('what is stored through a mapping', () => {
  let mounted: Mounted;
  let probe: Probe;
  let other: Probe;
  let path: string;
  let fd: number;
  let map: number;
  let files = 0;
  let requests = 1;
  beforeAll(async () => {
    [probe, other] = [new Probe(), new Probe()];
    mounted = await Mounted.start();
  });
  afterAll(async () => {
    await Promise.all([probe?.close(), other?.close()]);
    await mounted?.close();
  });
  beforeEach(async () => {
    files += 1;
    path = mounted.path(`f${files}`);
    fd = await probe.call('open', path, O_RDWR | O_CREAT);
    await probe.call('write', fd, Buffer.alloc(PAGE, 'a'), 0);
    map = await probe.call('mmap', fd, PAGE);
  });

  const store = (offset: number, text: string) =>
    probe.call('store', map, offset, Buffer.from(text));
  const content = async () => Buffer.from(await other.call('readFile', path)).toString();

  /** Writes, and stores a byte when the write has come as far as the file system. */
  async function storeDuring(write: () => Promise<unknown>): Promise<void> {
    const { fileSystem } = mounted;
    const [reached, goOn] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    const act = fileSystem.write.bind(fileSystem);
    fileSystem.write = async (...args) => {
      reached.resolve();
      await goOn.promise;
      return act(...args);
    };
    const written = write();
    await reached.promise;
    await store(0, 'A');
    fileSystem.write = act;
    goOn.resolve();
    await written;
  }

  it('leaves a write alone that came beside it, and the mapping shows both', async () => {
    const there = await other.call('open', path, O_RDWR);
    await storeDuring(() => other.call('write', there, Buffer.from('B'), 100));
    const both = `A${'a'.repeat(99)}B`;
    expect(Buffer.from(await probe.call('mapped', map, 101)).toString()).toBe(both);
    await probe.call('msync', map);
    expect((await content()).slice(0, 101)).toBe(both);
  });

  it('is written back from more places than one change may name', async () => {
    onTestFinished(() => void vi.restoreAllMocks());
    vi.spyOn(mounted.fileSystem, 'isCached').mockReturnValue(false);
    const scattered = Buffer.alloc(64 * PAGE, `s${'a'.repeat(31)}`);
    await probe.call('write', fd, Buffer.alloc(scattered.length, 'a'), 0);
    const writeBack = vi.spyOn(mounted.fileSystem, 'writeBack');
    await probe.call('mmapWrite', fd, scattered.length, scattered);
    expect(await content()).toBe(scattered.toString());
    for (const [, pieces] of writeBack.mock.calls) expect(pieces.length).toBeLessThanOrEqual(1_024);
  });

  it('leaves an append alone, wherever it landed', async () => {
    await other.call('ftruncate', await other.call('open', path, O_RDWR), 50);
    const there = await other.call('open', path, O_WRONLY | O_APPEND);
    await storeDuring(() => other.call('write', there, Buffer.from('B'), null));
    await probe.call('msync', map);
    expect(await content()).toBe(`A${'a'.repeat(49)}B`);
  });

  it('does not give back the length that another host took from the file', async () => {
    await store(0, 'A');
    await changeElsewhere({ size: 10 });
    await probe.call('msync', map);
    expect(await content()).toBe(`A${'a'.repeat(9)}`);
  });

  it('is not lost in silence when there is no space for it', async () => {
    const { fileSystem, problems } = mounted;
    const act = fileSystem.writeBack;
    fileSystem.writeBack = () => Promise.reject(new HoldfastError('ENOSPC'));
    await store(0, 'A');
    await expect(probe.call('msync', map)).rejects.toMatchObject({ code: 'ENOSPC' });
    await store(0, 'B');
    await expect(probe.call('close', fd)).rejects.toMatchObject({ code: 'ENOSPC' });
    expect(problems.map(({ event }) => event)).toContain('pages.lost');
    fileSystem.writeBack = act;
  });

  it('stays in a shared memory file that has no space for it, or SQLite would forget a commit', async () => {
    onTestFinished(() => void vi.restoreAllMocks());
    vi.spyOn(mounted.fileSystem, 'setLock').mockResolvedValue({ isSharedMemory: true });
    const full = vi.spyOn(mounted.fileSystem, 'writeBack');
    const shown = async () => {
      await other.call('readFile', path); // an open drops the pages
      return Buffer.from(await probe.call('mapped', map, 3)).toString();
    };
    await probe.call('flock', fd, LOCK_SH);
    full.mockRejectedValueOnce(new HoldfastError('ENOSPC'));
    await store(0, 'A');
    await expect(probe.call('msync', map)).rejects.toMatchObject({ code: 'ENOSPC' });
    expect(await shown()).toBe('Aaa');
    await store(1, 'B');
    expect(await shown()).toBe('ABa');
    // As the first user of a database does.
    for (const size of [0, PAGE]) await probe.call('ftruncate', fd, size);
    expect(await shown()).toBe('\0\0\0');
  });

  it('counts as written before a time that is set after it', async () => {
    await store(0, 'A');
    await probe.call('futimes', fd, 1, 2);
    await probe.call('munmap', map);
    await probe.call('close', fd);
    expect((await other.call('stat', path)).mtimeNs).toBe(2_000_000_000n);
    expect((await content()).slice(0, 2)).toBe('Aa');
  });

  /** As another host would: the kernel here is not told. */
  async function changeElsewhere(change: AttributeChange): Promise<void> {
    requests += 2;
    const context: RequestContext = { uid: 0, gid: 0, pid: 0, requestId: 2 ** 40 + requests };
    const { fileSystem } = mounted;
    const volume = await fileSystem.lookup({ volume: 0, ino: 1 } as NodeReference, 'v');
    const { node } = await fileSystem.lookup(volume.node, `f${files}`);
    await fileSystem.setAttributes(node, change, context);
  }
});
