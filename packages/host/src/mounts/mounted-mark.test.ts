import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { markMounted } from './mounted-mark.ts';

it('warns only after a mount that did not end in order, and starts without a mark too', () => {
  const directory = mkdtempSync(join(tmpdir(), 'mark-'));
  const events: string[] = [];
  const start = () => markMounted(directory, (event) => events.push(event));
  const end = start();
  end();
  start();
  expect(events).toEqual([]);
  start();
  rmSync(directory, { recursive: true });
  start();
  expect(events).toEqual(['mount.was-killed', 'mount.not-marked']);
});
