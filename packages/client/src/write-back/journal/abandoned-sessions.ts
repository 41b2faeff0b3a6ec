/** Marks the sessions whose changes the change log lacks, for the next mount daemon. */
import { readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { SessionId, ShardId } from '@holdfast/protocol';

/** Replaces the shard's number in a file name that applies to all shards. */
const ALL_SHARDS = 'all';

/** Each mark is an empty file, which even a full tmpfs accepts. */
export class AbandonedSessions {
  readonly #directory: string | undefined;
  /** Names of the permanent marks. Their files stay, since this process may be killed too. */
  readonly #final: Set<string>;
  readonly #own = new Set<string>();

  /** Without a directory, nothing is written. */
  constructor(directory: string | undefined) {
    this.#directory = directory;
    this.#final = new Set(directory === undefined ? [] : readdirSync(directory));
  }

  /** Whether this process must not continue a session. */
  has(shard: ShardId, session: SessionId): boolean {
    return this.#final.has(nameOf(shard, session)) || this.#final.has(nameOf(ALL_SHARDS, session));
  }

  /** Permanently marks a session as abandoned, with all shards. Never throws. */
  addForGood(session: SessionId): void {
    const name = nameOf(ALL_SHARDS, session);
    this.#final.add(name);
    this.#make(name);
  }

  /** If this process is killed before {@link clear}, the session must not be continued. Never throws. */
  add(shard: ShardId, session: SessionId | undefined): void {
    if (session === undefined) return;
    const name = nameOf(shard, session);
    if (!this.#own.has(name) && this.#make(name)) this.#own.add(name);
  }

  /** Removes the marks of {@link add}, once no change is missing any more. */
  clear(): void {
    for (const name of this.#own) rmSync(join(this.#directory as string, name), { force: true });
    this.#own.clear();
  }

  /** Returns whether this call has created the file. */
  #make(name: string): boolean {
    if (this.#directory === undefined) return false;
    try {
      writeFileSync(join(this.#directory, name), '', { flag: 'wx', mode: 0o600 });
      return true;
    } catch {
      // An earlier process made the mark, or not even a name fits. The changes are sent anyway.
      return false;
    }
  }
}

function nameOf(shard: ShardId | typeof ALL_SHARDS, session: SessionId): string {
  return `abandoned.${shard}.${session}`;
}
