/** Keeps the clients of one restricted token from using up the sessions of a shard. */
import { ownerOfSession, ownersOfSessions, type StateReader } from '@holdfast/metadata';
import { HoldfastError, LIMITS, type SessionId, tokenOfSerial } from '@holdfast/protocol';

/** A token gets at most half of the sessions that all others leave. */
export class SessionShares {
  /** The openings that no state shows yet. Without them, many that come at once would all pass. */
  readonly #underWay = new Set<{ readonly token: string }>();

  /** Runs `open` for the client with this serial number. Throws OVERLOADED when its token has had its share. */
  async admit<T>(
    state: StateReader,
    { serial, session }: { readonly serial: string; readonly session: SessionId },
    open: () => Promise<T>,
  ): Promise<T> {
    if (ownerOfSession(state, session) !== undefined) return open();
    const opening = { token: tokenOfSerial(serial) };
    // The owner of a client's session ends with its serial number.
    const tokens = [
      ...ownersOfSessions(state).map(tokenOfSerial),
      ...[...this.#underWay].map(({ token }) => token),
    ];
    const own = tokens.filter((token) => token === opening.token).length;
    if (own >= LIMITS.sessionsMax - tokens.length)
      throw new HoldfastError(
        'OVERLOADED',
        `the hosts of token ${opening.token} have ${own} sessions, and the remaining ones are kept for others; end some mounts or commands`,
      );
    this.#underWay.add(opening);
    try {
      return await open();
    } finally {
      this.#underWay.delete(opening);
    }
  }
}
