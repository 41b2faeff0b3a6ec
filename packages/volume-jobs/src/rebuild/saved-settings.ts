/**
 * A cluster's settings and secrets in a repository. They lie sealed under its key in the folder `holdfast`, which restic passes
 * over. So they need no lock and no rule of what to keep, and nobody gets them by restoring a volume.
 */
import type { Repository } from '@holdfast/backup';
import type { ClusterClient } from '@holdfast/client';
import {
  codeOf,
  HoldfastError,
  newerFormat,
  type RepositoryAccess,
  SCHEDULE_KINDS,
} from '@holdfast/protocol';
import { z } from 'zod';
import { continuedBackup } from '../backup/lineage.ts';
import { notedClaim } from './claims.ts';

const FOLDER = 'holdfast';
const VERSION = 1;

const text = z.string().exactOptional();
const count = z.number().exactOptional();
const STORE = { region: text, ca: text, pathStyle: z.boolean().exactOptional(), endpoint: text };
const CREDENTIALS = z.record(z.string(), z.string());
const POLICY = z.record(z.string(), z.union([z.string(), z.number()]));
const ORIGIN = z.object({ pattern: text, isOptedOut: z.literal(true).exactOptional() });

const SETTINGS = z.object({
  clusterId: z.string(),
  volumes: z.array(
    z.object({
      name: z.string(),
      number: z.number(),
      policy: POLICY,
      scheduleOrigins: z.partialRecord(z.enum(SCHEDULE_KINDS), ORIGIN),
      /** The id of the backup that it was restored from. */
      continues: z.string().optional(),
      /** Of Kubernetes: NAMESPACE/NAME. */
      claim: z.string().optional(),
      /** The place of its last backup, if that is no repository with a name. */
      otherPlace: z.string().optional(),
    }),
  ),
  defaultSchedules: z.array(
    z.object({ kind: z.enum(SCHEDULE_KINDS), pattern: z.string(), policy: POLICY }),
  ),
  repositories: z.array(
    z.object({
      ...STORE,
      name: z.string(),
      place: z.string(),
      id: z.string(),
      hosts: z.array(z.string()),
      sendBytesPerSecond: count,
      fetchBytesPerSecond: count,
      pruneSchedule: text,
      verifySchedule: text,
      verifyParts: z.number(),
      password: z.string(),
      credentials: CREDENTIALS,
    }),
  ),
  bucket: z.object({ ...STORE, place: z.string(), credentials: CREDENTIALS }).optional(),
  webhook: z.string().optional(),
});
const DOCUMENT = z.object({ savedAt: z.iso.datetime(), settings: SETTINGS });

/** All that a new cluster needs beside the backups. */
export type SavedSettings = z.output<typeof SETTINGS>;
/** With the time at which they were first saved like this, ISO 8601. */
export type DatedSettings = z.output<typeof DOCUMENT>;

/** Saves the cluster's present settings unless the repository has them, and removes its older ones. Throws outages, and the store's errors. */
export async function saveSettings(
  client: ClusterClient,
  repository: Repository,
  signal: AbortSignal,
): Promise<void> {
  // In this order: of two workers, the one with the later time has the later settings, and neither deletes what it has not seen.
  const all = await loadAll(repository, signal);
  const nowMs = Date.now();
  const settings = await presentSettings(client, signal);
  const own = all.filter((one) => one.settings.clusterId === settings.clusterId);
  const newest = own.at(-1);
  if (JSON.stringify(newest?.settings) === JSON.stringify(settings)) return;
  // A clock that lags must not make these seem older than those that they replace.
  const savedAt = new Date(Math.max(nowMs, newest ? Date.parse(newest.savedAt) + 1 : 0));
  await repository.save(FOLDER, { version: VERSION, savedAt, settings }, signal);
  // A store may forbid deleting. Only the newest are ever read.
  for (const { id } of own)
    await repository.store.delete(`${FOLDER}/${id}`, signal).catch(() => {});
}

async function presentSettings(client: ClusterClient, signal: AbortSignal): Promise<SavedSettings> {
  const { repositories, ...others } = await client.repositories.settings(signal);
  const volumes = await client.volumes.list(signal);
  const places = new Set<string | undefined>(repositories.map((one) => one.repository.place));
  // The schema drops all that changes with each run.
  return SETTINGS.parse({
    ...others,
    clusterId: client.cluster.map.clusterId,
    volumes: volumes.map((one) => ({
      scheduleOrigins: {},
      ...one,
      continues: continuedBackup(one),
      claim: notedClaim(one),
      otherPlace: places.has(one.lastBackup?.repository) ? undefined : one.lastBackup?.repository,
    })),
    repositories: repositories.map(savedRepository),
  });
}

/** A repository in the form of the settings. */
export function savedRepository({
  repository,
  secrets,
}: RepositoryAccess): SavedSettings['repositories'][number] {
  return SETTINGS.shape.repositories.element.parse({ ...repository, ...secrets });
}

/** The newest settings of each cluster that backs up into a repository, oldest first. Throws NEWER_FORMAT, and the store's errors. */
export async function loadSettings(
  repository: Repository,
  onDamaged: (problem: string) => void,
): Promise<DatedSettings[]> {
  const all = await loadAll(repository, undefined, (error) => {
    if (codeOf(error) === 'NEWER_FORMAT') throw error;
    onDamaged(error.message);
  });
  return [...new Map(all.map((one) => [one.settings.clusterId, one])).values()];
}

/** Oldest first. */
async function loadAll(
  repository: Repository,
  signal: AbortSignal | undefined,
  onUnreadable: (error: HoldfastError) => void = () => {},
): Promise<(DatedSettings & { readonly id: string })[]> {
  const all = [];
  for (const id of await repository.ids(FOLDER, signal)) {
    try {
      all.push({ ...decode(await repository.load(FOLDER, id, signal), `${FOLDER}/${id}`), id });
    } catch (error) {
      const code = codeOf(error);
      if (code === 'CORRUPT' || code === 'NEWER_FORMAT') onUnreadable(error as HoldfastError);
      // Another worker has replaced it.
      else if (code !== 'NOT_FOUND') throw error;
    }
  }
  return all.sort((one, other) => one.savedAt.localeCompare(other.savedAt));
}

function decode(document: unknown, name: string): DatedSettings {
  const version = z.object({ version: z.number() }).safeParse(document).data?.version;
  if (version !== undefined && version > VERSION) throw newerFormat(name);
  const { data } = DOCUMENT.safeParse(document);
  if (data !== undefined) return data;
  throw new HoldfastError('CORRUPT', `${name} does not hold the settings of a cluster`);
}
