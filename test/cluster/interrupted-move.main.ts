/**
 * Runs the mover of a data directory, and dies after its n-th step: a write, a flush, an entry in an index, or the removal
 * of a segment. It exits with 0 if there are fewer. The disks that are named last lose their power at that moment.
 * KIND is a name of test/cluster/move-kinds.ts.
 * usage: interrupted-move.main.ts DIRECTORY KIND N [MOUNTPOINT...]
 */
import { open } from 'node:fs/promises';
import { ChunkIndex } from '../../packages/chunk-store/src/chunk-index.ts';
import { SegmentFiles } from '../../packages/chunk-store/src/segment-files.ts';
import { openTestDisks } from '../../packages/chunk-store/src/testing/disk-bench.ts';
import { KINDS, move } from './move-kinds.ts';
import { cutPower, SEED } from './power/volatile-disk.ts';

const [directory = '', name = '', last, ...mountPoints] = process.argv.slice(2);
const kind = KINDS[name];
if (kind === undefined) throw new Error(`there is no move '${name}'`);
const set = await openTestDisks(directory, {
  nowMs: () => kind.second * 1000,
  segmentBytes: 110_000,
  probes: {},
});
let steps = 0;

function countCalls(methods: object, ...names: readonly string[]): void {
  for (const name of names) {
    const method = Reflect.get(methods, name) as (...args: unknown[]) => Promise<unknown>;
    Reflect.set(methods, name, async function (this: unknown, ...args: unknown[]) {
      const result = await method.apply(this, args);
      if (++steps < Number(last)) return result;
      cutPower(mountPoints, SEED + steps);
      return process.kill(process.pid, 'SIGKILL');
    });
  }
}

const anyFile = await open(import.meta.filename);
countCalls(Object.getPrototypeOf(anyFile), 'sync', 'datasync');
countCalls(SegmentFiles.prototype, 'write', 'remove');
countCalls(ChunkIndex.prototype, 'enter', 'write');
await anyFile.close();
await move(set, kind);
for (const { store } of set.disks.members) while (await store.compact());
process.exit(0);
