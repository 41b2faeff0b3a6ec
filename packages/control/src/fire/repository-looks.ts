/** Looks whether backups are still in their repository. It only lists names, so it needs neither a password nor a lock. */
import { readFile } from 'node:fs/promises';
import { storeOfBucket } from '@holdfast/cold-tier/objects/chunk-bucket';
import { directoryOf, isInsideCluster } from '@holdfast/durable/inside-cluster';
import {
  type BucketAccess,
  codeOf,
  HoldfastError,
  isDead,
  LIMITS,
  membersOf,
  type PeerRecord,
  type RepositoryRecord,
  SYSTEM_SHARD,
} from '@holdfast/protocol';
import { type Peers, RPC, type RpcServer } from '@holdfast/rpc';
import { Semaphore, withDeadline } from '@holdfast/runtime';
import type { MapCache } from '@holdfast/shard/system/map-cache';
import type { SystemShard } from '@holdfast/shard/system/system-shard';
import { shapeOf } from '@holdfast/wire/shape';
import { z } from 'zod';
import type { PlaceLook } from './losses.ts';

declare module '@holdfast/rpc' {
  interface RpcAnswers {
    repository: PlaceLook;
  }
}

const QUESTION = z.strictObject({
  place: z.string().max(1_024),
  ids: z.array(z.string().max(64)).max(4 * LIMITS.volumesMax),
});
type Question = z.infer<typeof QUESTION>;

/** Milliseconds for a look, and what the call to another peer adds. */
const LOOK_MS = 8_000;
const CALL_MS = 1_000;
/** Without any of these, no backup can be restored. */
const NEEDED_FOLDERS = ['keys/', 'index/', 'data/'];
const SNAPSHOTS = 'snapshots/';
const UNCHECKED: PlaceLook = { state: 'unchecked', found: [] };

/** What {@link RepositoryLooks} works with. */
export interface RepositoryLooksParts {
  readonly self: number;
  readonly map: Pick<MapCache, 'current'>;
  readonly peers: Peers;
  readonly rpc: RpcServer;
  readonly systemShard: () => SystemShard | undefined;
}

/** Looks from this peer, and asks others to. It must be made before the peer's RPC server listens. */
export class RepositoryLooks {
  readonly #parts: RepositoryLooksParts;
  /** A dead network mount holds the thread of each call, and the peer has only a few. */
  readonly #directories = new Semaphore(1);

  constructor(parts: RepositoryLooksParts) {
    this.#parts = parts;
    parts.rpc.handle(RPC.repository, ['node'], shapeOf(QUESTION), ({ request }) =>
      this.#lookHere(request),
    );
  }

  /** Which of these backups a place has. `known`: the repository there, if the cluster has it by name. Never rejects. */
  async look(question: Question, known: RepositoryRecord | undefined): Promise<PlaceLook> {
    const map = this.#parts.map.current;
    const all = map?.peers ?? [];
    const named = all.filter(({ name }) => known?.hosts.includes(name));
    if (directoryOf(question.place) !== undefined) {
      const asked = named.length > 0 ? named : all;
      return merged(await Promise.all(asked.map((peer) => this.#ask(peer, question))));
    }
    if (known === undefined) return UNCHECKED;
    // Only voters have the credentials. One of them may be cut off from the store, so a second is tried.
    const voters = membersOf(map, SYSTEM_SHARD);
    const able = [...new Set([...named, ...all])].filter(
      ({ number }) => voters.includes(number) && !isDead(map, number),
    );
    const answers = able.slice(0, 2).map((peer) => () => this.#ask(peer, question));
    for (const answer of answers) {
      const look = await answer();
      if (look.state !== 'unchecked') return look;
    }
    return UNCHECKED;
  }

  async #ask({ number }: PeerRecord, question: Question): Promise<PlaceLook> {
    const { self, map, peers } = this.#parts;
    try {
      if (number === self) return await this.#lookHere(question);
      if (isDead(map.current, number)) return UNCHECKED;
      const how = { deadlineMs: LOOK_MS + CALL_MS };
      return await peers.to(number).call(RPC.repository, question, how);
    } catch {
      return UNCHECKED; // 'holdfast backup repo check' tells why
    }
  }

  #lookHere({ place, ids }: Question): Promise<PlaceLook> {
    const look = async (signal: AbortSignal): Promise<PlaceLook> => {
      if (await isInsideCluster(place)) return { state: 'inside', found: [] };
      const present = await backupsIn(await this.#accessTo(place), signal);
      return { state: 'listed', found: ids.filter((id) => present.has(id)) };
    };
    return withDeadline('the repository', LOOK_MS, (signal) =>
      directoryOf(place) === undefined
        ? look(signal)
        : this.#directories.run(() => look(signal), { signal }),
    );
  }

  async #accessTo(place: string): Promise<BucketAccess> {
    if (directoryOf(place) !== undefined) return { place, credentials: {} };
    const state = this.#parts.systemShard()?.state;
    const known = state?.repositories.find((one) => one.place === place);
    const access = known && state?.repositoryAccess(known.name);
    if (access === undefined)
      throw new HoldfastError('NOT_FOUND', 'this peer knows no repository there');
    const bundle = place.startsWith('s3:') ? process.env['AWS_CA_BUNDLE'] : undefined;
    const ca = access.repository.ca ?? (bundle ? await readFile(bundle, 'utf8') : undefined);
    return { ...access.repository, ...(ca && { ca }), credentials: access.secrets.credentials };
  }
}

/** The ids of all backups. None if the repository is missing, or a whole part of it. Throws the store's other errors. */
async function backupsIn(access: BucketAccess, signal: AbortSignal): Promise<Set<string>> {
  const store = storeOfBucket(access);
  const hasAny = async (folder: string): Promise<boolean> => {
    for await (const _ of store.list(folder, signal)) return true;
    return false;
  };
  const ids = new Set<string>();
  try {
    if ((await store.size('config', signal)) === undefined) return ids;
    for (const folder of NEEDED_FOLDERS) if (!(await hasAny(folder))) return ids;
    for await (const { key } of store.list(SNAPSHOTS, signal)) ids.add(key.slice(SNAPSHOTS.length));
  } catch (error) {
    if (codeOf(error) !== 'NOT_FOUND') throw error;
  }
  return ids;
}

/** Each host may have another directory at a path. A backup is there if any of them has it outside the cluster. */
function merged(looks: readonly PlaceLook[]): PlaceLook {
  const found = [...new Set(looks.flatMap((look) => look.found))];
  const state = (['inside', 'unchecked', 'listed'] as const).find((one) =>
    looks.some((look) => look.state === one),
  );
  return { state: state ?? 'unchecked', found };
}
