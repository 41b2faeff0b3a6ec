import { join } from 'node:path';

/** One step of the whole check. */
export interface Step {
  readonly name: string;
  /** Shown while it runs. */
  readonly title: string;
  /** Program and arguments, from the root of the tree; programs come from node_modules/.bin. */
  readonly command: readonly [string, ...string[]];
  /** Beyond this the step and everything it started is ended, and the check is red. */
  readonly minutesMax: number;
  /** Whether it is a vitest run that leaves a tally. */
  readonly isTestRun: boolean;
  readonly env?: Readonly<Record<string, string>>;
}

function testRun(name: string, title: string, minutesMax: number, ...flags: string[]): Step {
  const command = ['vitest', 'run', '--project', `${name}*`, ...flags] as const;
  return { name, title, command, minutesMax, isTestRun: true };
}

function check(name: string, title: string, ...command: [string, ...string[]]): Step {
  return { name, title, command, minutesMax: 3, isTestRun: false };
}

const CHECKS: readonly Step[] = [
  check('typecheck', 'types', 'tsc', '-b'),
  check('format', 'format and lint', 'biome', 'check', '--error-on-warnings', '.'),
  check(
    'lint',
    'lint with types',
    'oxlint',
    '--type-aware',
    '--report-unused-disable-directives',
    '--deny-warnings',
  ),
  check('shell', 'shell scripts', 'node', 'scripts/shellcheck.ts'),
  check('knip', 'unused code and dependencies', 'knip', '--no-progress', '--no-config-hints'),
];

const PRODUCT = join(import.meta.dirname, '../.build/product');
const BUILD = check(
  'build',
  'the built programs',
  'sh',
  '-c',
  'rm -rf "$0" && node docker/copy-product.ts "$0" --own-node',
  PRODUCT,
);

/** Has a step's hosts run what is shipped. That also starts in half the time of the sources. */
function onBuilt(step: Step): Step {
  return { ...step, env: { TEST_LAUNCHER: join(PRODUCT, 'bin/holdfast') } };
}

const SHORT = '--tags-filter=!long';

/** What `npm test` does, cheapest first. The limits catch what hangs; a run takes about half of them. */
export const STEPS: readonly Step[] = [
  ...CHECKS,
  testRun('unit', 'unit tests', 22, SHORT),
  BUILD,
  onBuilt(testRun('cluster', 'cluster tests', 40, SHORT)),
  testRun('docker', 'Docker tests', 17, SHORT),
];

/** What `npm run test:all` does: the same with the tests that have the tag `long`. */
export const ALL_STEPS: readonly Step[] = [
  ...CHECKS,
  testRun('unit', 'unit tests', 40),
  BUILD,
  onBuilt(testRun('cluster', 'cluster tests', 150)),
  testRun('docker', 'Docker tests', 120),
];

/** What `npm run test:slice` does. The files run whole, since a long test may go on where a short one has ended. */
export function sliceSteps(title: string, files: readonly string[]): readonly Step[] {
  const command = ['vitest', 'run', ...files] as const;
  return [BUILD, onBuilt({ name: 'slice', title, command, minutesMax: 40, isTestRun: true })];
}
