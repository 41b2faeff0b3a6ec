/** `pnpm fuzz [SEED] [BATCHES]`: sends a peer malformed messages for as long as wanted; see docs/internals/testing.md. */
import { assault } from './hostile/assault.ts';

const seed = Number(process.argv[2] ?? Math.floor(Math.random() * 2 ** 30));
const batches = Number(process.argv[3] ?? Number.POSITIVE_INFINITY);
process.stdout.write(`seed ${seed}\n`);
let nextAt = performance.now();
const { sent, answers } = await assault({
  seed,
  batches,
  onBatch: (at, report) => {
    if (performance.now() < nextAt) return;
    nextAt = performance.now() + 10_000;
    process.stdout.write(`at seed ${at}: ${report.sent} messages\n`);
  },
});
process.stdout.write(`${sent} messages: ${JSON.stringify(Object.fromEntries(answers))}\n`);
