import { describe, expect, it, vi } from 'vitest';
import { type PathHost, withTwoHosts } from './path-host.ts';
import { pause } from './virtual-time.ts';

const FILES = 2_000;
const DIRECTORY = '/jobs/a';

/** Lists the directory and looks up each name, with the questions that the kernel would ask. Resolves to those that went to the shard. */
async function scan(host: PathHost, each = async (_name: string) => pause(3)): Promise<number> {
  const views = vi.spyOn(host.mount.writeBehind, 'view').mockClear();
  const node = await host.node(DIRECTORY);
  const names: string[] = [];
  for (let after = 0; names.length < FILES; ) {
    const { entries } = await host.call((by) =>
      host.files.readDirectory(node, after, 500, { ...by, leavesHolds: true }),
    );
    names.push(...entries.map(({ name }) => name));
    after = entries.at(-1)?.cookie ?? after;
  }
  for (const name of names) {
    await host.call((by) => host.files.getAttributes(node, by));
    await host.call((by) => host.files.lookup(node, name, by));
    await each(name);
  }
  return views.mock.calls.length;
}

interface Writer {
  made: number;
  longestMs: number;
}

/** Plays on one host while the other keeps making files in a large directory that it holds. */
function besideWriter(play: (host: PathHost, writer: Writer) => Promise<void>): Promise<void> {
  return withTwoHosts(async (a, b) => {
    for (const path of ['/jobs', DIRECTORY]) await a.make(path, 'directory');
    const writer = { made: 0, longestMs: 0 };
    while (writer.made < FILES) await a.make(`${DIRECTORY}/${writer.made++}`);
    const end = new AbortController();
    const write = async (): Promise<void> => {
      while (!end.signal.aborted) {
        const sinceMs = performance.now();
        await a.make(`${DIRECTORY}/${writer.made}`);
        writer.made += 1;
        writer.longestMs = Math.max(writer.longestMs, performance.now() - sinceMs);
        await pause(50);
      }
    };
    await Promise.all([write(), play(b, writer).finally(() => end.abort())]);
  });
}

describe('a scan of a directory that another host keeps changing', () => {
  it('asks about few files one by one, and lets the writer go on between its slices', () =>
    besideWriter(async (host, writer) => {
      const sinceMs = performance.now();
      const questions = await scan(host);
      expect(questions).toBeLessThan(FILES);
      // Time is virtual here.
      expect(writer.longestMs).toBeLessThan(700);
      expect(writer.made - FILES).toBeGreaterThan((performance.now() - sinceMs) / 50 / 4);
    }));

  it('finds each file whose making has returned, also when it was absent before', () =>
    besideWriter(async (host, writer) => {
      await scan(host, async (name) => {
        await pause(1);
        if (!name.endsWith('0')) return;
        await expect(host.stat(`${DIRECTORY}/${writer.made - 1}`)).resolves.toBeDefined();
        await host.stat(`${DIRECTORY}/${writer.made}`).catch(() => {});
      });
    }));
});
