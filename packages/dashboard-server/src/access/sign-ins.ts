/** Turns links into sessions, and remembers those that began on this host. */

import { join } from 'node:path';
import { DATA_NAMES } from '@holdfast/data-directory/names';
import { readIfPresent, writeDurably } from '@holdfast/durable/files';
import { HoldfastError } from '@holdfast/protocol';
import { newSerial } from '@holdfast/rpc/certificates';
import { type Log, sharingRuns } from '@holdfast/runtime';
import { z } from 'zod';
import { OneTimeCodes } from './one-time-codes.ts';
import {
  type DashboardSession,
  type DashboardSignIn,
  proveKey,
  SESSION,
  signSession,
  verifySession,
} from './sessions.ts';

const HOUR_MS = 3_600_000;
/** Milliseconds for which a link works. */
const LINK_MS = 5 * 60_000;
/** Milliseconds that a session lasts: by default, and at most. */
const SESSION_MS = 12 * HOUR_MS;
const SESSION_MS_MAX = { admin: SESSION_MS, viewer: 30 * 24 * HOUR_MS } as const;

/** Whom a link is for. */
export const LINK_REQUEST = z.strictObject({
  name: z.string().regex(/^\P{C}{1,48}$/u, 'a name has 1 to 48 printable characters'),
  role: SESSION.shape.role,
  lifeMs: z.int().min(1).default(SESSION_MS),
});

type LinkRequest = z.output<typeof LINK_REQUEST>;

function lasting(lifeMs: number): Pick<DashboardSession, 'createdAt' | 'expiresAt'> {
  const nowMs = Date.now();
  return {
    createdAt: new Date(nowMs).toISOString(),
    expiresAt: new Date(nowMs + lifeMs).toISOString(),
  };
}

/** The links that wait, and the sessions that came of them. */
export class SignIns {
  readonly #readSecret: () => Buffer;
  #secret: Buffer;
  readonly #log: Log;
  #links = new OneTimeCodes<LinkRequest & DashboardSession>(LINK_MS);
  readonly #save: () => Promise<void>;
  #sessions: readonly DashboardSession[];

  private constructor(path: string, known: DashboardSession[], secret: () => Buffer, log: Log) {
    this.#readSecret = secret;
    this.#secret = secret();
    this.#log = log;
    this.#sessions = known;
    this.#save = sharingRuns(() => writeDurably(path, JSON.stringify(this.#sessions), 0o600));
  }

  /** The list on disk is only for people: a session is valid without it. So a damaged one starts over. */
  static async open(dataDirectory: string, secret: () => Buffer, log: Log): Promise<SignIns> {
    const path = join(dataDirectory, DATA_NAMES.dashboardSessions);
    const known = await readIfPresent(path)
      .then((text) => z.array(SESSION).parse(JSON.parse(text ?? '[]')))
      .catch((error: unknown) => {
        log.warn({ event: 'sessions.unreadable', error });
        return [];
      });
    return new SignIns(path, known, secret, log);
  }

  /** The present secret. With a new one, all links and sessions have ended. */
  #refresh(): Buffer {
    const secret = this.#readSecret();
    if (secret.equals(this.#secret)) return secret;
    this.#secret = secret;
    this.#links = new OneTimeCodes(LINK_MS);
    this.#sessions = [];
    this.#saveSoon();
    return secret;
  }

  /** People need the dashboard most when the disk is full or hangs, so nothing waits for it. */
  #saveSoon(): void {
    this.#save().catch((error: unknown) => this.#log.warn({ event: 'sessions.unwritten', error }));
  }

  /** The code of a new link. Throws BAD_REQUEST when the session would last too long. */
  makeLink(request: LinkRequest): string {
    if (request.lifeMs > SESSION_MS_MAX[request.role])
      throw new HoldfastError(
        'BAD_REQUEST',
        "a session lasts at most 12h, or 30d with '--role viewer'",
      );
    this.#refresh();
    return this.#links.issue(
      { ...request, serial: newSerial(), ...lasting(LINK_MS) },
      performance.now(),
    );
  }

  /** Whom a link is for, while it works. */
  guestOf(code: string): DashboardSession | undefined {
    return this.#links.peek(code, performance.now());
  }

  /** Uses a link up, and answers the key of its session. Throws BAD_TOKEN. */
  signIn(code: string): string {
    const secret = this.#refresh();
    const link = this.#links.redeem(code, performance.now());
    if (link === undefined)
      throw new HoldfastError(
        'BAD_TOKEN',
        "this link was used already, or is older than five minutes; 'holdfast ui' prints a new one",
      );
    const { name, role, serial, lifeMs } = link;
    const session = { name, role, serial, ...lasting(lifeMs) };
    this.#log.info({ event: 'session.began', session });
    this.#sessions = [...this.#unexpired(), session];
    this.#saveSoon();
    return signSession(secret, session);
  }

  /** The session of an Authorization header (RFC 6750, 2.1), wherever it began. Throws BAD_TOKEN. */
  verify(authorization: string | undefined): DashboardSession {
    const [, key = ''] = /^Bearer (.*)$/.exec(authorization ?? '') ?? [];
    return verifySession(this.#refresh(), key, Date.now());
  }

  /** See {@link proveKey}. */
  prove(challenge: Parameters<typeof proveKey>[1]): string {
    return proveKey(this.#refresh(), challenge);
  }

  /** The sessions that began here and have not expired, oldest first, and then the links that wait. Revoked ones are among them. */
  list(): readonly DashboardSignIn[] {
    this.#refresh();
    const links = this.#links.waiting(performance.now());
    return [
      ...this.#unexpired(),
      ...links.map(({ lifeMs: _, ...link }) => ({ ...link, isUnused: true as const })),
    ];
  }

  #unexpired(): readonly DashboardSession[] {
    return this.#sessions.filter(({ expiresAt }) => Date.parse(expiresAt) > Date.now());
  }
}
