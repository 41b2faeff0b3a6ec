import { setTimeout as sleep } from 'node:timers/promises';
import type { ShownStatus } from '@holdfast/api/shapes/status';
import { HoldfastError } from '@holdfast/protocol';
import type { Command } from 'commander';
import { buildLines } from '../build-lines.ts';
import { type CommandContext, contextOf } from '../context.ts';

type LevelStatus = ShownStatus['level'];

/** Milliseconds that `--finish` waits for the shards, and between two checks. */
const SHARDS_MS_MAX = 120_000;
const CHECK_MS = 250;

/** `holdfast cluster upgrade` */
export function addClusterUpgrade(cluster: Command): void {
  cluster
    .command('upgrade')
    .description(
      "show the builds of all hosts, and whether the cluster's feature level can be raised",
    )
    .option(
      '--finish',
      'raise the feature level if all hosts support it; after that no host can go back to an older build',
    )
    .action(async (options: { finish?: boolean }, command: Command) => {
      const context = contextOf(command);
      const { admin, output } = context;
      const { level, builds } = await admin('GET /v1/status');
      if (options.finish !== true) {
        output.result({ ...level, builds }, () => [...levelLines(level), ...buildLines(builds)]);
        return;
      }
      const raised = await shardsRaised(context, await admin('POST /v1/level'));
      const isRaised = raised.current > level.current;
      output.result({ ...raised, isRaised }, () =>
        isRaised ? [`the cluster is at feature level ${raised.current} now`] : levelLines(raised),
      );
    });
}

function levelLines({ current, highest, obstacles }: LevelStatus): string[] {
  const at = `the cluster is at feature level ${current}`;
  if (highest === current) return [`${at}, and no running build supports a higher one`];
  if (obstacles.length === 0)
    return [`${at}; 'holdfast cluster upgrade --finish' raises it to ${highest}`];
  return [`${at}, and cannot be raised to ${highest} yet:`, ...obstacles.map((one) => `  ${one}`)];
}

/** Waits until all shards have reached the cluster's level. Throws DEADLINE. */
async function shardsRaised(
  { admin, output }: CommandContext,
  first: LevelStatus,
): Promise<LevelStatus> {
  const deadline = performance.now() + SHARDS_MS_MAX;
  let level = first;
  let told = '';
  while (level.pendingShards.length > 0) {
    const shards = level.pendingShards.join(', ');
    if (performance.now() > deadline) {
      const message = `feature level ${level.current} is committed, but shard ${shards} has not reached it yet; that goes on by itself, see 'holdfast status'`;
      throw new HoldfastError('DEADLINE', message);
    }
    if (shards !== told) output.progress(`waiting for shard ${shards}`);
    told = shards;
    await sleep(CHECK_MS);
    ({ level } = await admin('GET /v1/status'));
  }
  return level;
}
