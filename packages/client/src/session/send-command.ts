/** Sends a command to its shard, and again while that has no room for it. */
import { type Command, type CommandResult, HoldfastError, type ShardId } from '@holdfast/protocol';
import { BoundedWait } from '@holdfast/waiting';
import type { CallOutcome, Cluster } from '../cluster/cluster.ts';
import type { RequestNumbers } from './request-numbers.ts';

/** How a session reaches the leaders of shards. Without `operationWaitMs` it waits for ever. */
export type ShardLeaders = Pick<Cluster, 'callLeader'> & Partial<Pick<Cluster, 'operationWaitMs'>>;

/**
 * What came of a command. OVERLOADED is no answer: the shard has done and kept nothing, and takes the same number again. It
 * says so while one slow request makes it keep the answers of all later ones. Throws that after the bounded wait, and outages.
 * The shard answers CORRUPT when it cannot decode a record. That answer gets `isVerdict`, which tells it from a garbled message.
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
    const outcome = await cluster.callLeader<CommandResult>(shard, 'meta.execute', {
      shard,
      command,
    });
    const { header } = outcome;
    retried ||= outcome.retried;
    if (!header.ok && header.code === 'CORRUPT')
      return { header: { ...header, detail: { ...header.detail, isVerdict: true } }, retried };
    if (header.ok || header.code !== 'OVERLOADED') return { header, retried };
    await wait.pause(new HoldfastError('OVERLOADED', header.message));
  }
}
