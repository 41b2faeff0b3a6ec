/** Keeps this peer's generation and those of the peers that it shares shards with, and acts on what others remember. */
import type { RaftAdmission } from '@holdfast/consensus';
import {
  type ClusterMap,
  decode,
  encode,
  HoldfastError,
  levelOf,
  type PeerNumber,
  type ShardId,
} from '@holdfast/protocol';
import type { Log } from '@holdfast/runtime';
import { sharingRuns } from '@holdfast/runtime';
import { z } from 'zod';
import {
  GENERATIONS,
  type Generation,
  type Generations,
  generationOf,
  judgeGenerations,
  lastMet,
  laterGenerations,
} from './generation.ts';
import {
  type ForgottenShard,
  type GenerationNote,
  readGenerationNote,
  writeGenerationNote,
} from './generation-note.ts';

/** Milliseconds between two notes of an only peer that it has changed a volume. */
const ALONE_MS = 2_000;

/** See {@link GenerationGreeting}. */
export const GREETING = z.strictObject({ address: z.string().max(300), generations: GENERATIONS });

/** What peers tell each other when they meet, and before any Raft message. `address` is that of the sender's gRPC. */
export type GenerationGreeting = z.infer<typeof GREETING>;

/** What {@link GenerationKeeper} works with. */
export interface GenerationKeeperParts {
  readonly dataDirectory: string;
  readonly self: PeerNumber;
  /** host:port of this peer's gRPC. */
  readonly address: string;
  readonly map: { readonly current: ClusterMap | undefined };
  readonly log: Log;
  readonly onFatal: (error: unknown) => void;
}

/** The other members of the shards of which a peer is one. */
export function fellowMembers(map: ClusterMap | undefined, self: PeerNumber): PeerNumber[] {
  const shared = (map?.shards ?? []).filter(({ members }) => members.includes(self));
  return [...new Set(shared.flatMap(({ members }) => members))].filter((peer) => peer !== self);
}

/** No Raft message passes between peers whose generations do not fit. */
export class GenerationKeeper implements RaftAdmission {
  readonly #parts: GenerationKeeperParts;
  readonly #restart = Promise.withResolvers<void>();
  readonly #store = sharingRuns(() => this.#write());
  #note: GenerationNote;
  /** Our generation as the disk has it. Only this is told, so a crash never leaves us with less than others remember. */
  #stored: Generation;
  #refusal: HoldfastError | undefined;
  #lastWrite: Promise<void> = Promise.resolve();
  #aloneAtMs = Number.NEGATIVE_INFINITY;
  #isClosed = false;

  private constructor(parts: GenerationKeeperParts, note: GenerationNote) {
    this.#parts = parts;
    // Each start finds out anew: the others may be gone by now.
    const { refusal: _earlier, ...kept } = note;
    this.#note = note.isAstray ? note : kept;
    this.#stored = generationOf(note.generations, parts.self);
    if (note.isAstray) this.#refusal = this.#refusalFor(parts.self);
  }

  /** Throws NEWER_FORMAT. */
  static async open(parts: GenerationKeeperParts): Promise<GenerationKeeper> {
    return new GenerationKeeper(parts, await readGenerationNote(parts.dataDirectory));
  }

  get note(): GenerationNote {
    return this.#note;
  }

  /** Resolves when something is stored that only a restart applies. */
  get mustRestart(): Promise<void> {
    return this.#restart.promise;
  }

  /** The CONFLICT with which this peer stops, because the cluster has gone on without what it has. */
  get refusal(): HoldfastError | undefined {
    return this.#refusal;
  }

  /** Whether this peer must take no part in any shard. */
  get isBarred(): boolean {
    return this.#note.wentBack !== undefined || this.#refusal !== undefined;
  }

  /** See GroupOptions.forgotten. */
  forgotten(shard: ShardId): ForgottenShard | undefined {
    return this.#note.forgotten.find((one) => one.shard === shard);
  }

  get greeting(): GenerationGreeting {
    const { self, address } = this.#parts;
    return { address, generations: { ...this.#note.generations, [self]: this.#stored } };
  }

  credentials(): Uint8Array {
    return encode(this.greeting);
  }

  admits(peer: PeerNumber, credentials: Uint8Array | undefined): boolean {
    if (credentials === undefined) return false;
    try {
      return this.hear(peer, GREETING.parse(decode(credentials)));
    } catch {
      return false;
    }
  }

  /** Takes in what a peer remembers. True if the two may work together. */
  hear(sender: PeerNumber, { address, generations }: GenerationGreeting): boolean {
    const { self } = this.#parts;
    const verdict = judgeGenerations({ self, sender }, this.greeting.generations, generations);
    if (verdict.kind === 'fork' && verdict.isLeft) this.#stop(verdict.peer);
    else if (verdict.kind === 'fork') this.#noteFork(sender, verdict.peer);
    else {
      this.#learn(sender, generations);
      if (verdict.kind === 'went-back')
        this.#noteGoingBack(sender, address, generationOf(generations, self));
    }
    return verdict.kind === 'fits' && !this.isBarred;
  }

  /** Also what the sender has heard of others: whoever was away must not help a peer that went back meanwhile. */
  #learn(sender: PeerNumber, told: Generations): void {
    const { self, map } = this.#parts;
    const { generations } = this.#note;
    const fellows = [sender, ...fellowMembers(map.current, self)];
    const later = laterGenerations(generations, told).filter(
      ([peer]) => peer !== self && (peer in generations || fellows.includes(peer)),
    );
    if (later.length > 0)
      void this.#tryChange({ generations: { ...generations, ...Object.fromEntries(later) } });
  }

  #noteGoingBack(toldBy: PeerNumber, address: string, remembered: Generation): void {
    const { log, onFatal } = this.#parts;
    const { wentBack } = this.#note;
    const { era } = remembered;
    if (wentBack !== undefined) {
      if (era > wentBack.era) void this.#tryChange({ wentBack: { ...wentBack, era } });
      return;
    }
    const [to, from] = [this.#stored, remembered].map((one) => new Date(lastMet(one)));
    log.warn({ event: 'peer.went-back', toldBy, from, to });
    this.#change({ wentBack: { toldBy, address, era, isPlanned: false } }).then(
      this.#restart.resolve,
      onFatal,
    );
  }

  #noteFork(left: PeerNumber, wentBack: PeerNumber): void {
    const { forks } = this.#note;
    if (forks.some((one) => one.left === left)) return;
    this.#parts.log.error({ event: 'history.forked', left, wentBack });
    void this.#tryChange({ forks: [...forks, { left, wentBack }] });
  }

  /** As a member it would take the others' metadata, and delete the chunks that only its own names. */
  #stop(wentBack: PeerNumber): void {
    const { self, onFatal } = this.#parts;
    if (this.#refusal !== undefined) return;
    const refusal = this.#refusalFor(wentBack);
    this.#refusal = refusal;
    const change = {
      refusal: refusal.message,
      ...(wentBack === self && { isAstray: true as const }),
    };
    void this.#tryChange(change).then(() => onFatal(refusal));
  }

  #refusalFor(wentBack: PeerNumber): HoldfastError {
    const { dataDirectory, self, map } = this.#parts;
    const name = map.current?.peers.find(({ number }) => number === wentBack)?.name;
    return new HoldfastError(
      'CONFLICT',
      [
        wentBack === self
          ? 'this host went back to when it was the only one, and has taken writes without the others'
          : `${name ?? `peer ${wentBack}`} went back in time while this host was away, and the cluster has gone on with it`,
        'this host may have synced files that the others lack, and they may have newer ones; nobody can tell which matter, so this peer does not run beside them',
        `keep ${dataDirectory}: stop Holdfast here, get the files out with 'holdfast volume export NAME --offline ${dataDirectory}', and read docs/how-to/copied-host.md`,
      ].join('; '),
    );
  }

  /** Call it before a client's command. An only peer meets nobody, so nothing else would show that it has gone on. */
  readonly beforeCommand = (): void => {
    const { self, map } = this.#parts;
    const atMs = performance.now();
    if (atMs - this.#aloneAtMs < ALONE_MS) return;
    this.#aloneAtMs = atMs;
    if (levelOf(map.current) >= 3 && fellowMembers(map.current, self).length === 0)
      void this.advance(self, this.stamp(Date.now()));
  };

  /** A time for {@link advance}. Take it before the other peer is asked: a machine may be saved and put back at any moment. */
  stamp(nowMs: number): number {
    return Math.max(nowMs, lastMet(generationOf(this.#note.generations, this.#parts.self)) + 1);
  }

  /** Notes that a peer's greeting has fitted. Resolves when {@link greeting} shows that, or the disk has refused it. */
  async advance(peer: PeerNumber, stamp: number): Promise<void> {
    const { self } = this.#parts;
    const { generations } = this.#note;
    const { era, met } = generationOf(generations, self);
    if (this.isBarred || stamp <= (met[peer] ?? 0)) return;
    const own = { era, met: { ...met, [peer]: stamp } };
    await this.#tryChange({ generations: { ...generations, [self]: own } });
  }

  /** Stores how this peer catches up, and asks for the restart that does it. Throws the disk's errors. */
  async planCatchUp(forgotten: readonly ForgottenShard[]): Promise<void> {
    const { wentBack } = this.#note;
    if (wentBack === undefined) return;
    await this.#change({ forgotten, wentBack: { ...wentBack, isPlanned: true } });
    this.#restart.resolve();
  }

  /** For a peer that went back, and has the only metadata: it goes on with that after a restart. Throws the disk's errors. */
  async goOnAlone(): Promise<void> {
    await this.close();
    const { dataDirectory, self } = this.#parts;
    await writeGenerationNote(dataDirectory, inNextEra(this.#note, self));
    this.#restart.resolve();
  }

  #change(change: Partial<GenerationNote>): Promise<void> {
    this.#note = { ...this.#note, ...change };
    if (!this.#isClosed) this.#lastWrite = this.#store();
    return this.#lastWrite;
  }

  /** A full disk must not stop the peer. It then remembers less after a crash, which accuses nobody. */
  #tryChange(change: Partial<GenerationNote>): Promise<void> {
    return this.#change(change).catch((error: unknown) =>
      this.#parts.log.debug({ event: 'generations.unwritten', error }),
    );
  }

  async #write(): Promise<void> {
    const note = this.#note;
    await writeGenerationNote(this.#parts.dataDirectory, note);
    this.#stored = generationOf(note.generations, this.#parts.self);
  }

  /** Waits for the writes under way. Nothing is stored afterwards. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#lastWrite.catch(() => {});
  }
}

/** The note of a peer that no longer counts as gone back: its new generation is later than all that anybody remembers. */
export function inNextEra({ wentBack, ...note }: GenerationNote, self: PeerNumber): GenerationNote {
  const own = { era: (wentBack?.era ?? 0) + 1, met: {} };
  return { ...note, generations: { ...note.generations, [self]: own } };
}
