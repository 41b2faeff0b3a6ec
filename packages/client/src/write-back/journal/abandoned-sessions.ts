/** Tells the next mount daemon which sessions have changes that the change log lacks. */
import { readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { SessionId, ShardId } from '@holdfast/protocol';

/** In a name, in place of a shard's number. */
const ALL_SHARDS = 'all';

/** An empty file for each session: a full tmpfs still takes these. */
export class AbandonedSessions {
  readonly #directory: string | undefined;
  /** Names of those that hold for good. Their files stay, since this process may be killed too. */
  readonly #final: Set<string>;
  readonly #own = new Set<string>();

  /** Without a directory nothing is noted. */
  constructor(directory: string | undefined) {
    this.#directory = directory;
    this.#final = new Set(directory === undefined ? [] : readdirSync(directory));
  }

  /** Whether this process must not continue a session. */
  has(shard: ShardId, session: SessionId): boolean {
    return this.#final.has(nameOf(shard, session)) || this.#final.has(nameOf(ALL_SHARDS, session));
  }

  /** Nobody must continue the session, with any shard. Never throws. */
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

  /** The shards have all changes. */
  clear(): void {
    for (const name of this.#own) rmSync(join(this.#directory as string, name), { force: true });
    this.#own.clear();
  }

  /** False: this call has made no file. */
  #make(name: string): boolean {
    if (this.#directory === undefined) return false;
    try {
      writeFileSync(join(this.#directory, name), '', { flag: 'wx', mode: 0o600 });
      return true;
    } catch {
      // An earlier process has noted it, or not even a name has room. The changes are sent all the same.
      return false;
    }
  }
}

function nameOf(shard: ShardId | typeof ALL_SHARDS, session: SessionId): string {
  return `abandoned.${shard}.${session}`;
}
