/** Asks whether a volume is incomplete, which only the volume itself shows. */
import { describeFailure } from '@holdfast/protocol';
import type { CommandContext } from './context.ts';

/** Whether a volume is whole. If it is, both fields are absent. */
export interface Completeness {
  /** Why it is not, and what to do. */
  readonly incomplete?: string;
  /** Why nobody could tell. */
  readonly unchecked?: string;
}

/** Never throws: the other facts of a volume are wanted most when something is wrong with it. */
export function completenessOf(
  admin: CommandContext['admin'],
  volume: string,
): Promise<Completeness> {
  const path = `/v1/volumes/${encodeURIComponent(volume)}/completeness`;
  return admin<Completeness>('GET', path).catch((error: unknown) => ({
    unchecked: describeFailure(error),
  }));
}
