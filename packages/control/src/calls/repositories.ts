/** Answers the calls about the repositories of backups that the cluster knows by name. */

import { access } from 'node:fs/promises';
import { join } from 'node:path';
import { directoryOf, insideClusterText, isInsideCluster } from '@holdfast/durable/inside-cluster';
import { HoldfastError, type RepositoryRecord } from '@holdfast/protocol';
import type { RegistryChange } from '@holdfast/registry';
import { mapInParallel, withDeadline } from '@holdfast/runtime';
import { Schedule } from '@holdfast/schedule';
import type { Registry } from '@holdfast/shard/system/registry';
import type { VolumeSnapshots } from '../volumes/snapshots.ts';
import type { HandlersOf } from './handlers.ts';

/** Milliseconds for which the removal of a repository waits for that of its snapshots, which then goes on behind it. */
const TIDYING_MS = 10_000;
const VOLUMES_AT_ONCE = 16;

/** Milliseconds for a look at the directory of a new repository. */
const LOOK_MS = 2_000;

/** See REPOSITORY_CALLS. */
export function repositoryHandlers(
  registry: Pick<Registry, 'view' | 'read' | 'execute'>,
  snapshots: Pick<VolumeSnapshots, 'removeKeptFor'>,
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
      await registry.execute({ op: 'remove-repository', name });
      const id = repositories.find((one) => one.name === name)?.id;
      const hasOtherName = repositories.some((one) => one.id === id && one.name !== name);
      if (id !== undefined && !hasOtherName) await removeKeptSnapshots(registry, snapshots, id);
      return {};
    },
  };
}

/**
 * No backup comes to replace them, so they would pin old data for ever. The repository is removed whatever happens here: a
 * snapshot whose shard does not answer stays in its volume's list, where it can be removed by hand.
 */
async function removeKeptSnapshots(
  registry: Pick<Registry, 'view'>,
  snapshots: Pick<VolumeSnapshots, 'removeKeptFor'>,
  repositoryId: string,
): Promise<void> {
  await withDeadline('the snapshots of backups', TIDYING_MS, async () => {
    const { volumes } = await registry.view({ view: 'volumes' });
    const ready = volumes.filter(({ state }) => state === 'ready');
    await mapInParallel(ready, VOLUMES_AT_ONCE, (volume) =>
      snapshots.removeKeptFor(volume, repositoryId).catch(() => {}),
    );
  }).catch(() => {});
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
