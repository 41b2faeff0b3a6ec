/**
 * Has the host of a block volume freeze its file system for a snapshot. Peers cannot call a host, so the host keeps asking the
 * leader of the system shard, which has the requests in its memory. A request that is lost costs only the freeze.
 */
import { randomUUID } from 'node:crypto';
import { EventEmitter, once } from 'node:events';
import {
  FREEZE_MS_MAX,
  type FreezeRequest,
  type ImageReport,
  SYSTEM_SHARD,
  type VolumeNumber,
  type VolumeRecord,
} from '@holdfast/protocol';
import { RPC, type RpcServer } from '@holdfast/rpc';
import { type ShardCallerOptions, withLeader } from '@holdfast/shard/calls/shard-calls';
import type { Registry } from '@holdfast/shard/system/registry';
import { shapeOf } from '@holdfast/wire/shape';
import { z } from 'zod';

/** Milliseconds that a host's question waits for news. */
const POLL_MS = 4_000;
/** Milliseconds for a host to learn of a request. After them it counts as away. */
const HEARD_MS = 3_000;
/** Likewise for its mount, which by then has had those too. */
const MOUNT_HEARD_MS = 1_000;
/** Milliseconds for it to write back its page cache and freeze. A caller's patience of 30 s must cover this and the snapshot. */
const FROZEN_MS = 15_000;
/** Milliseconds to find the leader, and for a call beyond what it waits for. */
const CALL_MS = 2_000;

interface PendingFreeze extends FreezeRequest {
  readonly hosts: readonly string[];
  readonly timer: NodeJS.Timeout;
  /** No driver has answered, so the host's mount is asked to write the file system back. */
  isForMount: boolean;
  isHeard: boolean;
  isMet: boolean;
}

/** The freezes that are wanted now, on the leader of the system shard. */
export class FreezeRequests {
  readonly #requests = new Map<string, PendingFreeze>();
  readonly #changes = new EventEmitter().setMaxListeners(0);

  /** Asks the hosts that use a volume. Resolves to true when one has frozen it, and to false when none does so in time. */
  async ask({ id, volume }: FreezeRequest, hosts: readonly string[]): Promise<boolean> {
    this.end(id);
    const timer = setTimeout(() => this.end(id), FROZEN_MS + FREEZE_MS_MAX).unref();
    const request = { id, volume, hosts, timer, isForMount: false, isHeard: false, isMet: false };
    this.#requests.set(id, request);
    this.#changes.emit('change');
    const [heard, frozen] = [AbortSignal.timeout(HEARD_MS), AbortSignal.timeout(FROZEN_MS)];
    await this.#until(() => request.isHeard, heard);
    if (!request.isHeard) {
      request.isForMount = true;
      this.#changes.emit('change');
      await this.#until(() => request.isHeard, AbortSignal.timeout(MOUNT_HEARD_MS));
    }
    if (request.isHeard) await this.#until(() => request.isMet, frozen);
    const isFrozen = request.isMet && !request.isForMount;
    if (!isFrozen) this.end(id);
    return isFrozen;
  }

  /** Lets the host thaw. */
  end(id: string): void {
    clearTimeout(this.#requests.get(id)?.timer);
    if (this.#requests.delete(id)) this.#changes.emit('change');
  }

  /** A host tells which requests it knows of and which it has met. Resolves to all that are for it, when they differ or after 4 s. */
  async poll(report: ImageReport): Promise<FreezeRequest[]> {
    const { host, volumes, known, met, onlyFlushes = false } = report;
    const ofHost = (): PendingFreeze[] =>
      [...this.#requests.values()].filter(
        ({ hosts, isForMount }) => hosts.includes(host) && isForMount === onlyFlushes,
      );
    const wanted = (): PendingFreeze[] => ofHost().filter(({ volume }) => volumes.includes(volume));
    for (const request of wanted()) {
      request.isHeard ||= known.includes(request.id);
      request.isMet ||= met.includes(request.id);
    }
    if (known.length > 0) this.#changes.emit('change');
    const differs = (): boolean =>
      wanted().length !== known.length || wanted().some(({ id }) => !known.includes(id));
    // The host may have mounted a volume since its report, so any new request makes it report again.
    const earlier = new Set(ofHost());
    const hasNew = (): boolean => ofHost().some((request) => !earlier.has(request));
    await this.#until(() => differs() || hasNew(), AbortSignal.timeout(POLL_MS));
    return wanted().map(({ id, volume }) => ({ id, volume }));
  }

  async #until(holds: () => boolean, signal: AbortSignal): Promise<void> {
    while (!holds() && !signal.aborted)
      await once(this.#changes, 'change', { signal }).catch(() => {});
  }
}

const REQUEST = z.strictObject({
  shard: z.literal(SYSTEM_SHARD),
  id: z.uuid(),
  volume: z.custom<VolumeNumber>(Number.isSafeInteger),
  /** None: the request is over. */
  hosts: z.array(z.string()).readonly(),
});
type FreezeCall = z.infer<typeof REQUEST>;

interface FreezeLeader {
  readonly registry: Pick<Registry, 'assertLeader'>;
  readonly freezes: FreezeRequests;
}

async function answer(
  { registry, freezes }: FreezeLeader,
  request: FreezeCall,
): Promise<{ isFrozen: boolean }> {
  registry.assertLeader();
  if (request.hosts.length > 0) return { isFrozen: await freezes.ask(request, request.hosts) };
  freezes.end(request.id);
  return { isFrozen: false };
}

/** Lets other peers ask for freezes. */
export function serveFreezes(server: RpcServer, leader: FreezeLeader): void {
  server.handle(RPC.freeze, ['node'], shapeOf(REQUEST), ({ request }) => answer(leader, request));
}

/** Runs the step that takes a snapshot. A block volume that is in use is frozen meanwhile, if its host answers. */
export type WhileFrozen = <T>(volume: VolumeRecord, step: () => Promise<T>) => Promise<T>;

/** Makes a {@link WhileFrozen} for any peer. `onUnfrozen` is told of each snapshot that is taken without a freeze. */
export function freezer(
  caller: ShardCallerOptions,
  leader: FreezeLeader,
  onUnfrozen: (volume: VolumeRecord) => void,
): WhileFrozen {
  const call = (request: FreezeCall): Promise<boolean> =>
    withLeader(caller, request, {
      here: () => answer(leader, request),
      path: RPC.freeze,
      tryMs: FROZEN_MS + CALL_MS,
      waitMs: CALL_MS,
    }).then(
      ({ isFrozen }) => isFrozen,
      // The host thaws by itself when it hears nothing.
      () => false,
    );
  return async (record, step) => {
    const { number: volume, policy, attachedTo: hosts } = record;
    if (policy.type !== 'block' || hosts.length === 0) return step();
    const request = { shard: SYSTEM_SHARD, id: randomUUID(), volume };
    if (!(await call({ ...request, hosts }))) onUnfrozen(record);
    try {
      return await step();
    } finally {
      await call({ ...request, hosts: [] });
    }
  };
}
