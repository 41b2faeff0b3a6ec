import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { Output } from '../output.ts';
import { answering, runLine } from '../testing/run-line.ts';

const NO_DOCKER = '--socket /none --engine /none';

it.for([
  ['warning', 'warn'],
  ['error', 'FAIL'],
])('marks the health %s with %s, and gives each reason its own lines', async ([health, mark]) => {
  const reasons = ['a', 'b'].map((name) => ({ message: `${name} is down`, fix: `start ${name}` }));
  const { out } = await runLine(await answering({ health, reasons }), `doctor ${NO_DOCKER}`);
  expect(out).toContain(
    [
      `${mark}  cluster: health ${health}`,
      '        a is down',
      '          next: start a',
      '        b is down',
      '          next: start b',
    ].join('\n'),
  );
});

it.for([
  ['203.0.113.22', 1],
  ['127.0.0.1', 0],
] as const)('warns of the address %s %i times, as init does', async ([address, times]) => {
  const data = mkdtempSync(join(tmpdir(), 'holdfast-doctor-'));
  onTestFinished(() => rmSync(data, { recursive: true }));
  const progress = vi.spyOn(Output.prototype, 'progress').mockReturnValue();
  onTestFinished(() => progress.mockRestore());
  const text = `${address} is not an address of this host`;

  await runLine(data, `init --name h1 --address ${address} --port 19810`);
  const { out } = await runLine(data, `doctor ${NO_DOCKER}`);

  expect(progress.mock.calls.join().split(`warning: ${text}`)).toHaveLength(1 + times);
  expect(out.split(`warn  address: ${text}`)).toHaveLength(1 + times);
});
