import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect, it, onTestFinished } from 'vitest';
import { isAtWork } from './at-work.ts';

it('sees that a process computes, and no more once it is stopped', async () => {
  const child = spawn('sh', ['-c', 'echo; while :; do :; done']);
  onTestFinished(() => void child.kill('SIGKILL'));
  await once(child.stdout, 'data');
  await expect.poll(() => isAtWork(Number(child.pid))).toBe(true);
  child.kill('SIGSTOP');
  await expect.poll(() => isAtWork(Number(child.pid))).toBe(false);
});
