/** The lines of a host's log that become events, and their sentences. They name no files, because viewers read them. */
import type { EventFields, Log } from '@holdfast/runtime';
import { type NewEvent, sentence } from './event.ts';
import type { EventOutbox } from './outbox.ts';

/** The fields of a line as text. `here` is the host that logs it, and `why` its error or reason. */
type Words = Readonly<Record<string, string>>;
type Wording = readonly [NewEvent['level'], (words: Words) => string];

/** Of the mount and the volume driver. */
const OF_CLIENTS: Readonly<Record<string, Wording>> = {
  'mount.served': ['info', ({ here }) => `the mount of ${here} has started`],
  'worker.failing': [
    'warning',
    ({ here, worker }) => `the background worker '${worker}' keeps failing on ${here}`,
  ],
  'changes.lost': [
    'error',
    ({ here, volume }) => `${here} has lost changes of volume '${volume}' that were not synced`,
  ],
  'changes.damaged': [
    'error',
    ({ here }) =>
      `changes that were not synced were damaged in the memory of ${here}, and are lost`,
  ],
  'pages.lost': [
    'error',
    ({ here, volume }) => `${here} could not write mapped pages back to volume '${volume}'`,
  ],
  'volume.stale': [
    'error',
    ({ here, volume }) =>
      `programs on ${here} have stale files of volume '${volume}' open, and need a restart`,
  ],
  'shared-memory.refused': [
    'warning',
    ({ here, volume }) =>
      `a program on ${here} was refused a database in volume '${volume}' that another host has open`,
  ],
  'server.refused': [
    'warning',
    ({ here, database, volume }) =>
      `a second ${database} server on ${here} was refused the files of volume '${volume}', which another container's server has: run one replica, and stop the old one before the new one starts`,
  ],
  'container.killed': [
    'warning',
    ({ here, container, volume, why }) =>
      `container ${container} on ${here}, which uses volume '${volume}', was killed: ${why}`,
  ],
  'image.grown': ['info', ({ here, volume }) => `${here} has grown block volume '${volume}'`],
  'image.not-grown': [
    'warning',
    ({ here, volume }) => `${here} has failed to grow block volume '${volume}'; its log says why`,
  ],
  'image.thawed-early': [
    'warning',
    ({ here, volume }) =>
      `${here} has thawed block volume '${volume}' before its snapshot was confirmed, which may show it as a power cut would`,
  ],
  'volume.detached': [
    'error',
    ({ here, volume }) =>
      `${here} has lost volume '${volume}', or its file system has failed; 'holdfast volume attach' shows it again`,
  ],
  'image.grows-later': [
    'warning',
    ({ here, volume }) =>
      `${here} may not grow block volume '${volume}' while it is mounted; it grows at its next attach`,
  ],
  'container.stranded': [
    'error',
    ({ here, container, volume }) =>
      `container ${container} on ${here} needs a restart to get volume '${volume}' back`,
  ],
};

const OF_PEERS: Readonly<Record<string, Wording>> = {
  'cluster.founded': ['info', ({ here }) => `the cluster was founded on ${here}`],
  'snapshot.not-frozen': [
    'warning',
    ({ volume }) =>
      `the host of block volume '${volume}' did not freeze it for a snapshot, which may lack what was not synced`,
  ],
  'peer.started': ['info', ({ here }) => `the peer of ${here} has started`],
  'peer.stopping': ['info', ({ here }) => `the peer of ${here} is stopping`],
  'peer.failed': ['error', ({ here, why }) => `the peer of ${here} has failed: ${why}`],
  'certificate.issued': [
    'info',
    ({ name, role }) => `host ${name} has joined the cluster with the role ${role}`,
  ],
  'certificate.unrenewed': [
    'warning',
    ({ here, why }) => `the certificate of ${here} could not be renewed: ${why}`,
  ],
  'disk.failed': ['error', ({ here, why }) => `the disk of ${here} has failed: ${why}`],
  'disk.out': ['error', ({ here, path, why }) => `the disk ${path} of ${here} is out: ${why}`],
  'disk.changed': ['info', ({ here, path, state }) => `the disk ${path} of ${here} is ${state}`],
  'chunk.damaged': ['warning', ({ here }) => `the disk of ${here} has returned damaged data`],
  'metadata.damaged': ['warning', ({ here }) => `${here} has found its metadata damaged`],
  'shard.leaves-slow-disk': [
    'warning',
    ({ here }) => `${here} has handed a shard to another host, because its disk is slow`,
  ],
  'shard.leaves-full-disk': [
    'warning',
    ({ here }) => `${here} has handed a shard to another host, because its disk is nearly full`,
  ],
  'synced.lost': [
    'error',
    ({ syncedOn, why }) => `the last synced writes of host ${syncedOn} are lost: ${why}`,
  ],
  'backup.failed': ['error', (words) => `${jobText(words)} has failed: ${words['why']}`],
  'backup.failed-again': [
    'error',
    (words) => `${jobText(words)} has failed again: ${words['why']}`,
  ],
  'schedule.failed': [
    'warning',
    ({ volume, why }) => `the scheduled snapshot of volume '${volume}' has failed: ${why}`,
  ],
  'schedule.hook-failed': [
    'warning',
    ({ volume, why }) => `a hook of volume '${volume}' has failed: ${why}`,
  ],
  'trash.deleted': [
    'info',
    ({ volume }) => `volume '${volume}' was deleted for good at the end of its time in the trash`,
  ],
};

function jobText({ volume, kind, repository }: Words): string {
  if (repository === undefined) return `the backup of volume '${volume}'`;
  return `the ${kind === 'prune' ? kind : kind === 'renew' ? 'lock renewal' : 'verification'} of repository '${repository}'`;
}

/** Whether a mount or a volume driver may report events of this kind. */
export function isClientEvent(kind: string): boolean {
  return Object.hasOwn(OF_CLIENTS, kind);
}

/** The event for a line of the log of the host `here`; undefined for most lines. */
export function eventOfLine(line: EventFields, here: string): NewEvent | undefined {
  const wording = OF_CLIENTS[line.event] ?? OF_PEERS[line.event];
  if (wording === undefined) return undefined;
  const [level, textOf] = wording;
  const words = Object.fromEntries(
    Object.entries(line)
      .filter(([, value]) => value !== undefined)
      .map(([key, value]) => [key, value instanceof Error ? value.message : String(value)]),
  );
  const { name, host, syncedOn, error, reason } = words;
  const isOfCluster = line.event.startsWith('trash.') || line.event.startsWith('schedule.');
  const about = isClientEvent(line.event) ? here : (name ?? host ?? syncedOn ?? here);
  return {
    kind: line.event,
    level,
    text: sentence(textOf({ ...words, here, why: error ?? reason ?? 'no reason is known' })),
    host: isOfCluster ? undefined : about,
    volume: typeof line['volume'] === 'string' ? line['volume'] : undefined,
  };
}

/**
 * A log that also notes the events among its lines.
 *
 * @param nameOf The name of a volume, for lines that have only its number.
 */
export function notingEvents(
  log: Log,
  outbox: EventOutbox,
  here: string,
  nameOf: (volume: number) => string | undefined = () => undefined,
): Log {
  const noting = (level: 'info' | 'warn' | 'error') => (line: EventFields) => {
    log[level](line);
    const { volume } = line;
    const name = typeof volume === 'number' ? nameOf(volume) : undefined;
    const event = eventOfLine({ ...line, volume: name ?? volume }, here);
    if (event !== undefined) outbox.note(event);
  };
  return {
    debug: (line) => log.debug(line),
    info: noting('info'),
    warn: noting('warn'),
    error: noting('error'),
  };
}
