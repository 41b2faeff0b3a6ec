/** Notes as events when hosts go down and come back. */
import type { NewEvent } from '@holdfast/history/events/event';
import type { EventOutbox } from '@holdfast/history/events/outbox';
import type { PeerNumber, PeerRecord, PeerState } from '@holdfast/protocol';
import type { MapCache } from '@holdfast/shard/system/map-cache';
import type { Registry } from '@holdfast/shard/system/registry';
import { probeBriefly } from '../health/closed-ports.ts';

/** Milliseconds between two looks whether a slow peer is still there. */
const AGAIN_MS = 5_000;

const STATES: Readonly<Record<PeerState | 'slow', readonly [NewEvent['level'], string]>> = {
  up: ['info', 'is up'],
  slow: ['warning', 'runs, but sends no heartbeats in time: it is overloaded or paused'],
  down: ['warning', 'is down: its heartbeats have stopped'],
  draining: ['info', 'is being emptied'],
  out: ['warning', 'is out: other hosts get its data, where there are enough'],
};

/** From now on, while this peer leads the system shard. A host whose peer still takes connections is not called down. */
export function noteHostStates({
  map,
  registry,
  outbox,
}: {
  readonly map: MapCache;
  readonly registry: Pick<Registry, 'isLeader'>;
  readonly outbox: EventOutbox;
}): void {
  /** The last change of each peer that was to be told. */
  const latest = new Map<PeerNumber, PeerRecord>();
  const tell = async (peer: PeerRecord, said?: 'slow'): Promise<void> => {
    const { name, grpcAddress } = peer;
    const isSlow = peer.state === 'down' && (await probeBriefly(grpcAddress)) === undefined;
    const state = isSlow ? 'slow' : peer.state;
    const [level, text] = STATES[state];
    const event = { kind: `host.${state}`, level, text: `Host ${name} ${text}.`, host: name };
    if (state !== said) outbox.note({ ...event, topic: `host ${name}` });
    if (!isSlow) return;
    setTimeout(() => {
      const isStill = latest.get(peer.number) === peer && map.peer(peer.number)?.state === 'down';
      if (isStill) inTurn(peer, 'slow');
    }, AGAIN_MS).unref();
  };
  /** A host's events keep their order, though one may wait for a probe. */
  const turns = new Map<PeerNumber, Promise<void>>();
  const inTurn = (peer: PeerRecord, said?: 'slow'): void => {
    const next = () => tell(peer, said);
    turns.set(peer.number, turns.get(peer.number)?.then(next) ?? next());
  };
  let before: readonly PeerRecord[] = map.current?.peers ?? [];
  map.onChange(({ peers }) => {
    for (const peer of registry.isLeader ? peers : []) {
      const was = before.find(({ number }) => number === peer.number)?.state;
      if (was === undefined || was === peer.state) continue;
      latest.set(peer.number, peer);
      inTurn(peer);
    }
    before = peers;
  });
}
