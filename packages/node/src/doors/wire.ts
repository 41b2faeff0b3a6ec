/** Makes methods of the framed protocol from the table of calls. */
import { ALL_CALLS } from '@holdfast/api/table';
import type { CallDispatcher } from '@holdfast/control/calls/dispatcher';
import type { MapCache } from '@holdfast/shard/system/map-cache';
import type { WireRequest, WireServer } from '@holdfast/wire';
import { shapeOf } from '@holdfast/wire/shape';
import { z } from 'zod';

/** By the part that a connection's greeting names. */
const AUTHORS: ReadonlyMap<string | undefined, string> = new Map([
  ['mount', 'A program in the mount'],
  ['volume-driver', 'Docker'],
  ['csi-driver', 'The CSI driver'],
  ['backup-worker', 'The backup worker'],
]);

/** Adds one for each call that has a method. It also tells every connection of newer maps, by the notice `map.epoch`. */
export function serveCalls(
  server: WireServer,
  dispatcher: Pick<CallDispatcher, 'answer'>,
  map: Pick<MapCache, 'peer' | 'onChange'>,
): void {
  const authorOf = ({ peer, connection }: WireRequest) => {
    const host = (peer.number === undefined ? undefined : map.peer(peer.number)?.name) ?? peer.name;
    return { by: `${AUTHORS.get(server.partOf(connection)) ?? 'A command'} on ${host}`, host };
  };
  for (const row of ALL_CALLS) {
    if (row.wire === undefined) continue;
    const roles = row.roles.filter((role) => role !== 'viewer');
    // Not strict, since a newer build may say more.
    server.handle(row.wire.method, roles, shapeOf(z.object(row.request)), async (asked) => ({
      header: await dispatcher.answer(row, {
        request: asked.header,
        caller: asked.peer,
        isWire: true,
        signal: asked.signal,
        author: () => authorOf(asked),
      }),
    }));
  }
  map.onChange(({ epoch }) => {
    for (const connection of server.connections) connection.notify('map.epoch', { epoch });
  });
}
