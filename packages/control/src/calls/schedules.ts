/** Answers the calls about default schedules. */
import {
  type DefaultSchedule,
  HoldfastError,
  type SchedulePolicy,
  type VolumeRecord,
} from '@holdfast/protocol';
import type { Registry } from '@holdfast/shard/system/registry';
import { writtenPolicy } from '@holdfast/volume-options';
import { type HandlersOf, present } from './handlers.ts';

/** What {@link scheduleHandlers} works with. */
export interface ScheduleCallParts {
  readonly registry: Pick<Registry, 'view' | 'execute'>;
}

type Asked = Parameters<HandlersOf<'schedules'>['set']>[0];

/** See SCHEDULE_CALLS. */
export function scheduleHandlers({ registry }: ScheduleCallParts): HandlersOf<'schedules'> {
  const list = async () => {
    const { defaults } = await registry.view({ view: 'default-schedules' });
    const { volumes } = await registry.view({ view: 'volumes' });
    return defaults.map((one) => shown(one, volumes));
  };
  const find = async ({ kind, pattern }: Asked) =>
    (await list()).find((one) => one.kind === kind && one.pattern === pattern);
  const repositoryFor = async (asked: Asked): Promise<string | undefined> => {
    if (asked.repository !== undefined || asked.schedule === '') return asked.repository;
    const before = (await find(asked))?.repository;
    return before ?? onlyOne((await registry.view({ view: 'repositories' })).repositories);
  };
  return {
    list: async () => ({ defaults: await list() }),
    set: async (asked) => {
      const { kind, pattern, schedule, keep } = asked;
      if (kind === 'snapshot' && asked.repository !== undefined)
        throw new HoldfastError('BAD_REQUEST', 'snapshots go into no repository; leave it out');
      const fields =
        kind === 'snapshot'
          ? { snapshotSchedule: schedule, snapshotKeep: keep }
          : {
              backupSchedule: schedule,
              backupKeep: keep,
              backupRepository: await repositoryFor(asked),
            };
      const policy: SchedulePolicy = writtenPolicy(present(fields) as SchedulePolicy);
      await registry.execute({ op: 'set-default-schedule', kind, pattern, policy });
      const found = await find(asked);
      if (found !== undefined) return { default: found };
      throw new HoldfastError('CONFLICT', 'somebody has removed that schedule meanwhile');
    },
    remove: async ({ kind, pattern }) => {
      await registry.execute({ op: 'remove-default-schedule', kind, pattern });
      return {};
    },
    reset: async ({ name, kind }) => {
      const { volume } = await registry.execute({ op: 'reset-schedule', name, kind });
      if (volume !== undefined) return { volume };
      throw new HoldfastError('INTERNAL', 'the registry answered without the volume');
    },
  };
}

function onlyOne(repositories: readonly { readonly name: string }[]): string {
  const [first, ...others] = repositories.map(({ name }) => name);
  if (first !== undefined && others.length === 0) return first;
  throw new HoldfastError(
    'BAD_REQUEST',
    first === undefined
      ? "the cluster knows no repository for backups yet; add one with 'holdfast backup repo add'"
      : `name the repository of these backups: ${[first, ...others].join(' or ')}`,
  );
}

function shown({ kind, pattern, policy }: DefaultSchedule, volumes: readonly VolumeRecord[]) {
  return {
    kind,
    pattern,
    schedule: policy.backupSchedule ?? policy.snapshotSchedule,
    repository: policy.backupRepository,
    keep: policy.backupKeep ?? policy.snapshotKeep,
    volumes: volumes.filter((one) => one.scheduleOrigins?.[kind]?.pattern === pattern).length,
  };
}
