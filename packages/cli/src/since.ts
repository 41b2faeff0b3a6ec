/**
 * A peer that stands still may do a call long after the command has given up. So a command first reads where the cluster
 * stands, and sends that along: see docs/decisions/0028-late-changes.md.
 */
import type { CommandContext } from './context.ts';

type Admin = CommandContext['admin'];

/** The query of a call that makes, changes, releases, removes or brings back a volume. */
export async function sinceRevision(admin: Admin): Promise<string> {
  const { turn } = await admin<{ turn: number }>('GET', '/v1/turn');
  return `?since=${turn}`;
}

/** The query of a call that takes or removes a snapshot of this volume, or rolls back to one. */
export async function sinceGeneration(admin: Admin, volume: string): Promise<string> {
  const path = `/v1/volumes/${encodeURIComponent(volume)}/since`;
  const { number, since } = await admin<{ number: number; since: number }>('GET', path);
  return `?number=${number}&since=${since}`;
}
