/** Keeps one mirror going on this cluster's side. */
import { isDeepStrictEqual } from 'node:util';
import type { MirrorNote } from '@holdfast/api/calls/mirrors';
import { MIRROR_NEWS } from '@holdfast/api/shapes/mirror';
import { type CallRegistry, ClusterClient, registryCaller } from '@holdfast/client';
import {
  describeFailure,
  HoldfastError,
  LIMITS,
  type MirrorRecord,
  type MirrorRole,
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
  readonly report: (event: string, fields: Readonly<Record<string, unknown>>) => void;
}

/** Both sides call each other to say how they stand. The standby also fetches the rounds. */
export class MirrorLink {
  readonly #options: MirrorLinkOptions;
  #mirror: MirrorRecord;
  /** That of the round under way. */
  #role: MirrorRole;
  readonly #rounds: Rounds;
  #partner: MirrorPartner | undefined;

  constructor(mirror: MirrorRecord, options: MirrorLinkOptions) {
    this.#options = options;
    this.#mirror = mirror;
    this.#role = mirror.role;
    this.#rounds = options.workers.add('mirror', RETRY_MS, (signal) => this.#round(signal));
    this.#rounds.start();
  }

  /**
   * Takes a record that the registry has answered. Returns false if the link has to be replaced, because what it may be in the
   * middle of is not wanted any more.
   */
  update(mirror: MirrorRecord): boolean {
    const known = this.#mirror;
    if (mirror.token !== known.token) return false;
    if (mirror.revision > known.revision) this.#mirror = mirror;
    return this.#mirror.role === this.#role;
  }

  /** Resolves when a change that has arrived whole is applied. */
  async close(): Promise<void> {
    await this.#rounds.stop();
    await this.#partner?.[Symbol.asyncDispose]();
  }

  async #round(signal: AbortSignal): Promise<number> {
    this.#role = this.#mirror.role;
    try {
      const pauseMs = await this.#work(signal);
      await this.#noteProblem('');
      return pauseMs;
    } catch (error) {
      if (!signal.aborted) await this.#noteProblem(problemOf(error));
      throw error;
    }
  }

  async #noteProblem(problem: string): Promise<void> {
    if (problem === this.#mirror.problem) return;
    const { name: mirror } = this.#mirror;
    this.#options.report(problem ? 'mirror.failing' : 'mirror.recovered', { mirror, problem });
    await this.#note({ kind: 'problem', problem });
  }

  async #note(note: MirrorNote): Promise<void> {
    const { name, token } = this.#mirror;
    const { mirror } = await this.#options.call('registry.mirror-note', { name, token, note });
    if (mirror.revision > this.#mirror.revision) this.#mirror = mirror;
  }

  async #work(signal: AbortSignal): Promise<number> {
    if (this.#mirror.role === 'promoting') return this.#settle();
    const partner = await this.#openPartner(signal);
    if (partner === undefined) return ASK_MS;
    const round = await this.#exchange(partner, signal);
    const { role, synced, intervalMs } = this.#mirror;
    if (role !== 'standby' || round === undefined || round.snapshot === synced?.snapshot)
      return Math.min(ASK_MS, intervalMs);
    await this.#fetch(partner, round, signal);
    return 0;
  }

  /** Undefined until the standby has joined and called. */
  async #openPartner(signal: AbortSignal): Promise<MirrorPartner | undefined> {
    const { dataDirectory, membership } = this.#options;
    const by = this.#mirror.access ?? this.#mirror.invitation;
    if (by === undefined || signal.aborted) return undefined;
    this.#partner ??= await MirrorPartner.open(dataDirectory, by, membership).catch(unreached);
    return this.#partner;
  }

  /** Returns the primary's newest round. */
  async #exchange(partner: MirrorPartner, signal: AbortSignal): Promise<MirrorRound | undefined> {
    const { clusterId, membership, report } = this.#options;
    // Stored at once: a round may take days, and the old certificate may not last so long.
    const renew = async (addresses: readonly string[]): Promise<void> => {
      await membership.renew(partner.directory, addresses);
      await this.#storeAccess(partner);
    };
    const client = await partner.client({ renew, report });
    await interruptible(client.cluster.ready(signal), signal).catch(unreached);
    await this.#storeAccess(partner);
    const { synced, offered } = this.#mirror;
    const said = {
      side: sideOf(clusterId, this.#mirror),
      ...(synced && { synced }),
      ...(offered && { invitation: offered }),
    };
    const call = registryCaller(client.cluster);
    const answer = await call('registry.mirror-exchange', said, signal).catch(unreached);
    const news = MIRROR_NEWS.parse(answer);
    await this.#note({ kind: 'heard', news, isInvited: offered !== undefined });
    if (news.side.role === 'standby' && this.#mirror.role === 'standby')
      throw new HoldfastError(
        'CONFLICT',
        "both clusters are the standby; run 'holdfast mirror promote --force' on one",
      );
    return news.round;
  }

  async #storeAccess(partner: MirrorPartner): Promise<void> {
    const access = await partner.access();
    if (!isDeepStrictEqual(access, this.#mirror.access))
      await this.#note({ kind: 'access', access });
  }

  async #fetch(partner: MirrorPartner, round: MirrorRound, signal: AbortSignal): Promise<void> {
    const { volumes, bytesPerSecond } = this.#mirror;
    const confirm = this.#confirmation();
    await using clients = new AsyncDisposableStack();
    // The end of a session with a cluster that is gone would hold up a promotion.
    const primary = clients.adopt(await partner.newClient(), (client) =>
      signal.aborted ? client.abandon() : client.close(),
    );
    signal.addEventListener('abort', cutOff);
    clients.defer(() => signal.removeEventListener('abort', cutOff));
    function cutOff(): void {
      void primary.cluster.close();
    }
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
    for (const volume of inRound) await fetchCopy(work, volume);
    await this.#note({ kind: 'synced', round: { ...round, volumes: inRound } });
  }

  async #settle(): Promise<number> {
    const { name, synced } = this.#mirror;
    if (synced === undefined) throw new HoldfastError('INTERNAL', 'a promotion without a round');
    const confirm = this.#confirmation();
    const local = await this.#connect();
    try {
      for (const volume of synced.volumes)
        await settleCopy({ local, snapshot: synced.snapshot, confirm }, volume);
    } finally {
      await local.close();
    }
    await this.#note({ kind: 'settled' });
    this.#options.report('mirror.promoted', { mirror: name, at: synced.at });
    return 0;
  }

  /** A worker that stood still must not touch volumes that another one has promoted, or brought further, since. */
  #confirmation(): () => Promise<void> {
    const { name, since, synced, problem } = this.#mirror;
    return async () => {
      await this.#note({ kind: 'problem', problem });
      const now = this.#mirror;
      if (now.since !== since || now.synced?.snapshot !== synced?.snapshot)
        throw new HoldfastError('CONFLICT', `mirror '${name}' has changed meanwhile`);
    };
  }

  #connect(): Promise<ClusterClient> {
    return ClusterClient.connect({ dataDirectory: this.#options.dataDirectory });
  }
}

/** An outage of the partner must not read as one of this cluster. */
function unreached(error: unknown): never {
  if (!(error instanceof HoldfastError) || error.kind !== 'outage') throw error;
  const message = `the other cluster cannot be reached, or has cut this one off: ${error.message}`;
  throw new HoldfastError(error.code, message, { cause: error });
}

function problemOf(error: unknown): string {
  const text = describeFailure(error);
  const isTooDeep =
    error instanceof HoldfastError && error.message.includes(`${LIMITS.cloneDepthMax} deep`);
  return isTooDeep
    ? `${text}; rename or remove the standby's volume, and it is copied whole`
    : text;
}
