import { expect, it } from 'vitest';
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
