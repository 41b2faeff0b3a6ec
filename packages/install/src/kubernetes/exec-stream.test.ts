import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { PassThrough } from 'node:stream';
import { expect, it, onTestFinished } from 'vitest';
import { runExec, type StartExec } from './exec-stream.ts';

function frame(channel: number, payload: Buffer): Buffer {
  const header = Buffer.from([0x82, 127, 0, 0, 0, 0, 0, 0, 0, 0, channel]);
  header.writeUInt32BE(payload.length + 1, 6);
  return Buffer.concat([header, payload]);
}

/** Runs a program on this machine. Like containerd, it tells the status only when all have closed the output. */
const start: StartExec = async ([program = '', ...args]) => {
  const stream = new PassThrough();
  const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'pipe'] });
  child.stdout.on('data', (bytes: Buffer) => stream.write(frame(1, bytes)));
  child.stderr.on('data', (bytes: Buffer) => stream.write(frame(2, bytes)));
  const resultOf = ([code]: unknown[]) => ({
    status: code === 0 ? 'Success' : 'Failure',
    details: { causes: [{ reason: 'ExitCode', message: String(code) }] },
  });
  void once(child, 'close')
    .then(resultOf, () => ({ status: 'Failure', message: 'no such file' }))
    .then((result) => stream.end(frame(3, Buffer.from(JSON.stringify(result)))));
  return stream;
};

const withoutShell: StartExec = (words) => start(words[0] === '/bin/sh' ? ['/no/shell'] : words);

it('ends with the program, and leaves a process running that still has its output', async () => {
  const { status, output } = await runExec(start, ['sh', '-c', 'sleep 600 & printf $!'], 100);
  expect(output).toMatch(/^[1-9]\d*$/);
  onTestFinished(() => void process.kill(Number(output)));
  expect([status, process.kill(Number(output), 0)]).toEqual([0, true]);
});

it.each([
  ['with', start],
  ['without', withoutShell],
])('passes words as they are, and tells status and last output, %s a shell', async (_, how) => {
  const words = ['sh', '-c', 'seq 50000 >&2; printf %s "$0" >&2; exit 4', '$A "b" *'];
  expect(await runExec(how, words, 14)).toEqual({ status: 4, output: '50000\n$A "b" *' });
});

it('runs a program once, whatever its status', async () => {
  let starts = 0;
  const counted: StartExec = (words) => {
    starts += 1;
    return start(words);
  };
  expect(await runExec(counted, ['/no/program'], 100)).toMatchObject({ status: 127 });
  expect(starts).toBe(1);
});

it('says so when nothing was started', async () => {
  await expect(runExec(withoutShell, ['/no/program'], 100)).rejects.toMatchObject({
    code: 'CONFLICT',
  });
});
