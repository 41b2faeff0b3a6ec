import { relative } from 'node:path';
import { BaseSequencer, type TestSpecification } from 'vitest/node';

/** Test files that take about a minute or more on two cores, and are too small for vitest to start them early. */
const SLOW_FILES: ReadonlySet<string> = new Set([
  'test/model/hosts/hosts.test.ts',
  'test/model/delegated.test.ts',
  'test/model/metadata.test.ts',
  'test/applications/postgres.test.ts',
  'test/applications/trees.test.ts',
  'test/cluster/dashboard.test.ts',
  'test/cluster/membership.test.ts',
  'test/cluster/replicas.test.ts',
  'test/cluster/space-comes-back.test.ts',
]);

/** In a fresh clone vitest goes by size alone. A slow file that starts last would keep the run waiting, with idle cores. */
export class SlowFilesFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ moduleId }: TestSpecification): number =>
      SLOW_FILES.has(relative(this.ctx.config.root, moduleId)) ? 0 : 1;
    return (await super.sort(files)).toSorted((a, b) => rank(a) - rank(b));
  }
}
