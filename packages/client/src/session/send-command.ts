/** Sends a command to its shard, and retries while the shard is overloaded. */
import { type Command, type CommandResult, HoldfastError, type ShardId } from '@holdfast/protocol';
import { BoundedWait } from '@holdfast/runtime';
import type { CallOutcome, Cluster } from '../cluster/cluster.ts';
import type { RequestNumbers } from './request-numbers.ts';

/** How a session reaches the leaders of shards. Without `operationWaitMs` it waits for ever. */
export type ShardLeaders = Pick<Cluster, 'callLeader'> &
  Partial<Pick<Cluster, 'operationWaitMs' | 'singleSince'>>;

/**
 * Returns the result of a command. OVERLOADED is retried, because the shard has applied nothing and
 * accepts the same number again. It replies so while one slow request makes it keep the replies to
 * all later ones. Throws OVERLOADED after the bounded wait, and outages. A CORRUPT reply, for a
 * record that the shard cannot decode, gets `isVerdict` to set it apart from a garbled message.
 */
export async function sendCommand(
  cluster: ShardLeaders,
  numbers: RequestNumbers,
  shard: ShardId,
  unsent: Omit<Command, 'answeredBelow'>,
): Promise<CallOutcome<CommandResult>> {
  const wait = new BoundedWait(cluster.operationWaitMs ?? 0);
  const sender = numbers.process > 0 && { process: numbers.process };
  let retried = false;
  for (;;) {
    const command: Command = { ...unsent, ...sender, answeredBelow: numbers.answeredBelow(shard) };
    // Its chunks may have one copy, so the leader must know of that outage before it applies the command.
    const { singleSince } = cluster;
    const outcome = await cluster.callLeader<CommandResult>(shard, 'meta.execute', {
      shard,
      command,
      ...(singleSince !== undefined && { singleSince }),
    });
    const { header } = outcome;
    retried ||= outcome.retried;
    if (!header.ok && header.code === 'CORRUPT')
      return { header: { ...header, detail: { ...header.detail, isVerdict: true } }, retried };
    if (header.ok || header.code !== 'OVERLOADED') return { header, retried };
    await wait.pause(new HoldfastError('OVERLOADED', header.message));
  }
}
