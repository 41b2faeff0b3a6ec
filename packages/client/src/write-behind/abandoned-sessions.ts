/** Tells the next mount daemon which sessions have changes that the change log had no room for. */
import { readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { SessionId, ShardId } from '@holdfast/protocol';

const NAME = /^abandoned\.(\d+)\.(\w+)$/;

/** An empty file for each session: a full tmpfs still takes these. */
export class AbandonedSessions {
  /** Those that earlier processes have noted. Their files stay, since this one may be killed too. */
  readonly found: readonly (readonly [ShardId, SessionId])[];
  readonly #directory: string | undefined;
  readonly #own = new Set<string>();

  /** Without a directory nothing is noted. */
  constructor(directory: string | undefined) {
    this.#directory = directory;
    this.found = (directory === undefined ? [] : readdirSync(directory)).flatMap((name) => {
      const [, shard, session] = NAME.exec(name) ?? [];
      return session === undefined ? [] : [[Number(shard) as ShardId, session as SessionId]];
    });
  }

  /** If this process is killed before {@link clear}, the session must not be continued. Never throws. */
  add(shard: ShardId, session: SessionId | undefined): void {
    if (this.#directory === undefined || session === undefined) return;
    const path = join(this.#directory, `abandoned.${shard}.${session}`);
    if (this.#own.has(path)) return;
    try {
      writeFileSync(path, '', { flag: 'wx', mode: 0o600 });
      this.#own.add(path);
    } catch {
      // An earlier process has noted it, or not even a name has room. The changes are sent all the same.
    }
  }

  /** The shards have all changes. */
  clear(): void {
    for (const path of this.#own) rmSync(path, { force: true });
    this.#own.clear();
  }
}
