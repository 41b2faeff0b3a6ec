/** Answers calls about volumes, snapshots and backups on the leader of the system shard. */

import {
  type ClusterMap,
  checkVolumeName,
  DATABASES,
  HoldfastError,
  type ImageNews,
  type JobName,
  type RunReport,
  type VolumeNumber,
  type VolumePolicy,
  type VolumeRecord,
} from '@holdfast/protocol';
import { EXECUTE } from '@holdfast/rpc';
import type { PeerIdentity, WireConnection, WireHandler, WireServer } from '@holdfast/wire';
import { shapeOf } from '@holdfast/wire/shape';
import { z } from 'zod';
import type { BackupJobs } from '../../jobs/backup-jobs.ts';
import type { MapCache } from '../../membership/map-cache.ts';
import type { Registry } from '../../membership/registry.ts';
import type { ClusterStatus } from '../../status/status.ts';
import type { FreezeRequests } from '../../volumes/freezes.ts';
import type { VolumeSnapshots } from '../../volumes/snapshots.ts';
import type { VolumeBeginning, VolumeLifecycle } from '../../volumes/volumes.ts';
import { ASKED_POLICY } from '../policy-schema.ts';
import { chargedToken } from '../rights/registry-rights.ts';
import { type RegisterMethod, serveRestores } from './restore-service.ts';
import { volumePage } from './volume-pages.ts';

/** What the methods work on. */
export interface RegistryServiceOptions {
  readonly registry: Registry;
  readonly map: MapCache;
  readonly volumes: VolumeLifecycle;
  readonly snapshots: VolumeSnapshots;
  readonly freezes: FreezeRequests;
  readonly jobs: BackupJobs;
  readonly status: () => Promise<ClusterStatus>;
}

const EVERYONE = ['node', 'client', 'admin'] as const;
/** Who is given what opens repositories. */
const TRUSTED = ['node', 'admin'] as const;
const NAMED = z.object({ name: z.string() });
const RESTORE = z.strictObject({
  source: z.strictObject({
    repository: z.string(),
    volume: z.string(),
    backup: z.string(),
    host: z.string().optional(),
  }),
  withPolicy: z.boolean(),
});
/** The registry's revision before the caller's first try. */
const REVISION = z.int().min(0).optional();
const CREATE = NAMED.extend({
  since: REVISION,
  policy: ASKED_POLICY,
  from: z.string().optional(),
  restore: RESTORE.optional(),
  shard: z.number().optional(),
});
const DATABASE = NAMED.extend({
  database: z.enum(DATABASES),
  runsOn: z.string().optional(),
});
const POPULATE = NAMED.extend({ token: z.uuid() });
/** Only this volume is meant, whichever has its name by now. */
const MEANT = z.custom<VolumeNumber>(Number.isSafeInteger).optional();
const REMOVE = z.object({
  name: z.string(),
  number: MEANT,
  force: z.boolean(),
  forGood: z.boolean().optional(),
  request: z.uuid().optional(),
  since: REVISION,
});
const ON_HOST = z.object({ name: z.string(), host: z.string() });
const ATTACH = ON_HOST.extend({
  attempt: z.object({ by: z.uuid(), count: z.int().nonnegative() }).optional(),
});
const DETACH = ON_HOST.extend({ use: z.number().int().nonnegative() });
const OF_VOLUME = z.object({ volume: z.string(), number: MEANT });
const SNAPSHOT = OF_VOLUME.extend({ name: z.string() });
/** With a generation only that snapshot is meant, whichever has its name by now. */
const OLD_SNAPSHOT = SNAPSHOT.extend({ generation: z.int().min(1).optional() });
/** The volume's generation before the caller's first try. */
const GENERATION = z.int().min(1).optional();
const NEW_SNAPSHOT = OF_VOLUME.extend({
  since: GENERATION,
  name: z.string().optional(),
  timeNs: z.bigint(),
  origin: z.string().max(128).optional(),
  byFiller: z.boolean().optional(),
});
const ROLLBACK = SNAPSHOT.extend({
  since: GENERATION,
  force: z.boolean(),
  timeNs: z.bigint(),
  byFiller: z.boolean().optional(),
});
const BACKUP = z.object({
  volume: z.number(),
  backup: z.strictObject({
    id: z.string(),
    at: z.string(),
    repository: z.string(),
    files: z.number(),
    bytes: z.number(),
    bytesRead: z.number(),
    bytesSent: z.number(),
    tookMs: z.number(),
  }),
});
const VERIFICATION = z.object({
  repository: z.string(),
  verification: z.strictObject({ at: z.string(), readShare: z.number(), problems: z.number() }),
});
const JOB = z.union([
  z.strictObject({ kind: z.literal('backup'), volume: z.number() }),
  z.strictObject({ kind: z.enum(['prune', 'verify']), repository: z.string() }),
]);
const WORKER = z.string().max(64);
const PROGRESS = z.strictObject({
  files: z.number(),
  bytes: z.number(),
  bytesExpected: z.number().optional(),
});
const TAKE = z.object({ worker: WORKER, host: z.string(), running: z.array(z.string()).max(64) });
const RENEW = z.object({
  worker: WORKER,
  reports: z
    .array(z.strictObject({ job: JOB, due: z.string(), progress: PROGRESS.optional() }))
    .max(64),
});
const END = z.object({
  worker: WORKER,
  job: JOB,
  due: z.string(),
  failure: z.string().optional(),
  waits: z.boolean().optional(),
  request: z.uuid().optional(),
});
const IMAGES = z.object({
  host: z.string(),
  volumes: z.array(z.custom<VolumeNumber>(Number.isSafeInteger)),
  known: z.array(z.uuid()),
  met: z.array(z.uuid()),
});
const PAGE = z.object({ after: z.number().optional() });
const SINCE = z.object({ sinceEpoch: z.number(), takesChanges: z.boolean().optional() });

/** Adds the methods `registry.*`; also tells every connection of newer maps by the notice `map.epoch`. */
export function serveRegistry(
  server: Pick<WireServer, 'handle' | 'connections'>,
  options: RegistryServiceOptions,
): void {
  const { registry, map, volumes } = options;
  const on: RegisterMethod = (method, schema, work) =>
    server.handle(method, EVERYONE, shapeOf(schema), answering(work));
  const onChange: RegisterMethod = (method, schema, work) =>
    server.handle(method, EVERYONE, shapeOf(schema), unlessLate(registry, answering(work)));
  server.handle('registry.execute', ['node'], shapeOf(EXECUTE), async ({ header }) => ({
    header: await registry.executeHere(header.command),
  }));
  on('registry.map', SINCE, async (question) => map.answer(question));
  for (const view of ['volumes', 'trash'] as const)
    on(`registry.${view}`, PAGE, async ({ after }) =>
      volumePage((await registry.viewHere({ view })).volumes, after),
    );
  on('registry.volume', NAMED, ({ name }) => registry.viewHere({ view: 'volume', name }));
  on('registry.revision', z.unknown(), () => registry.viewHere({ view: 'revision' }));
  onChange('registry.volume-create', CREATE, ({ name, policy, ...beginning }, peer) => {
    // The host that is named copies its local volume by itself, whoever has asked.
    const importer = beginning.restore?.source.host;
    if (importer !== undefined) checkActsFor(peer, importer, 'import the volume there');
    const token = chargedToken(peer, map.current);
    return created(volumes, name, { policy, beginning: { ...beginning, token } });
  });
  onChange('registry.volume-remove', REMOVE, async ({ name, number, force, ...how }) => {
    return volumes.remove({ name, number }, force, how);
  });
  onChange('registry.volume-attach', ATTACH, async ({ name, host, attempt }, peer) => {
    checkActsFor(peer, host);
    return { use: await volumes.attach(name, host, attempt) };
  });
  onChange('registry.volume-detach', DETACH, async ({ name, host, use }, peer) => {
    checkActsFor(peer, host);
    return { volume: await volumes.detach(name, host, use) };
  });
  on('registry.status', z.unknown(), options.status);
  serveContainerStarts(on, options);
  serveSnapshots(on, onChange, options);
  serveBackups(on, registry);
  serveRestores(onChange, {
    registry,
    volumes,
    policy: ASKED_POLICY,
    checkActsFor,
  });
  const onTrusted: RegisterMethod = (method, schema, work) =>
    server.handle(method, TRUSTED, shapeOf(schema), answering(work));
  serveJobs(onTrusted, options);
  map.onChange((newer) => announce(server.connections, newer));
}

/** A host without a peer tells of its own use of volumes only; another's is released by an administrator. */
function checkActsFor(
  peer: PeerIdentity,
  host: string,
  advice = "see 'holdfast volume release'",
): void {
  if (peer.role !== 'client' || peer.name === host) return;
  throw new HoldfastError(
    'FORBIDDEN',
    `the certificate of '${peer.name}' does not allow changes for host '${host}'; ${advice}`,
  );
}

/** What keeps containers of several hosts from harming each other's start: databases, and the copy of an image's files. */
function serveContainerStarts(
  on: RegisterMethod,
  { registry, volumes }: RegistryServiceOptions,
): void {
  on('registry.database-note', DATABASE, async ({ name, database, runsOn }, peer) => {
    if (runsOn !== undefined) checkActsFor(peer, runsOn);
    registry.assertLeader();
    return { volume: await volumes.noteDatabase(name, database, runsOn) };
  });
  on('registry.populate-claim', POPULATE.extend(ON_HOST.shape), async (claim, peer) => {
    checkActsFor(peer, claim.host);
    registry.assertLeader();
    const { volume } = await registry.execute({ op: 'claim-populate', ...claim });
    return { isGranted: volume?.populating?.token === claim.token };
  });
  on('registry.populate-release', POPULATE, async ({ name, token }) => {
    registry.assertLeader();
    await registry.execute({ op: 'release-populate', name, token });
    return {};
  });
}

function serveSnapshots(
  on: RegisterMethod,
  onChange: RegisterMethod,
  { registry, snapshots, freezes }: RegistryServiceOptions,
): void {
  on('registry.images-poll', IMAGES, async (report, peer): Promise<ImageNews> => {
    checkActsFor(peer, report.host);
    registry.assertLeader();
    const requests = await freezes.poll(report);
    const sizeOf = (number: VolumeNumber): number => {
      const volume = registry.applied().volume(number);
      return volume?.attachedTo.includes(report.host) ? volume.policy.quotaBytes : 0;
    };
    return { requests, sizes: report.volumes.map(sizeOf) };
  });
  onChange('registry.snapshot-create', NEW_SNAPSHOT, async ({ volume, number, name, ...how }) => {
    return { snapshot: await snapshots.create({ name: volume, number }, name, how) };
  });
  on('registry.snapshot-since', OF_VOLUME, async ({ volume, number }) => {
    registry.assertLeader();
    return snapshots.since({ name: volume, number });
  });
  on('registry.snapshots', OF_VOLUME, async ({ volume, number }) => {
    registry.assertLeader();
    return { snapshots: await snapshots.list({ name: volume, number }) };
  });
  on('registry.snapshot-measure', SNAPSHOT, async ({ volume, number, name }) => {
    registry.assertLeader();
    return { snapshot: await snapshots.measure({ name: volume, number }, name) };
  });
  onChange('registry.snapshot-rollback', ROLLBACK, async ({ volume, number, name, ...how }) => {
    return { snapshot: await snapshots.rollBack({ name: volume, number }, name, how) };
  });
  onChange(
    'registry.snapshot-remove',
    OLD_SNAPSHOT,
    async ({ volume, number, name, generation }) => {
      if (generation === undefined) await snapshots.remove({ name: volume, number }, name);
      else await snapshots.removeListed({ name: volume, number }, { name, generation });
      return {};
    },
  );
}

/** Backups are made by clients; what they tell of them is noted. */
function serveBackups(on: RegisterMethod, registry: Registry): void {
  on('registry.backup-note', BACKUP, async ({ volume, backup }) => {
    registry.assertLeader();
    await registry.execute({
      op: 'note-backup',
      volume: volume as VolumeNumber,
      backup: notAhead(backup),
    });
    return {};
  });
  on('registry.repositories', z.unknown(), () => registry.viewHere({ view: 'repositories' }));
  on('registry.verification-note', VERIFICATION, async ({ repository, verification }) => {
    registry.assertLeader();
    await registry.execute({
      op: 'note-verification',
      repository,
      verification: notAhead(verification),
    });
    return {};
  });
}

/** Its time is by the clock of who tells. One to come would shut out all later reports, and no backup would be overdue. */
function notAhead<Report extends { readonly at: string }>(report: Report): Report {
  const now = new Date();
  return Date.parse(report.at) > now.getTime() ? { ...report, at: now.toISOString() } : report;
}

/** What opens repositories, and the runs of schedules that work with them. */
function serveJobs(on: RegisterMethod, { registry, jobs }: RegistryServiceOptions): void {
  on('registry.repository-access', NAMED, async ({ name }) => {
    const access = (await registry.read()).repositoryAccess(name);
    return access === undefined ? {} : { access };
  });
  on('registry.job-take', TAKE, async ({ worker, host, running }) => {
    const order = await jobs.take(worker, host, running);
    return order === undefined ? {} : { order };
  });
  on('registry.job-renew', RENEW, async ({ worker, reports }) => ({
    lost: await jobs.renew(worker, reports as readonly RunReport[]),
  }));
  on('registry.job-end', END, async ({ worker, job, due, ...why }) => {
    await jobs.end(worker, { job: job as JobName, due }, why);
    return {};
  });
}

/**
 * Lets a change begin only when a quorum has confirmed that this peer leads, and its caller still waits. A leader that stood
 * still finds calls which its successor has answered long ago. It would send their steps on, and undo what was done since.
 */
function unlessLate<T>(registry: Registry, handler: WireHandler<T>): WireHandler<T> {
  return async (request) => {
    await registry.read();
    if (request.signal.aborted) throw new HoldfastError('EINTR');
    return handler(request);
  };
}

function answering<T>(work: (header: T, peer: PeerIdentity) => Promise<unknown>): WireHandler<T> {
  return async ({ header, peer }) => ({ header: await work(header, peer) });
}

async function created(
  volumes: VolumeLifecycle,
  name: string,
  {
    policy,
    beginning,
  }: { readonly policy: Partial<VolumePolicy>; readonly beginning: VolumeBeginning },
): Promise<{ volume: VolumeRecord }> {
  // Before it costs a log entry.
  const wrong = checkVolumeName(name);
  if (wrong !== undefined)
    throw new HoldfastError(name.length > 255 ? 'ENAMETOOLONG' : 'EINVAL', wrong);
  return { volume: await volumes.create(name, policy, beginning) };
}

function announce(connections: Iterable<WireConnection>, map: ClusterMap): void {
  for (const connection of connections) connection.notify('map.epoch', { epoch: map.epoch });
}
