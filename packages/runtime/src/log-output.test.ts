import { execFileSync } from 'node:child_process';
import { Writable } from 'node:stream';
import { expect, it } from 'vitest';
import { logOutput } from './log-output.ts';

it('outlasts a full disk, and writes again when there is space', () => {
  const daemon = `
    import { readFileSync, rmSync } from 'node:fs';
    import { setImmediate } from 'node:timers/promises';
    import { logOutput } from '${new URL('log-output.ts', import.meta.url).href}';
    const log = logOutput(process.stderr);
    for (const line of ['a', 'b', 'c']) await setImmediate(log.write(line));
    rmSync('/mnt/filler');
    log.write('again');
    console.log(readFileSync('/mnt/log', 'utf8'));`;
  const script = 'mount -t tmpfs -o size=4k full /mnt && echo >/mnt/filler && "$@" 2>>/mnt/log';
  const command = ['-rm', 'sh', '-c', script, 'sh', process.execPath, '-e', daemon];
  expect(execFileSync('unshare', command, { encoding: 'utf8' })).toBe('again\n');
});

it('keeps no more than a MiB for a reader that has stopped', () => {
  const stopped = new Writable({ write: () => {} });
  const log = logOutput(stopped);
  for (let line = 0; line < 2_000; line++) log.write('x'.repeat(1_024));
  expect(stopped.writableLength).toBe(2 ** 20);
});
