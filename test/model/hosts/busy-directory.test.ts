import { describe, expect, it } from 'vitest';
import { withTwoHosts } from './path-host.ts';
import { pause } from './virtual-time.ts';

const FILES = 200;

describe('a host that lists a directory and looks up each name, while another keeps adding to it,', () => {
  it('finds each file whose creation has returned, also when it was absent before', () =>
    withTwoHosts(async (a, b) => {
      await a.make('/a', 'directory');
      let made = 0;
      while (made < FILES) await a.make(`/a/${made++}`);
      const end = new AbortController();
      const write = async (): Promise<void> => {
        while (!end.signal.aborted) {
          await a.make(`/a/${made}`);
          made += 1;
          await pause(50);
        }
      };
      const walk = async (): Promise<void> => {
        for (const entry of await b.list('/a')) {
          await b.stat(`/a/${Number.parseInt(entry, 10)}`);
          await expect(b.stat(`/a/${made - 1}`)).resolves.toBeDefined();
          await b.stat(`/a/${made}`).catch(() => {});
          await pause(10);
        }
      };
      await Promise.all([write(), walk().finally(() => end.abort())]);
    }));
});
