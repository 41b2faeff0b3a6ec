/** Answers the calls about the repositories of backups that the cluster knows by name. */
import { HoldfastError, type RepositoryRecord } from '@holdfast/protocol';
import type { RegistryChange } from '@holdfast/registry';
import { Schedule } from '@holdfast/schedule';
import type { Registry } from '@holdfast/shard/system/registry';
import type { HandlersOf } from './handlers.ts';

/** See REPOSITORY_CALLS. */
export function repositoryHandlers(
  registry: Pick<Registry, 'view' | 'read' | 'execute'>,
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
    add: ({ password, credentials, replace, ...repository }) =>
      changed({ op: 'put-repository', repository, secrets: { password, credentials }, replace }),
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
      await registry.execute({ op: 'remove-repository', name });
      return {};
    },
  };
}

function parsed(text: string): string {
  return text === '' ? text : Schedule.parse(text).text;
}
