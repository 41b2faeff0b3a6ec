/** Answers a call of the table, whichever door it came by: the caller's rights, the handler, the event. */
import type { Answerer } from '@holdfast/api/call';
import { closed, type RightLookups } from '@holdfast/api/rights/right';
import type { NamedCall } from '@holdfast/api/table';
import type { EventOutbox } from '@holdfast/history/events/outbox';
import { HoldfastError, type VolumeNumber, volumesWithTrash } from '@holdfast/protocol';
import type { MapCache } from '@holdfast/shard/system/map-cache';
import type { Registry } from '@holdfast/shard/system/registry';
import type { SpaceSurvey } from '../space/space-survey.ts';
import type { ApiHandlers, CallContext } from './handlers.ts';

/** What {@link CallDispatcher} works with. */
export interface DispatcherParts {
  readonly registry: Pick<Registry, 'assertLeader' | 'read' | 'view'>;
  readonly map: Pick<MapCache, 'current'>;
  readonly space: Pick<SpaceSurvey, 'list'>;
  /** By this peer's replica of the registry. */
  readonly volumeName: (volume: VolumeNumber) => string | undefined;
  readonly outbox: Pick<EventOutbox, 'note'>;
}

/** A call as a door hands it over. The door has checked the caller's role and the shape of the request. */
export interface DoorCall extends CallContext {
  readonly request: Record<string, unknown>;
  /** The subject of the sentence of an event, such as "Docker on h1", and the host that it is about by default. */
  readonly author: () => { readonly by: string; readonly host?: string };
}

type AnyHandler = (request: object, context: CallContext) => unknown;

/** There is one on each peer. */
export class CallDispatcher {
  readonly #handlers: ApiHandlers;
  readonly #parts: DispatcherParts;

  constructor(handlers: ApiHandlers, parts: DispatcherParts) {
    this.#handlers = handlers;
    this.#parts = parts;
  }

  /** Throws FORBIDDEN, NOT_LEADER, and the handler's errors. */
  async answer(row: NamedCall, call: DoorCall): Promise<unknown> {
    const { request, isWire, caller } = call;
    const { rights } = caller;
    const pass = (passed = request): Promise<unknown> => this.#handle(row, passed, call);
    if (rights === undefined) return pass();
    if (row.right === undefined)
      throw closed(isWire ? `${row.wire?.method}` : `${row.http?.route}`);
    return row.right({ request, rights, isWire, pass, ...this.#lookups(isWire) }).catch(hideClones);
  }

  async #handle(row: NamedCall, request: DoorCall['request'], call: DoorCall): Promise<unknown> {
    const { map, volumeName, outbox } = this.#parts;
    const [calledAt, peers] = [new Date().toISOString(), map.current?.peers];
    if (call.isWire && row.wire !== undefined) await this.#admit(row.wire.by, call.signal);
    const handler = Reflect.get(this.#handlers[row.family], row.name) as AnyHandler;
    const answer = await handler(request, call);
    const action = row.event?.({
      request,
      answer,
      calledAt,
      peerName: (peer) => peers?.find(({ number }) => number === peer)?.name ?? String(peer),
      volumeName: (volume) => volumeName(volume) ?? String(volume),
    });
    if (action === undefined) return answer;
    const { did, ...about } = action;
    const { by, host } = call.author();
    outbox.note({ ...about, level: 'info', text: `${by} ${did}.`, by, host: about.host ?? host });
    return answer;
  }

  async #admit(by: Answerer, signal: AbortSignal): Promise<void> {
    const { registry } = this.#parts;
    if (by === 'leader') registry.assertLeader();
    if (by !== 'confirmed-leader') return;
    await registry.read();
    if (signal.aborted) throw new HoldfastError('EINTR');
  }

  #lookups(isWire: boolean): RightLookups {
    const { registry, space } = this.#parts;
    return {
      volumeNames: async () => {
        if (isWire) {
          const state = await registry.read();
          return (volume) => state.volume(volume)?.name;
        }
        const all = await volumesWithTrash((view) => registry.view({ view }));
        return (volume) => all.find(({ number }) => number === volume)?.name;
      },
      knownVolumes: async () => (await space.list().catch(() => ({ volumes: [] }))).volumes,
    };
  }
}

/** The refusal to remove a volume with clones names them, and they may be of others. */
function hideClones(error: unknown): never {
  if (!(error instanceof HoldfastError && 'clones' in error.detail)) throw error;
  throw new HoldfastError('EBUSY', 'the volume has clones that show its data: remove them first');
}
