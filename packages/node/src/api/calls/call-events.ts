/** Notes as events the changes that mounts, Docker, backup workers and commands make by the framed protocol. */
import type { EventOutbox } from '@holdfast/history/events/outbox';
import {
  bytesText,
  countText,
  type LastBackup,
  type LastVerification,
  type RemovedVolume,
  type VolumeNumber,
  type VolumeRecord,
} from '@holdfast/protocol';
import type { WireRequest, WireServer } from '@holdfast/wire';
import {
  createdVolume,
  eventOfAction,
  removedVolume,
  snapshotDeed,
  type UserAction,
} from '../../history/changes.ts';
import type { MapCache } from '../../membership/map-cache.ts';
import type { SystemShard } from '../../shards/system-shard.ts';

/** A call that has succeeded. Its header and answer have the shapes that registry-service.ts gives its method. */
interface Call<Header = never, Answer = never> {
  readonly header: Header;
  readonly answer: Answer;
  /** ISO 8601. */
  readonly calledAt: string;
  readonly nameOf: (volume: VolumeNumber) => string;
}

type Named = { readonly name: string };
type OfSnapshot = Named & { readonly volume: string };

const ACTIONS: Readonly<Record<string, (call: Call) => UserAction | undefined>> = {
  'registry.volume-create': ({ answer, calledAt }: Call<unknown, { volume: VolumeRecord }>) =>
    createdVolume(answer.volume, calledAt),
  'registry.volume-remove': ({ header, answer }: Call<Named, RemovedVolume>) =>
    removedVolume(header.name, answer),
  'registry.volume-attach': ({ header: { name } }: Call<Named>) => ({
    kind: 'volume.attached',
    did: `began to use volume '${name}'`,
    volume: name,
  }),
  'registry.volume-detach': ({ header: { name } }: Call<Named>) => ({
    kind: 'volume.detached',
    did: `stopped using volume '${name}'`,
    volume: name,
  }),
  'registry.snapshot-create': ({ header, answer }: Call<OfSnapshot, { snapshot: Named }>) =>
    snapshotDeed('snapshot.created', header.volume, answer.snapshot.name),
  'registry.snapshot-remove': ({ header }: Call<OfSnapshot>) =>
    snapshotDeed('snapshot.removed', header.volume, header.name),
  'registry.snapshot-rollback': ({ header }: Call<OfSnapshot>) =>
    snapshotDeed('volume.rolled-back', header.volume, header.name),
  'registry.backup-note': ({
    header,
    nameOf,
  }: Call<{ volume: VolumeNumber; backup: LastBackup }>) => {
    const [volume, { files, bytes, bytesSent }] = [nameOf(header.volume), header.backup];
    const sizes = `${countText(files, 'file')} with ${bytesText(bytes)}, ${bytesText(bytesSent)} sent`;
    return { kind: 'backup.done', did: `backed up volume '${volume}': ${sizes}`, volume };
  },
  'registry.verification-note': ({
    header: { repository, verification },
  }: Call<{ repository: string; verification: LastVerification }>) => ({
    kind: 'backup.verified',
    did: `verified the backups at ${repository}, and found ${countText(verification.problems, 'problem')}`,
  }),
  'registry.restore-end': ({ header, nameOf }: Call<{ volume: VolumeNumber; outcome: string }>) => {
    const volume = nameOf(header.volume);
    if (header.outcome !== 'done') return undefined;
    return { kind: 'volume.filled', did: `finished filling volume '${volume}'`, volume };
  },
};

/** By the part that a connection's greeting names. */
const CALLERS: Readonly<Record<string, string>> = {
  mount: 'A program in the mount',
  'volume-driver': 'Docker',
  'csi-driver': 'The CSI driver',
  'backup-worker': 'The backup worker',
};

/** What {@link notingChanges} works with. */
export interface CallEventParts {
  readonly wire: WireServer;
  readonly map: Pick<MapCache, 'peer'>;
  readonly systemShard: () => SystemShard | undefined;
  readonly outbox: EventOutbox;
}

/** The server, for methods whose successful calls are to become events. */
export function notingChanges(parts: CallEventParts): Pick<WireServer, 'handle' | 'connections'> {
  const { wire, map, systemShard, outbox } = parts;
  const nameOf = (volume: VolumeNumber): string =>
    systemShard()?.state.volume(volume)?.name ?? String(volume);
  const note = (action: UserAction, { peer, connection }: WireRequest): void => {
    const host = (peer.number === undefined ? undefined : map.peer(peer.number)?.name) ?? peer.name;
    const part = wire.partOf(connection) ?? '';
    const caller = Object.hasOwn(CALLERS, part) ? CALLERS[part] : 'A command';
    outbox.note(eventOfAction(action, `${caller} on ${host}`, host));
  };
  return {
    connections: wire.connections,
    handle(method, roles, shape, handler) {
      const actionOf = ACTIONS[method];
      if (actionOf === undefined) return wire.handle(method, roles, shape, handler);
      wire.handle(method, roles, shape, async (request) => {
        const calledAt = new Date().toISOString();
        const reply = await handler(request);
        const action = actionOf({
          header: request.header,
          answer: reply.header,
          calledAt,
          nameOf,
        } as Call);
        if (action !== undefined) note(action, request);
        return reply;
      });
    },
  };
}
