/**
 * Hints that the leader adds to its replies. They are not in the log, and no guarantee needs them.
 */
import { delegationsOf, noCacheSubtreesOf, type StateReader } from '@holdfast/metadata';
import type { Command, CommandResult, InodeNumber } from '@holdfast/protocol';
import type { LockWaits } from '../sessions/lock-waits.ts';
import type { RecentWriters } from './recent-writers.ts';

interface HintSources {
  readonly state: StateReader;
  readonly writers: RecentWriters;
  readonly lockWaits: LockWaits;
}

/** Adds `steady` to a result. */
export function withSteady(
  steady: readonly InodeNumber[],
): (result: CommandResult) => CommandResult {
  return (result) =>
    result.ok && steady.length > 0 ? { ok: true, answer: { ...result.answer, steady } } : result;
}

/** The result with `delegation.isShared`, `delegation.awaited`, `othersAt` or `noCache`, where they apply. */
export function withHints(
  { state, writers, lockWaits }: HintSources,
  command: Command,
  result: CommandResult,
): CommandResult {
  if (!result.ok) return result;
  const { answer } = result;
  if (command.operation.op === 'batch') {
    const noCache = noCacheSubtreesOf(state, command.volume).map(({ ino }) => ino);
    return { ok: true, answer: { ...answer, noCache } };
  }
  const { delegation } = answer;
  if (delegation?.directories !== undefined) writers.movedOn(command);
  else if (delegation?.granted === true && delegationsOf(state, command.volume) > 1)
    return { ok: true, answer: { ...answer, delegation: { ...delegation, isShared: true } } };
  const awaited = delegation?.granted === true ? lockWaits.awaitedOf(command) : [];
  if (delegation !== undefined && awaited.length > 0)
    return { ok: true, answer: { ...answer, delegation: { ...delegation, awaited } } };
  const othersAt = writers.othersAt(command);
  return othersAt.length === 0 ? result : { ok: true, answer: { ...answer, othersAt } };
}
