import { globSync, readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { defineConfig } from 'vitest/config';
import type { ProjectConfig } from 'vitest/node';
import { CoverageReporter } from './scripts/coverage-reporter.ts';
import { SlowFilesFirst } from './scripts/slow-files-first.ts';
import { SlowestReporter } from './scripts/slowest-reporter.ts';
import { TallyReporter } from './scripts/tally-reporter.ts';

const patience = {
  hookTimeout: 300_000,
  // Only what never comes is waited for so long: a busy machine is no failure.
  expect: { poll: { timeout: 240_000 } },
  setupFiles: ['scripts/patient-waits.ts'],
};

const UNIT_FILES = [
  'packages/*/src/**/*.test.ts',
  'scripts/**/*.test.ts',
  'test/{bench,demo,model,simulation,contracts,control,formats,operator,tidy}/**/*.test.ts',
];
/**
 * Files get a process of their own if they replace a module, if they depend on all timers being theirs, or if their first line
 * is `// @isolated`.
 */
const ISOLATED = globSync(UNIT_FILES, { cwd: import.meta.dirname }).filter((file) =>
  /^(vi\.mock\(|\/\/ @isolated)|vi\.(runAllTimers|getTimerCount)/m.test(
    readFileSync(join(import.meta.dirname, file), 'utf8'),
  ),
);

function unitProject(name: string, files: ProjectConfig): { test: ProjectConfig } {
  return {
    test: {
      name,
      // Only what hangs waits for so long: a busy machine is no failure.
      testTimeout: 300_000,
      ...patience,
      // One more than there are cores: many wait for sockets, disks and elections.
      maxWorkers: availableParallelism() + 1,
      sequence: { groupOrder: 0 },
      ...files,
    },
  };
}

export default defineConfig({
  test: {
    reporters: ['default', new SlowestReporter(), new TallyReporter(), new CoverageReporter()],
    tags: [
      { name: 'long', description: 'Left out by `npm test`. CI runs a slice of them.' },
      { name: 'kernel', description: 'Also run on other kernels, by `pnpm kernels`.' },
    ],
    sequence: { sequencer: SlowFilesFirst },
    projects: [
      unitProject('unit', {
        include: UNIT_FILES,
        exclude: ['**/node_modules/**', ...ISOLATED],
        // A process for each file would load and compile all modules again, for a third of the time.
        isolate: false,
        setupFiles: [...patience.setupFiles, 'scripts/shared-process.ts'],
      }),
      unitProject('unit-isolated', { include: ISOLATED }),
      {
        test: {
          name: 'cluster',
          include: ['test/{cluster,posix,applications,csi}/**/*.test.ts'],
          testTimeout: 420_000,
          ...patience,
          // Most of their time is spent waiting: for elections, leases, rounds of repair.
          maxWorkers: 3,
          sequence: { groupOrder: 1 },
        },
      },
      {
        test: {
          name: 'docker',
          include: ['test/{docker,kubernetes}/**/*.test.ts'],
          testTimeout: 300_000,
          ...patience,
          fileParallelism: false,
          sequence: { groupOrder: 2 },
        },
      },
    ],
    coverage: {
      provider: 'v8',
      include: ['packages/*/src/**/*.ts'],
      exclude: ['**/*.test.ts', '**/index.ts'],
      reporter: ['text-summary'],
    },
  },
});
