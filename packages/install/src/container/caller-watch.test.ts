import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, readlinkSync } from 'node:fs';
import { expect, it, onTestFinished, vi } from 'vitest';
import { watchCaller } from './caller-watch.ts';

const NAMESPACE = readlinkSync('/proc/self/ns/pid');
const BOOT = readFileSync('/proc/sys/kernel/random/boot_id', 'latin1').trim();
const HERE = `${NAMESPACE}@${BOOT}`;
const ENDED = spawnSync('true').pid;

it.each([
  ['has ended', `${ENDED}@${HERE}`, 1],
  ['lives', `${process.pid}@${HERE}`, 0],
  ['is in another namespace', `${ENDED}@pid:[1]@${BOOT}`, 0],
  ['is on another machine', `${ENDED}@${NAMESPACE}@another-boot`, 0],
  ['could not tell its namespace', `${ENDED}@@${BOOT}`, 0],
])('a caller that %s is taken for gone only if that is sure', (_name, caller, times) => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const onGone = vi.fn<() => void>();
  const env = { HOLDFAST_CALLER: caller };
  watchCaller(onGone, env);
  vi.advanceTimersByTime(10_000);
  expect(onGone).toHaveBeenCalledTimes(times);
  expect(env).toEqual({});
});

it('a caller is gone although its parent never asks for its status', async () => {
  const parent = spawn('sh', ['-c', 'sleep 600 & echo $!; exec sleep 600']);
  onTestFinished(() => void parent.kill());
  const pid = Number(String(await once(parent.stdout, 'data')));
  process.kill(pid);
  await new Promise<void>((gone) => watchCaller(gone, { HOLDFAST_CALLER: `${pid}@${HERE}` }));
});
