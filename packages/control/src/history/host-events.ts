/** Notes as events when hosts go down and come back. */
import type { NewEvent } from '@holdfast/history/events/event';
import type { EventOutbox } from '@holdfast/history/events/outbox';
import type { PeerRecord, PeerState } from '@holdfast/protocol';
import type { MapCache } from '@holdfast/shard/system/map-cache';
import type { Registry } from '@holdfast/shard/system/registry';

const STATES: Readonly<Record<PeerState, readonly [NewEvent['level'], string]>> = {
  up: ['info', 'is up'],
  down: ['warning', 'is down: its heartbeats have stopped'],
  draining: ['info', 'is being emptied'],
  out: ['warning', 'is out: other hosts get its data, where there are enough'],
};

/** From now on, while this peer leads the system shard. */
export function noteHostStates({
  map,
  registry,
  outbox,
}: {
  readonly map: MapCache;
  readonly registry: Pick<Registry, 'isLeader'>;
  readonly outbox: EventOutbox;
}): void {
  let before: readonly PeerRecord[] = map.current?.peers ?? [];
  map.onChange(({ peers }) => {
    for (const { number, name, state } of registry.isLeader ? peers : []) {
      const was = before.find((peer) => peer.number === number)?.state;
      if (was === undefined || was === state) continue;
      const [level, text] = STATES[state];
      outbox.note({
        kind: `host.${state}`,
        level,
        text: `Host ${name} ${text}.`,
        host: name,
        topic: `host ${name}`,
      });
    }
    before = peers;
  });
}
