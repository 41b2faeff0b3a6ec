/** Clears away the holds of finished tasks. Each would keep all directories above it, and the volume, from being held for good. */
import { blockingHolds, type StateReader } from '@holdfast/metadata';
import type { Command, CommandResult } from '@holdfast/protocol';
import type { RecentWriters } from './recent-writers.ts';
import type { SessionLeases } from './sessions.ts';

interface IdleHoldSources {
  readonly state: StateReader;
  readonly writers: RecentWriters;
  readonly leases: Pick<SessionLeases, 'notify'>;
}

/** When a busy session is refused a directory, asks for what others hold below it. Only they know whether they still use it. */
export function recallIdleHolds(
  { state, writers, leases }: IdleHoldSources,
  command: Command,
  result: CommandResult,
): void {
  const { operation, volume } = command;
  if (operation.op !== 'acquire-delegation' || operation.around === undefined) return;
  if (!result.ok || result.answer.delegation?.granted === true || !writers.isBusy(command)) return;
  for (const { session, directory } of blockingHolds(state, volume, operation.around))
    if (session !== command.session)
      leases.notify(session, { notice: 'recall-if-idle', volume, directory });
}
