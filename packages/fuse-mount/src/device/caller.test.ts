import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect, it, onTestFinished } from 'vitest';
import { CAPABILITY, callerOf, hasMappedMount } from './caller.ts';

it('is not deceived by the name that a thread gives itself', async () => {
  const child = spawn('sh', [
    '-c',
    String.raw`printf '\rUid: 4711' >/proc/self/comm; echo; read _`,
  ]);
  onTestFinished(() => void child.kill());
  await once(child.stdout, 'data');
  expect(callerOf(child.pid as number)?.uid).toBe(process.getuid?.());
});

it('counts the capabilities of a user namespace only for its own users and groups', async () => {
  const child = spawn('unshare', ['--map-root-user', 'sh', '-c', 'echo; read _']);
  onTestFinished(() => void child.kill());
  await once(child.stdout, 'data');
  const caller = callerOf(child.pid as number);
  const owners = [process.getuid?.() ?? 0, 4711];
  expect(owners.map((owner) => caller?.isCapable(CAPABILITY.fowner, owner))).toEqual([true, false]);
  expect(caller?.isCapable(CAPABILITY.fsetid, process.getuid?.() ?? 0, 4711)).toBe(false);
});

it('knows nothing of a thread in another pid namespace', () => {
  expect(callerOf(0)).toBeUndefined();
});

it.each([
  ['0:50 /v /data rw,idmapped', true],
  ['0:50 /x,idmapped /x,idmapped rw', false],
  ['0:51 / /own rw,idmapped', false],
])('takes %s for a mount with mapped ids: %s', (mount, expected) => {
  const table = (fields: string): string => `30 20 ${fields} - fuse.holdfast holdfast rw\n`;
  expect(hasMappedMount(table(mount), table('0:50 / /mnt/cluster rw'))).toBe(expected);
});
