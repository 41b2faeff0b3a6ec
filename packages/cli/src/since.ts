/**
 * A peer that stalls may do a call long after the command has given up. So a command first reads where the cluster
 * stands, and sends that along: see docs/decisions/0028-late-changes.md.
 */
import type { Admin } from '@holdfast/api/client';

/** The field `since` of a call that makes, changes, releases, removes or brings back a volume. */
export async function sinceRevision(admin: Admin): Promise<number> {
  return (await admin('GET /v1/turn')).turn;
}

/** The fields that name the volume in a call that takes or removes a snapshot of it, or rolls back to one. */
export async function sinceGeneration(
  admin: Admin,
  volume: string,
): Promise<{ readonly volume: string; readonly number: number; readonly since: number }> {
  return { volume, ...(await admin('GET /v1/volumes/{volume}/since', { volume })) };
}
