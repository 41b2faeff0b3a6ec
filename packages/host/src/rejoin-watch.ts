/** Notices that a host has joined again while `holdfast run` is up. Its parts read their identity only when they start. */

import type { ClientIdentity } from '@holdfast/client';
import { Workers } from '@holdfast/runtime';
import { restartAdvice } from '@holdfast/runtime/installation';

/** Milliseconds between two looks. The old certificate is revoked at the join, and programs wait from then on. */
const LOOK_MS = 1_000;

type Member = Pick<ClientIdentity, 'clusterId' | 'name' | 'number'>;

/** What {@link watchRejoin} works with. */
export interface RejoinWatchOptions {
  /** Who the parts were started as. */
  readonly member: Member;
  /** Who the data directory says that the host is. Rejects while it is empty or unreadable. */
  readonly read: () => Promise<Member>;
  /** Has the parts read their identity again. */
  readonly reload: () => void;
  readonly report: (event: string, fields: Record<string, unknown>) => void;
  readonly workers?: Workers;
}

/**
 * Reloads once for each join of the same cluster under the same name. Any other join is only reported: open files and
 * unsent changes belong to the old cluster and name. Keeps no process alive.
 */
export function watchRejoin({
  member,
  read,
  reload,
  report,
  workers = new Workers(),
}: RejoinWatchOptions): void {
  let seen = member;
  async function look(): Promise<void> {
    // The peer says what is wrong with the directory.
    const found = await read().catch(() => seen);
    if (found.clusterId === seen.clusterId && found.number === seen.number) return;
    seen = found;
    if (found.clusterId === member.clusterId && found.name === member.name) {
      report('host.rejoined', { peer: found.number });
      reload();
    } else {
      const message = `this host has joined another cluster, or under another name: stop its containers, and ${restartAdvice()}`;
      report('host.restart-needed', { message });
    }
  }
  workers.add('rejoin-watch', LOOK_MS, () => look().then(() => LOOK_MS)).start();
}
