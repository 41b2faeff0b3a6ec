/** Answers the calls about the repositories of backups that the cluster knows by name. */

import { access } from 'node:fs/promises';
import { join } from 'node:path';
import { directoryOf, insideClusterText, isInsideCluster } from '@holdfast/durable/inside-cluster';
import { HoldfastError, type RepositoryRecord } from '@holdfast/protocol';
import type { RegistryChange } from '@holdfast/registry';
import { withDeadline } from '@holdfast/runtime';
import { Schedule } from '@holdfast/schedule';
import type { Registry } from '@holdfast/shard/system/registry';
import type { SnapshotExpiry } from '../jobs/snapshot-expiry.ts';
import type { HandlersOf } from './handlers.ts';

/** Milliseconds for a look at the directory of a new repository. */
const LOOK_MS = 2_000;

/** See REPOSITORY_CALLS. */
export function repositoryHandlers(
  registry: Pick<Registry, 'view' | 'read' | 'execute'>,
  expiry: Pick<SnapshotExpiry, 'dropRepository'>,
  level: () => number,
): HandlersOf<'repositories'> {
  const changed = async (change: RegistryChange): Promise<{ repository: RepositoryRecord }> => {
    const { repository } = await registry.execute(change);
    if (repository !== undefined) return { repository };
    throw new HoldfastError('INTERNAL', `the registry answered ${change.op} without a repository`);
  };
  return {
    list: () => registry.view({ view: 'repositories' }),
    get: async ({ name }) => {
      const { repositories } = await registry.view({ view: 'repositories' });
      const repository = repositories.find((known) => known.name === name);
      if (repository !== undefined) return { repository };
      throw new HoldfastError('NOT_FOUND', `the cluster knows no repository '${name}'`);
    },
    access: async ({ name }) => {
      const access = (await registry.read()).repositoryAccess(name);
      return access === undefined ? {} : { access };
    },
    settings: async () => {
      const state = await registry.read();
      const { defaultSchedules = [], bucket, webhook } = state.cluster ?? {};
      const repositories = state.repositories.flatMap(
        ({ name }) => state.repositoryAccess(name) ?? [],
      );
      return { repositories, defaultSchedules, bucket, webhook };
    },
    add: async ({ password, credentials, replace, ...repository }) => {
      await refuseInsideCluster(repository.place);
      return changed({
        op: 'put-repository',
        repository,
        secrets: { password, credentials },
        replace,
      });
    },
    schedule: ({ name, pruneSchedule, verifySchedule, verifyParts }) => {
      const upkeep = {
        ...(pruneSchedule !== undefined && { pruneSchedule: parsed(pruneSchedule) }),
        ...(verifySchedule !== undefined && { verifySchedule: parsed(verifySchedule) }),
        ...(verifyParts !== undefined && { verifyParts }),
      };
      return changed({ op: 'set-upkeep', name, upkeep });
    },
    run: async ({ name, kind }) => {
      await registry.execute({ op: 'ask-job', job: { kind, repository: name } });
      return {};
    },
    remove: async ({ name }) => {
      const { repositories } = await registry.view({ view: 'repositories' });
      await registry.execute({
        op: 'remove-repository',
        name,
        ...(level() >= 4 && { isNoted: true }),
      });
      const id = repositories.find((one) => one.name === name)?.id;
      const hasOtherName = repositories.some((one) => one.id === id && one.name !== name);
      if (id !== undefined && !hasOtherName) await expiry.dropRepository(id);
      return {};
    },
  };
}

/**
 * Throws BAD_REQUEST for a repository that the cluster stores itself. One that is not there passes, because a rebuild names all
 * that the lost cluster had before any volume is back. So does one on a dead network mount. No backup is made into either.
 */
async function refuseInsideCluster(place: string): Promise<void> {
  const directory = directoryOf(place);
  if (directory === undefined) return;
  const look = () => access(join(directory, 'config')).then(() => isInsideCluster(place));
  if (await withDeadline('the directory', LOOK_MS, look).catch(() => false))
    throw new HoldfastError('BAD_REQUEST', insideClusterText(place));
}

function parsed(text: string): string {
  return text === '' ? text : Schedule.parse(text).text;
}
