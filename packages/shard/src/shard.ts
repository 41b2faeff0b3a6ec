/** A volume shard on this peer: `packages/metadata` over the state on disk. */
import type { AppliedEntry, StateMachine } from '@holdfast/consensus';
import { checkCommand, outcomeOf, shardLevel } from '@holdfast/metadata';
import {
  type Command,
  type CommandResult,
  checkStoredLevel,
  decode,
  HoldfastError,
  type OperationAnswer,
  type ShardId,
} from '@holdfast/protocol';
import type { LevelState } from '@holdfast/state-store';
import { type DigestMark, DigestMarks } from './integrity/state-comparison.ts';
import { whyInvalid } from './invalid-entries.ts';

/**
 * Called right after each command that changed something was applied here. Each step of a batch is
 * reported like a command of its own. Refused and repeated commands are not reported. `index`: of the log's entry.
 */
export type AppliedListener = (command: Command, answer: OperationAnswer, index: number) => void;

/** A volume shard on one replica: the metadata state machine over the shard's part of the store. */
export class VolumeShard implements StateMachine {
  readonly state: LevelState;
  readonly #listeners = new Set<AppliedListener>();
  readonly #installListeners: (() => void)[] = [];
  readonly #marks = new DigestMarks();
  #installs = 0;

  constructor(state: LevelState) {
    this.state = state;
  }

  get shard(): ShardId {
    return this.state.shard;
  }

  get applied(): number {
    return this.state.applied;
  }

  /**
   * Listens for applied commands, and returns a function that unsubscribes. A listener must not
   * throw.
   */
  onApplied(listener: AppliedListener): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /**
   * Listens for the installation of a whole new state. The commands that it skips are not reported.
   * A listener must not throw.
   */
  onInstalled(listener: () => void): void {
    this.#installListeners.push(listener);
  }

  apply(entries: readonly AppliedEntry[]): readonly CommandResult[] {
    const results: CommandResult[] = [];
    let bytes = 0;
    for (const { data, index } of entries) {
      const result = this.#applyOne(data, index);
      if (result === undefined) break;
      this.#marks.applied(index, () => this.state.digest);
      results.push(result);
      bytes += data.byteLength;
    }
    const last = entries[results.length - 1];
    if (last !== undefined) this.state.setApplied(last.index, bytes);
    return results;
  }

  refusalOf(data: Uint8Array): CommandResult | undefined {
    return whyInvalid(data, (command) => checkCommand(command, () => shardLevel(this.state)));
  }

  /** The feature level in force; undefined while the state is damaged. */
  get level(): number | undefined {
    try {
      return this.state.isInvalid ? undefined : shardLevel(this.state);
    } catch (error) {
      if (error instanceof HoldfastError && error.code === 'CORRUPT') return undefined;
      throw error;
    }
  }

  /** Throws NEWER_FORMAT if the state is at a feature level that this build does not support. */
  checkLevel(): void {
    checkStoredLevel(`the state of shard ${this.shard}`, this.level ?? 1);
  }

  /** Grows whenever the state is replaced. Anything that was read across such a change is stale. */
  get installs(): number {
    return this.#installs;
  }

  /** Returns undefined, and changes nothing, if this build does not know the entry. Its leader has found it valid. */
  #applyOne(data: Uint8Array, index: number): CommandResult | undefined {
    let command: Command;
    try {
      command = decode<Command>(data);
    } catch {
      return undefined;
    }
    const { result, isRepeated, steps } = this.#outcomeOf(command);
    // The shape is checked first, so it need be checked again only after this refusal.
    if (!result.ok && result.code === 'BAD_REQUEST' && whyInvalid(data, checkCommand))
      return undefined;
    if (!result.ok || isRepeated) return result;
    for (const { timeNs, operation, answer } of steps ?? [])
      this.#notify({ ...command, timeNs, operation }, answer, index);
    const isOnlySteps = command.operation.op === 'batch' && steps !== undefined;
    if (!isOnlySteps) this.#notify(command, result.answer, index);
    return result;
  }

  #notify(command: Command, answer: OperationAnswer, index: number): void {
    for (const listener of this.#listeners) listener(command, answer, index);
  }

  /** An undecodable record fails only the commands that need it. The rest stays usable. */
  #outcomeOf(command: Command): ReturnType<typeof outcomeOf> {
    try {
      return outcomeOf(this.state, command);
    } catch (error) {
      const isDamage = error instanceof HoldfastError && error.code === 'CORRUPT';
      if (!isDamage || this.state.isInvalid) throw error;
      const { code, message } = error;
      return { result: { ok: false, code, message }, isRepeated: false };
    }
  }

  /** See LevelStore.verify. */
  verify(): Promise<void> {
    return this.state.verify();
  }

  /** For comparison with other replicas, the present state last. */
  digests(): readonly DigestMark[] {
    return this.state.isInvalid ? [] : [...this.#marks.all(), [this.applied, this.state.digest]];
  }

  forget(): void {
    this.#marks.clear();
    this.state.forget();
  }

  settled(): Promise<void> {
    return this.state.settled();
  }

  flushed(): Promise<number> {
    return this.state.flushed();
  }

  wholeState(): AsyncIterable<Uint8Array> {
    return this.state.wholeState();
  }

  async install(
    meta: { readonly index: number },
    stream: AsyncIterable<Uint8Array>,
  ): Promise<void> {
    this.#marks.clear();
    this.#installs++;
    await this.state.install(meta.index, stream);
    this.#installs++;
    this.checkLevel();
    for (const listener of this.#installListeners) listener();
  }
}
