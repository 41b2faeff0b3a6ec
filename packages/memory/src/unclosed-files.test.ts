import { spawnSync } from 'node:child_process';
import { expect, it } from 'vitest';

function run(work: string) {
  const program = `
    import { open } from 'node:fs/promises';
    import { setImmediate } from 'node:timers/promises';
    import { warnOfUnclosedFiles } from '${import.meta.resolve('./unclosed-files.ts')}';
    warnOfUnclosedFiles();
    ${work}
    for (let turn = 0; turn < 3; turn++) await setImmediate().then(() => gc());
    console.log('went on');`;
  const args = ['--expose-gc', '--input-type=module', '-e', program];
  return spawnSync(process.execPath, args, { encoding: 'utf8' });
}

it('warns of a file that the garbage collector has closed, and goes on', () => {
  const { status, stdout, stderr } = run("await open('/dev/null').then(() => {});");
  expect({ status, stdout }).toEqual({ status: 0, stdout: 'went on\n' });
  expect(stderr).toContain('/dev/null');
});

it('leaves any other error to end the process', () => {
  const { status, stdout, stderr } = run("process.nextTick(() => { throw new Error('a bug'); });");
  expect({ status, stdout }).toEqual({ status: 1, stdout: '' });
  expect(stderr).toContain('a bug');
});
