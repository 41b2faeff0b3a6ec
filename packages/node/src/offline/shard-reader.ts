/** Rebuilds the newest state of volume shards that some stopped peers have, in a scratch directory. */
import { mkdtemp } from 'node:fs/promises';
import { join } from 'node:path';
import { findDamagedTable } from '@holdfast/durable';
import { codeOf, HoldfastError, isWithheld, membersOf, type ShardId } from '@holdfast/protocol';
import { VolumeShard } from '@holdfast/shard/shard';
import { LevelState, LevelStore } from '@holdfast/state-store';
import { STATE_NAMES, type StoppedDirectory } from './stopped-directory.ts';

/** Bytes of log entries that are applied at a time. */
const APPLIED_BYTES = 2 ** 20;

/** A shard's state, with the log that follows it applied. */
export interface RebuiltShard {
  readonly machine: VolumeShard;
  /** Why the state may lack something that the directories once had. */
  readonly damage: string | undefined;
}

/** A state of one directory, before its log is applied. */
interface Replica {
  readonly directory: StoppedDirectory;
  readonly state: LevelState;
  readonly isSound: boolean;
}

type Tables = 'sound' | 'damaged';

/** Stands for a new database. */
const EMPTY = 'empty' as const;
type StateName = (typeof STATE_NAMES)[number] | typeof EMPTY;

/** A database in the scratch directory. */
interface Copy {
  readonly path: string;
  readonly tables: Tables;
  /** Absent until it is opened; undefined if it cannot be. */
  store?: Promise<LevelStore | undefined>;
}

/** Owns the copies of the directories' databases. */
export class ShardReader {
  readonly #directories: readonly StoppedDirectory[];
  readonly #scratch: string;
  readonly #signal: AbortSignal;
  /** By directory and name. */
  readonly #copies = new Map<string, Copy | undefined>();

  constructor(directories: readonly StoppedDirectory[], scratch: string, signal: AbortSignal) {
    this.#directories = directories;
    this.#scratch = scratch;
    this.#signal = signal;
  }

  /**
   * Takes the most advanced replica and applies all of its log, also entries that it did not know
   * to be committed: they may have been acknowledged. A damaged state is used only if there is no
   * sound one. Undefined if no directory has the shard. Call it once for each shard, one at a time. Throws
   * NEWER_FORMAT, ENOSPC, and the signal's reason.
   */
  async rebuild(shard: ShardId): Promise<RebuiltShard | undefined> {
    // LevelDB may end the process over a damaged table, so those are opened last.
    const best = (await this.#bestOf(shard, 'sound')) ?? (await this.#bestOf(shard, 'damaged'));
    if (best === undefined) return undefined;
    const machine = new VolumeShard(best.state);
    const damage = damageOf(best) ?? this.#whyOutdated(best);
    if (isFollowedByLog(best)) await this.#applyLog(machine, best.directory);
    return { machine, damage };
  }

  /** A peer keeps the log and state of a shard that it has left, however long ago that was. */
  #whyOutdated({ directory: { path, peer }, state: { shard } }: Replica): string | undefined {
    const [map] = this.#directories
      .flatMap((one) => one.map ?? [])
      .sort((a, b) => b.epoch - a.epoch);
    const members = membersOf(map, shard);
    if (map === undefined || peer === undefined || members.includes(peer)) return undefined;
    const names = map.peers
      .filter(({ number }) => members.includes(number))
      .map(({ name }) => name);
    return `the metadata in ${path} may be old, because its peer had left shard ${shard}; add the directory of one of ${names.join(', ')}`;
  }

  async #bestOf(shard: ShardId, tables: Tables): Promise<Replica | undefined> {
    let best: Replica | undefined;
    for (const directory of this.#directories.toSorted((a, b) => compareLogs(b, a, shard))) {
      // A state is further than its log only if that log is damaged.
      if (best !== undefined && !damageOf(best) && directory.log.damage === undefined) continue;
      for await (const replica of this.#replicasIn(directory, shard, tables)) {
        if (best === undefined || isBetter(replica, best)) best = replica;
        if (replica.isSound && isFollowedByLog(replica)) break;
      }
    }
    return best;
  }

  /** The states that a directory has. An empty one serves while the log still has all entries. */
  async *#replicasIn(
    directory: StoppedDirectory,
    shard: ShardId,
    tables: Tables,
  ): AsyncGenerator<Replica> {
    const hasWholeLog = directory.log.groups.get(shard)?.firstIndex() === 1;
    for (const name of hasWholeLog ? [...STATE_NAMES, EMPTY] : STATE_NAMES) {
      this.#signal.throwIfAborted();
      const copy = await this.#copyOf(directory, name);
      if (copy?.tables !== tables) continue;
      copy.store ??= LevelStore.openAsItIs(copy.path).catch(ifDamaged);
      const store = await copy.store;
      const state = store && (await LevelState.open(store, shard).catch(ifDamaged));
      if (state === undefined) continue;
      const isSound = tables === 'sound' && (await state.inspect(async () => {}));
      const replica = { directory, state, isSound };
      if (reachOf(replica) > 0) yield replica;
    }
  }

  async #copyOf(directory: StoppedDirectory, name: StateName): Promise<Copy | undefined> {
    const key = join(directory.path, name);
    if (this.#copies.has(key)) return this.#copies.get(key);
    const copy = await this.#makeCopy(directory, name);
    this.#copies.set(key, copy);
    return copy;
  }

  async #makeCopy(directory: StoppedDirectory, name: StateName): Promise<Copy | undefined> {
    if (name === EMPTY)
      return { path: await mkdtemp(join(this.#scratch, 'state-')), tables: 'sound' };
    const path = await directory.copyOfState(name, this.#scratch);
    if (path === undefined) return undefined;
    return { path, tables: (await findDamagedTable(path)) === undefined ? 'sound' : 'damaged' };
  }

  async #applyLog(machine: VolumeShard, { log, path }: StoppedDirectory): Promise<void> {
    const group = log.groups.get(machine.shard);
    for (let next = machine.applied + 1; group !== undefined && next <= group.lastIndex();) {
      this.#signal.throwIfAborted();
      const entries = group.entries(next, group.lastIndex() + 1, APPLIED_BYTES);
      if (entries === 'compacted') throw new HoldfastError('INTERNAL', 'the log has a gap');
      const commands = entries.filter(({ kind, data }) => kind === 'normal' && data.length > 0);
      if (machine.apply(commands).length < commands.length) {
        const message = `the log in ${path} was written by a newer version of Holdfast; use that version`;
        throw new HoldfastError('NEWER_FORMAT', message);
      }
      await machine.settled();
      next += entries.length;
    }
  }

  /** The copies are not written back. */
  async close(): Promise<void> {
    for (const copy of this.#copies.values()) await (await copy?.store?.catch(() => {}))?.abandon();
  }
}

function ifDamaged(error: unknown): undefined {
  if (codeOf(error) === 'NEWER_FORMAT' || isWithheld(error)) throw error;
}

/** Raft's order of logs: by the term of the last entry, then by its index (section 5.4.1). */
function compareLogs(a: StoppedDirectory, b: StoppedDirectory, shard: ShardId): number {
  const endOf = ({ log }: StoppedDirectory): readonly [term: number, index: number] => {
    const group = log.groups.get(shard);
    return [Number(group?.term(group.lastIndex())) || 0, group?.lastIndex() ?? 0];
  };
  const [[termA, indexA], [termB, indexB]] = [endOf(a), endOf(b)];
  return termA - termB || indexA - indexB;
}

function isFollowedByLog({ directory, state }: Replica): boolean {
  const group = directory.log.groups.get(state.shard);
  return group !== undefined && state.applied >= group.firstIndex() - 1;
}

/** The index of the last entry that a replica has. */
function reachOf(replica: Replica): number {
  const { directory, state } = replica;
  const last = isFollowedByLog(replica) ? directory.log.groups.get(state.shard)?.lastIndex() : 0;
  return Math.max(state.applied, last ?? 0);
}

/** `best` is ahead in Raft's order of logs, so a longer log alone proves nothing. */
function isBetter(other: Replica, best: Replica): boolean {
  if (other.isSound !== best.isSound) return other.isSound;
  if (other.state.applied > reachOf(best)) return true;
  return damageOf(best) !== undefined && reachOf(other) >= reachOf(best);
}

function damageOf(replica: Replica): string | undefined {
  const { path, log } = replica.directory;
  if (!replica.isSound) return `the metadata in ${path} is damaged: files may be missing or old`;
  if (log.damage !== undefined)
    return `the log in ${path} is damaged, so the last changes may be missing (${log.damage})`;
  if (isFollowedByLog(replica)) return undefined;
  return `the metadata in ${path} ends before its log begins: later changes are missing`;
}
