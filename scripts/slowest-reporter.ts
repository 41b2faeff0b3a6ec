import type { Reporter, TestModule } from 'vitest/node';

const FILES_SHOWN = 10;

/** Seconds that a file has kept its worker, with its imports and hooks. */
function secondsOf(module: TestModule): number {
  const { prepareDuration, setupDuration, collectDuration, duration } = module.diagnostic();
  return (prepareDuration + setupDuration + collectDuration + duration) / 1000;
}

/** A vitest reporter that names the slowest files of a run of many. */
export class SlowestReporter implements Reporter {
  onTestRunEnd(modules: readonly TestModule[]): void {
    if (modules.length <= FILES_SHOWN) return;
    const slowest = modules.toSorted((a, b) => secondsOf(b) - secondsOf(a)).slice(0, FILES_SHOWN);
    console.log('The slowest files:');
    for (const module of slowest)
      console.log(`${secondsOf(module).toFixed(0).padStart(6)} s  ${module.relativeModuleId}`);
  }
}
