import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import * as fs from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type LocalCluster, startLocalCluster, until } from '../demo/local-cluster.ts';

const BYTES = 2 ** 20;

describe('a volume with consistency=close-to-open', () => {
  let cluster: LocalCluster;
  const writers = (name: string, volume = 'web'): string =>
    join(cluster.peer(0).mountPath, volume, name);
  const readers = (name: string, volume = 'web'): string =>
    join(cluster.peer(1).mountPath, volume, name);
  /** How many reads have reached the reader's mount daemon. */
  const reads = (): Promise<number> =>
    cluster.peer(1).mountMetric('holdfast_mount_request_seconds_count{op="read"}');

  async function start(file: fs.FileHandle, length = 3): Promise<string> {
    const { buffer, bytesRead } = await file.read(Buffer.alloc(length), 0, length, 0);
    return buffer.toString('utf8', 0, bytesRead);
  }
  /** Changes a file so that neither its size nor its modification time shows it. */
  async function overwriteUnnoticed(path: string, text: string): Promise<void> {
    await fs.writeFile(path, text, { flag: 'r+' });
    await fs.utimes(path, 1, 1);
  }

  beforeAll(async () => {
    cluster = await startLocalCluster({ peers: 2 });
    await cluster.volume('web', 0, '--consistency', 'close-to-open');
    await cluster.volume('strict');
  });
  afterAll(() => cluster?.close());

  it('is read from the page cache again, also after another host has changed other files', async () => {
    const bytes = randomBytes(BYTES);
    await fs.writeFile(writers('large'), bytes);
    const atFirst = await reads();
    expect(bytes.equals(await fs.readFile(readers('large')))).toBe(true);
    const warm = await reads();
    expect(warm).toBeGreaterThan(atFirst);
    for (let round = 0; round < 5; round++) {
      await fs.writeFile(writers(`other-${round}`), 'x');
      expect(bytes.equals(await fs.readFile(readers('large')))).toBe(true);
    }
    expect(await reads()).toBe(warm);
  });

  it('differs in that from a volume without the option', async () => {
    await fs.writeFile(writers('small', 'strict'), 'abc');
    await fs.readFile(readers('small', 'strict'));
    const before = await reads();
    await fs.readFile(readers('small', 'strict'));
    expect(await reads()).toBeGreaterThan(before);
  });

  it('shows each open what was closed before, while other programs keep reading the file', async () => {
    await fs.writeFile(writers('changing'), '');
    await using held = await fs.open(readers('changing'));
    let isOver = false;
    const disturbing = (async () => {
      while (!isOver) await Promise.all([start(held), fs.readFile(readers('changing'))]);
    })();
    try {
      for (let round = 0; round < 28; round++) {
        const text = String(round % 10).repeat(1 + (Math.floor(round / 2) % 7) * 3_000);
        await fs.writeFile(writers('changing'), text);
        await fs.utimes(writers('changing'), 1, 1);
        expect(await fs.readFile(readers('changing'), 'utf8'), `round ${round}`).toBe(text);
      }
    } finally {
      isOver = true;
      await disturbing;
    }
  });

  it('shows an open a change that neither size nor modification time gives away', async () => {
    await fs.writeFile(writers('hidden'), 'old');
    await fs.utimes(writers('hidden'), 1, 1);
    expect(await fs.readFile(readers('hidden'), 'utf8')).toBe('old');
    await overwriteUnnoticed(writers('hidden'), 'new');
    expect(await fs.readFile(readers('hidden'), 'utf8')).toBe('new');
  });

  it('shows it to a program that takes a lock on its open file', async () => {
    await fs.writeFile(writers('locked'), 'old');
    await fs.utimes(writers('locked'), 1, 1);
    await using held = await fs.open(readers('locked'));
    expect(await start(held)).toBe('old');
    await overwriteUnnoticed(writers('locked'), 'new');
    await once(
      spawn('flock', ['--shared', '0'], { stdio: [held.fd, 'ignore', 'inherit'] }),
      'exit',
    );
    expect(await start(held)).toBe('new');
  });

  it('shows a file that stays open the writes of its own host at once, and those of others soon', async () => {
    await fs.writeFile(writers('held'), 'one');
    await using held = await fs.open(readers('held'));
    expect(await start(held)).toBe('one');
    await fs.writeFile(readers('held'), 'two', { flag: 'r+' });
    expect(await start(held)).toBe('two');
    await fs.appendFile(writers('held'), ' three');
    await until('the new end', async () => (await start(held, 20)) === 'two three');
  });

  it('keeps its contract when the mount daemon is killed', async () => {
    await fs.writeFile(writers('restart'), 'old');
    await fs.utimes(writers('restart'), 1, 1);
    await using held = await fs.open(readers('restart'));
    expect(await start(held)).toBe('old');
    process.kill(await cluster.peer(1).mountDaemonPid(), 'SIGKILL');
    await overwriteUnnoticed(writers('restart'), 'new');
    expect(await fs.readFile(readers('restart'), 'utf8')).toBe('new');
    expect(await start(held)).toBe('new');
  });
});
