import { constants } from 'node:fs';
import * as fs from 'node:fs/promises';
import { INIT_FLAG } from '@holdfast/fuse-mount';
import type { NodeReference } from '@holdfast/protocol';
import { afterAll, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { Mounted } from './support/mounted.ts';
import { Probe } from './support/probe.ts';

const { O_APPEND, O_CREAT, O_RDWR, O_WRONLY } = constants;
const OTHER_HOST = { uid: 0, gid: 0, pid: 0, requestId: 0 };

describe('a file that goes through the page cache, as before Linux 6.6', () => {
  let mounted: Mounted;
  let probe: Probe;
  let files = 0;
  let path: string;
  let node: NodeReference;
  let fd: number;

  beforeAll(async () => {
    mounted = await Mounted.start({ withoutFlags: INIT_FLAG.directIoAllowMmap });
    mounted.fileSystem.cached = false;
    probe = new Probe();
  });
  afterAll(async () => {
    await probe?.close();
    await mounted?.close();
  });
  beforeEach(async () => {
    const name = `f${files++}`;
    path = mounted.path(name);
    fd = await probe.call('open', path, O_RDWR | O_CREAT);
    const volume = await mounted.fileSystem.lookup({ volume: 0, ino: 1 } as never, 'v');
    ({ node } = await mounted.fileSystem.lookup(volume.node, name));
    await probe.call('write', fd, Buffer.alloc(4096, 'a'), 0);
  });

  const writeElsewhere = () =>
    mounted.fileSystem.writeBack(node, [{ offset: 100, bytes: Buffer.from('B') }], OTHER_HOST);
  const read = async (offset: number, length = 1): Promise<string> =>
    Buffer.from(await probe.call('read', fd, offset, length)).toString();

  it('does not undo what another host wrote to a page that is mapped here', async () => {
    const map = await probe.call('mmap', fd, 4096);
    await writeElsewhere();
    await probe.call('store', map, 0, Buffer.from('z'));
    await probe.call('msync', map);
    expect(await fs.readFile(path, 'utf8')).toMatch(/^za{99}Ba/);
  });

  it('shows what another host wrote before the mode was changed here', async () => {
    const file = await fs.open(path);
    await read(100);
    await writeElsewhere();
    await file.chmod(0o600);
    await file.close();
    expect(await read(100)).toBe('B');
  });

  it('shows what another host wrote, also when that has set the time back', async () => {
    const { mtimeNs: mtime } = await fs.stat(path, { bigint: true });
    await read(100);
    await writeElsewhere();
    await mounted.fileSystem.setAttributes(node, { mtime }, OTHER_HOST);
    expect(await read(100)).toBe('B');
    expect((await fs.stat(path, { bigint: true })).mtimeNs).toBe(mtime);
  });

  it('keeps the pages of a file that does not change, also when it is asked for its times', async () => {
    await fs.writeFile(`${path}-old`, 'old');
    fd = await probe.call('open', `${path}-old`, O_RDWR);
    const before = mounted.count('read');
    for (let round = 0; round < 20; round++) {
      await read(0);
      await probe.call('fstat', fd);
    }
    expect(mounted.count('read') - before).toBeLessThan(10);
  });

  it('gets an append in one piece, also across the end of a page', async () => {
    const log = await probe.call('open', path, O_WRONLY | O_APPEND);
    const before = mounted.count('write');
    for (const letter of 'bc') await probe.call('write', log, Buffer.alloc(3000, letter), null);
    expect(mounted.count('write') - before).toBe(2);
    expect(await read(7095, 2)).toBe('bc');
  });

  it('shows an append that has not returned, and not the zeros that its last page has there', async () => {
    const log = await fs.open(path, 'a');
    const write = mounted.fileSystem.write.bind(mounted.fileSystem);
    let meanwhile: string | undefined;
    vi.spyOn(mounted.fileSystem, 'write').mockImplementationOnce(async (...what) => {
      const offset = await write(...what);
      meanwhile = await read(4095, 9);
      return offset;
    });
    await log.write('b');
    await log.close();
    expect([meanwhile, await read(4095, 9)]).toEqual(['ab', 'ab']);
  });
});
