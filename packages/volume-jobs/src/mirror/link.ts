/** Keeps one mirror going on this cluster's side. */
import { addAbortListener } from 'node:events';
import { isDeepStrictEqual } from 'node:util';
import type { MirrorNote } from '@holdfast/api/calls/mirrors';
import { MIRROR_NEWS } from '@holdfast/api/shapes/mirror';
import { type CallRegistry, ClusterClient } from '@holdfast/client';
import {
  codeOf,
  describeFailure,
  HoldfastError,
  type MirrorAccess,
  type MirrorRecord,
  type MirrorRound,
  sideOf,
} from '@holdfast/protocol';
import { interruptible, type Rounds, type Workers } from '@holdfast/runtime';
import { fetchCopy, settleCopy } from './copies.ts';
import { type ClientMembership, MirrorPartner } from './partner.ts';

/** Milliseconds between two calls to the partner, and the first pause after a failure. */
const ASK_MS = 2_000;
const RETRY_MS = 3_000;

/** What {@link MirrorLink} works with. */
export interface MirrorLinkOptions {
  /** Of this cluster. */
  readonly call: CallRegistry;
  readonly clusterId: string;
  readonly dataDirectory: string;
  readonly membership: ClientMembership;
  readonly workers: Workers;
  /** Is called when the link has found that it is not current any more. */
  readonly onOutdated: () => void;
  readonly report: (event: string, fields: Readonly<Record<string, unknown>>) => void;
}

type Loop = 'talk' | 'copy';

/**
 * One loop tells the partner how this side stands, and hears the same. The other fetches a standby's rounds, which may take days,
 * or ends a promotion. A link serves one pairing, role and limit: when those change, another link takes its place.
 */
export class MirrorLink {
  readonly #options: MirrorLinkOptions;
  readonly #first: MirrorRecord;
  readonly #loops: Readonly<Record<Loop, Rounds>>;
  readonly #problems: Record<Loop, Problem> = { talk: { problem: '' }, copy: { problem: '' } };
  /** The identities that this link has had. Any other in the registry is newer: another host has renewed it. */
  readonly #identities = new Set<string>();
  readonly #closing = new AbortController();
  /** Whether the registry has taken the newest problem. It may be out of reach for the same cause. */
  #isNoted = true;
  #mirror: MirrorRecord;
  #partner: MirrorPartner | undefined;
  /** The primary's newest. */
  #round: MirrorRound | undefined;

  constructor(mirror: MirrorRecord, options: MirrorLinkOptions) {
    this.#options = options;
    this.#first = mirror;
    this.#mirror = mirror;
    this.#identities.add(identityText(mirror.access)).add(identityText(undefined));
    this.#loops = {
      talk: this.#start('talk', (signal) => this.#talk(signal)),
      copy: this.#start('copy', (signal) => this.#copy(signal)),
    };
  }

  get isCurrent(): boolean {
    const keys = ['token', 'role', 'since', 'bytesPerSecond'] as const;
    const isSame = keys.every((key) => this.#mirror[key] === this.#first[key]);
    return isSame && this.#identities.has(identityText(this.#mirror.access));
  }

  /** Takes a record that the registry has answered. */
  update(mirror: MirrorRecord): void {
    // A mirror that was made anew counts its revisions from the start.
    if (mirror.token !== this.#first.token || mirror.revision > this.#mirror.revision)
      this.#mirror = mirror;
  }

  /** A change that is being applied is finished first. */
  async close(): Promise<void> {
    this.#closing.abort();
    await Promise.all(Object.values(this.#loops).map((loop) => loop.stop()));
    await this.#partner?.[Symbol.asyncDispose]();
  }

  #start(loop: Loop, step: (signal: AbortSignal) => Promise<void>): Rounds {
    const rounds = this.#options.workers.add(`mirror-${loop}`, RETRY_MS, async (signal) => {
      try {
        if (this.isCurrent) await step(signal);
      } catch (error) {
        if (!signal.aborted) await this.#noteProblem(loop, problemOf(error));
        throw error;
      }
      await this.#noteProblem(loop, { problem: '' });
      return Math.min(ASK_MS, this.#mirror.intervalMs);
    });
    rounds.start();
    return rounds;
  }

  async #noteProblem(loop: Loop, found: Problem): Promise<void> {
    const isNew = this.#problems[loop].problem !== found.problem;
    this.#problems[loop] = found;
    this.#isNoted &&= !isNew;
    const { talk, copy } = this.#problems;
    const { problem, ...more } = talk.problem === '' ? copy : talk;
    // What an earlier link has noted is over once this one has reached the partner.
    const isOver = loop === 'talk' && problem === '' && this.#mirror.problem !== '';
    // A round that ends, or another worker, may have cleared the record of a problem that lasts.
    const isLost = problem !== '' && this.#mirror.problem === '';
    if (!this.isCurrent || (this.#isNoted && !isOver && !isLost)) return;
    const event = problem === '' ? 'mirror.recovered' : 'mirror.failing';
    if (isNew || isOver) this.#options.report(event, { mirror: this.#mirror.name, problem });
    await this.#note({ kind: 'problem', problem, ...more });
    this.#isNoted = true;
  }

  async #note(note: MirrorNote): Promise<void> {
    const { call, onOutdated } = this.#options;
    const { name, token } = this.#first;
    // The next link says that the volumes can be written, which they can once this is answered.
    const signal = note.kind === 'settled' ? undefined : this.#closing.signal;
    this.update((await call('registry.mirror-note', { name, token, note }, signal)).mirror);
    if (!this.isCurrent) onOutdated();
  }

  async #talk(signal: AbortSignal): Promise<void> {
    const { clusterId, dataDirectory, membership } = this.#options;
    const by = this.#mirror.access ?? this.#mirror.invitation;
    // A primary has neither until its standby has called.
    if (by === undefined || this.#first.role === 'promoting') return;
    this.#partner ??= await MirrorPartner.open(dataDirectory, by, membership).catch(unreached);
    const client = await this.#reach(this.#partner, signal);
    if (!this.isCurrent) return;
    const { role, synced, offered } = this.#mirror;
    const said = {
      side: sideOf(clusterId, this.#mirror),
      ...(synced && { synced }),
      ...(offered && { invitation: offered }),
    };
    const { call } = client;
    const news = MIRROR_NEWS.parse(
      await call('registry.mirror-exchange', said, signal).catch(unreached),
    );
    await this.#note({ kind: 'heard', news, isInvited: offered !== undefined });
    if (news.round?.snapshot !== this.#round?.snapshot) this.#loops.copy.wake();
    this.#round = news.round;
    if (news.side.role === 'standby' && role === 'standby')
      throw new HoldfastError(
        'CONFLICT',
        "both clusters are the standby; run 'holdfast mirror promote --force' on one",
      );
  }

  /** Also stores what has changed of the identity: its certificate, and where the partner's peers are. */
  async #reach(partner: MirrorPartner, signal: AbortSignal): Promise<ClusterClient> {
    const { membership, report } = this.#options;
    const store = async (): Promise<void> => {
      const access = await partner.access();
      this.#identities.add(identityText(access));
      if (this.isCurrent && !isDeepStrictEqual(access, this.#mirror.access))
        await this.#note({ kind: 'access', access });
    };
    // At once: a replaced authority's certificate ends within seconds.
    const renew = (addresses: readonly string[]) =>
      membership.renew(partner.directory, addresses).then(store);
    const client = await partner.client({ renew, report });
    await interruptible(client.cluster.ready(signal), signal).catch(unreached);
    await store();
    return client;
  }

  async #copy(signal: AbortSignal): Promise<void> {
    const [{ role, synced }, partner, round] = [this.#mirror, this.#partner, this.#round];
    if (role === 'promoting') return this.#settle();
    if (role !== 'standby' || !partner || !round || round.snapshot === synced?.snapshot) return;
    await this.#fetch(partner, round, signal);
    this.#loops.talk.wake();
  }

  async #fetch(partner: MirrorPartner, round: MirrorRound, signal: AbortSignal): Promise<void> {
    const { volumes, bytesPerSecond } = this.#mirror;
    const confirm = this.#confirmation();
    const primary = await partner.newClient();
    await using clients = new AsyncDisposableStack();
    // To wait for a cluster that is gone, even for the end of the session, would hold up a promotion.
    clients.use(addAbortListener(signal, () => void primary.cluster.close()));
    clients.defer(() => (signal.aborted ? primary.abandon() : primary.close()));
    const work = {
      local: clients.adopt(await this.#connect(), (client) => client.close()),
      primary,
      snapshot: round.snapshot,
      bytesPerSecond,
      spoolDirectory: partner.directory,
      note: (note: MirrorNote) => this.#note(note),
      confirm,
      signal,
    };
    // A round from before the mirror was paired anew lacks the volumes that were added.
    const inRound = volumes.filter((volume) => round.volumes.includes(volume));
    for (const volume of inRound) await fetchCopy(work, volume).catch(naming(volume));
    await this.#note({ kind: 'synced', round: { ...round, volumes: inRound } });
  }

  async #settle(): Promise<void> {
    const { name, synced } = this.#mirror;
    if (synced === undefined) throw new HoldfastError('INTERNAL', 'a promotion without a round');
    const confirm = this.#confirmation();
    const local = await this.#connect();
    try {
      for (const volume of synced.volumes)
        await settleCopy({ local, snapshot: synced.snapshot, confirm }, volume).catch(
          naming(volume),
        );
    } finally {
      await local.close();
    }
    await this.#note({ kind: 'settled' });
    this.#options.report('mirror.promoted', { mirror: name, at: synced.at });
  }

  /** A worker that stood still must not touch volumes that another one has promoted, or brought further, since. */
  #confirmation(): () => Promise<void> {
    const { name, since, synced } = this.#mirror;
    return async () => {
      await this.#note({ kind: 'nothing' });
      const now = this.#mirror;
      if (now.since !== since || now.synced?.snapshot !== synced?.snapshot)
        throw new HoldfastError('CONFLICT', `mirror '${name}' has changed meanwhile`);
    };
  }

  #connect(): Promise<ClusterClient> {
    return ClusterClient.connect({ dataDirectory: this.#options.dataDirectory });
  }
}

function identityText(access: MirrorAccess | undefined): string {
  return Object.values(access?.files ?? {})
    .sort()
    .join();
}

/** An outage of the partner must not read as one of this cluster. */
function unreached(error: unknown): never {
  if (!(error instanceof HoldfastError) || error.kind !== 'outage') throw error;
  // What a host is told that has missed a new authority does not help a mirror.
  const why = error.message
    .replace(
      /: [^:]*'holdfast join .*/s,
      "; pair the mirror again with 'holdfast mirror create --replace'",
    )
    .replace(/^shard \d+ has no leader that can be reached \((.*)\)$/, '$1');
  const message = `the other cluster cannot be reached, or has cut this one off: ${why}`;
  throw new HoldfastError(error.code, message, { cause: error });
}

/** The errors of a file system do not say which volume they are about. */
function naming(volume: string): (error: unknown) => never {
  return (cause) => {
    if (!(cause instanceof HoldfastError)) throw cause;
    const about = cause.message.includes(`'${volume}'`) ? '' : `volume '${volume}': `;
    const detail = { ...cause.detail, copy: volume };
    throw new HoldfastError(cause.code, `${about}${cause.message}`, { cause, detail });
  };
}

type Problem = Pick<MirrorRecord, 'problem' | 'stuckCopy'>;

/** No common snapshot and too many changed files do not go away with another try. */
function problemOf(error: unknown): Problem {
  const problem = describeFailure(error);
  const isForGood = codeOf(error) === 'EINVAL' || codeOf(error) === 'TOO_LARGE';
  const copy = error instanceof HoldfastError && isForGood && error.detail['copy'];
  if (typeof copy !== 'string') return { problem };
  const advice = `to have it copied whole, run 'holdfast volume rm --force ${copy}' on the standby, and then 'holdfast trash restore ${copy} --as ${copy}-old' to keep what it has`;
  return { problem: `${problem}; ${advice}`, stuckCopy: copy };
}
