/** Puts the driver together and starts it. */
import { chmodSync, existsSync, readFileSync, rmSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import { Attachments } from '@holdfast/attachment';
import { HookAgent, type HookAgentOptions } from '@holdfast/attachment/hooks/hook-agent';
import { DOCKER_USER, MountCounts } from '@holdfast/attachment/mount-counts';
import { notingEvents } from '@holdfast/history/events/log-events';
import { EventOutbox } from '@holdfast/history/events/outbox';
import { Reporter, type ReportRoute } from '@holdfast/history/reports/reporter';
import { HoldfastError, levelOf } from '@holdfast/protocol';
import { Workers, withDeadline } from '@holdfast/runtime';
import { claimSocket } from '@holdfast/runtime/claim-socket';
import { leaveAbsenceNote } from './absence-note.ts';
import type { VolumeBackend } from './backend.ts';
import { Catalogue } from './catalogue.ts';
import { ContainerUses } from './container-uses.ts';
import { VolumeDriver } from './driver.ts';
import { PATIENCE_MS } from './driver-parts.ts';
import { EngineClient, introduceToEngines } from './engine.ts';
import { ENGINE_SOCKET, EngineApi } from './engine-api.ts';
import { EngineHooks } from './engine-hooks.ts';
import { FencedContainers } from './fenced-containers.ts';
import { CATALOGUE_FILE } from './front/local-answers.ts';
import { GivenUpContainers } from './given-up-containers.ts';
import { LocalVolumes } from './local-volumes.ts';
import type { DriverLog } from './log.ts';
import { DriverMetrics } from './metrics.ts';
import { Populating } from './populating.ts';
import { ProjectNotes } from './project-notes.ts';
import { pluginServer } from './protocol.ts';
import { QuorumWatch } from './quorum-watch.ts';
import { StrandedContainers } from './stranded-containers.ts';
import { VolumeNames } from './volume-names.ts';

/** Options of {@link startVolumeDriver}. */
export interface VolumeDriverOptions {
  readonly backend: VolumeBackend;
  /** This host's name in the cluster's records of use; unique in the cluster. */
  readonly host: string;
  /** Folder for the last known volumes, on a disk that survives a boot. The driver does not make it, and works without it. */
  readonly stateDirectory: string;
  /** Folder for the counts of Mounts and a copy of those volumes; default `stateDirectory`. It must exist, and may be in memory. */
  readonly runtimeDirectory?: string;
  readonly log: DriverLog;
  /** Those of the process, if it has others. */
  readonly workers?: Workers;
  /** Default /mnt/cluster. */
  readonly mountRoot?: string;
  /** Default /run/docker/plugins/holdfast.sock; its base name is the driver's name in Docker. */
  readonly socketPath?: string;
  /** The engine's API socket, default {@link ENGINE_SOCKET}; '' when there is none to talk to. */
  readonly engineSocket?: string;
  /** Where the engine finds a note while this driver is not there: /etc/docker/plugins. Default: none is left. */
  readonly notesDirectory?: string;
  /** AttachmentsOptions.directory; by default one in `runtimeDirectory`, which no other user of the host knows. */
  readonly attachmentsDirectory?: string;
  /** How its containers and events get into the cluster's history. Default: they do not. */
  readonly reports?: ReportRoute;
  /** Where it hears when to run the hooks of containers. Default: none are run. */
  readonly hooks?: HookAgentOptions['cluster'];
  /** Milliseconds that a container waits for the mount; default 20,000. */
  readonly patienceMs?: number;
}

/** A running volume driver. */
export interface RunningVolumeDriver {
  readonly socketPath: string;
  /** Stops listening, lets calls under way end, removes the socket. Counts stay in their file. */
  close(): Promise<void>;
}

/** Milliseconds for calls under way when the driver is told to stop. */
const CLOSE_MS = 15_000;

/**
 * Serves Docker's volume plugin protocol on a unix socket and keeps the local engine aware of it.
 * Throws PORT_IN_USE when another process serves the socket, NEWER_FORMAT when a newer version wrote
 * the state, BAD_CONFIG when the socket's path cannot be used.
 */
export async function startVolumeDriver(
  options: VolumeDriverOptions,
): Promise<RunningVolumeDriver> {
  const { socketPath = '/run/docker/plugins/holdfast.sock', engineSocket = ENGINE_SOCKET } =
    options;
  await claimSocket(socketPath);
  const name = basename(socketPath, '.sock');
  const local = engineSocket === '' ? undefined : localEngine(engineSocket, name, options.log);
  const { server, attachments, names, projects, watches, workers } = assemble(options, local);
  await listen(server, socketPath);
  if (options.notesDirectory !== undefined)
    leaveAbsenceNote(options.notesDirectory, name, options.log);
  const stop = new AbortController();
  for (const watch of watches) watch.start();
  const introduction =
    local === undefined
      ? undefined
      : introduceToEngines(local.engine, { log: options.log, workers }, stop.signal, {
          onIntroduced() {
            local.givenUp.request();
            names?.engineChanged();
            projects?.request();
            attachments.reconciliation.request();
          },
          onGone: () => attachments.engineGone(),
        });
  options.log.info({ event: 'driver.listening', socketPath, host: options.host });
  const { ino } = statSync(socketPath);
  const close = async (): Promise<void> => {
    stop.abort();
    // A stale socket file makes `docker volume ls` hang; but it may be a successor's by now.
    if (existsSync(socketPath) && statSync(socketPath).ino === ino) rmSync(socketPath);
    await withDeadline('calls under way', CLOSE_MS, async () => {
      await Promise.all([
        server.close(),
        local?.givenUp.close(),
        introduction,
        ...watches.map((watch) => watch.close()),
      ]);
    });
  };
  return { socketPath, close };
}

/** The Docker Engine of this host, and what it did not start for want of this driver. */
interface LocalEngine {
  readonly api: EngineApi;
  readonly driverName: string;
  readonly engine: EngineClient;
  readonly givenUp: GivenUpContainers;
  readonly localVolumes: LocalVolumes;
}

function localEngine(socketPath: string, driverName: string, log: DriverLog): LocalEngine {
  const api = new EngineApi(socketPath);
  return {
    api,
    driverName,
    engine: new EngineClient(api, driverName),
    givenUp: new GivenUpContainers(api, driverName, log),
    localVolumes: new LocalVolumes(api),
  };
}

interface Assembly {
  readonly server: ReturnType<typeof pluginServer>;
  readonly attachments: Attachments;
  readonly names: VolumeNames | undefined;
  readonly projects: ProjectNotes | undefined;
  readonly workers: Workers;
  readonly watches: readonly { start(): void; close(): Promise<void> }[];
}

function assemble(options: VolumeDriverOptions, local: LocalEngine | undefined): Assembly {
  const { backend, host, stateDirectory, runtimeDirectory = stateDirectory } = options;
  const outbox = new EventOutbox();
  const log = notingEvents(options.log, outbox, host);
  const bootId = readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim();
  const { workers = new Workers(log), patienceMs = PATIENCE_MS } = options;
  const quorum = new QuorumWatch(backend, { workers });
  const copies = [...new Set([runtimeDirectory, stateDirectory])].map((directory) =>
    join(directory, CATALOGUE_FILE),
  );
  const catalogue = new Catalogue(backend, quorum, copies, log, workers);
  const attachments = new Attachments({
    cluster: backend,
    host,
    user: DOCKER_USER,
    mountRoot: options.mountRoot ?? '/mnt/cluster',
    directory: options.attachmentsDirectory ?? join(runtimeDirectory, 'attached'),
    engine: {
      mounts: new MountCounts(join(runtimeDirectory, 'mounts.json'), bootId, log),
      view: local && (() => local.engine.view()),
    },
    log,
    workers,
  });
  const { mountRoot, mounts } = attachments;
  const populating = new Populating({ backend, mountRoot, engine: local?.engine, host, log });
  const projects = local && new ProjectNotes({ ...local, engine: local.api, backend, workers });
  const driver = new VolumeDriver({
    backend,
    attachments,
    catalogue,
    quorum,
    mountRoot,
    host,
    log,
    populating,
    projects,
    patienceMs,
    givenUp: local?.givenUp,
    localVolumes: local?.localVolumes,
  });
  const total = (): number => mounts.volumes.reduce((sum, one) => sum + mounts.count(one), 0);
  const onActivate = (): void => {
    log.info({ event: 'engine.activated' });
    attachments.engineChanged();
  };
  const server = pluginServer({ driver, metrics: new DriverMetrics(total), log, onActivate });
  const containers = watchOf(
    attachments,
    new FencedContainers({ mounts, log, engine: local?.engine }),
  );
  const stranded = local
    ? [new StrandedContainers({ engine: local.engine, mountRoot, log, workers })]
    : [];
  server.addHook('onClose', async () => populating.close());
  const names = local && new VolumeNames({ catalogue, localVolumes: local.localVolumes, workers });
  const reporters = options.reports
    ? [reporterOf(options.reports, outbox, { local, attachments, names, workers })]
    : [];
  const watches = [
    quorum,
    catalogue,
    containers,
    ...stranded,
    ...[names, projects].filter((watch) => watch !== undefined),
    ...reporters,
    ...hookAgentsOf(options, { local, attachments, workers }),
  ];
  return { server, attachments, names, projects, watches, workers };
}

function hookAgentsOf(
  { hooks: cluster, host, stateDirectory, log }: VolumeDriverOptions,
  { local, attachments, workers }: Omit<Parameters<typeof reporterOf>[2], 'names'>,
): HookAgent[] {
  if (cluster === undefined || local === undefined) return [];
  const containers = new EngineHooks(local.api, local.engine, attachments.mounts);
  const path = join(stateDirectory, 'hooks.json');
  return [new HookAgent({ cluster, containers, host, path, log, workers })];
}

function watchOf(attachments: Attachments, containers: FencedContainers): Assembly['watches'][0] {
  let watch: { close(): Promise<void> } | undefined;
  return {
    start() {
      watch = attachments.watch(containers);
    },
    close: async () => watch?.close(),
  };
}

function reporterOf(
  route: ReportRoute,
  outbox: EventOutbox,
  {
    local,
    attachments,
    names,
    workers,
  }: Pick<Assembly, 'attachments' | 'names' | 'workers'> & {
    readonly local: LocalEngine | undefined;
  },
): Reporter {
  const uses = local && new ContainerUses(local.engine, attachments.mounts);
  const measure = async () => ({
    ...(uses && { containers: await uses.list() }),
    ...(names && { hidden: names.hidden }),
    ...(levelOf(route.map()) >= 4 && { refused: attachments.refusedServers() }),
  });
  return new Reporter({ ...route, source: 'volume-driver', outbox, measure, workers });
}

async function listen(server: ReturnType<typeof pluginServer>, path: string): Promise<void> {
  try {
    await server.listen({ path });
  } catch (cause) {
    throw new HoldfastError('BAD_CONFIG', `cannot listen on ${path}: ${String(cause)}`, { cause });
  }
  chmodSync(path, 0o600); // whoever may talk to it may remove volumes
}
