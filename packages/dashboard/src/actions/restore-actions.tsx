/** Making a volume from a backup, and trying that again. */
import { useQuery } from '@tanstack/react-query';
import { api, ask, type Shapes, sinceRevisionOf } from '../api/client.ts';
import { volumeNow } from '../api/looks.ts';
import { holdfast, momentText } from '../parts/texts.ts';
import { Action, ActionForm, Field } from './action.tsx';
import { useNewName } from './new-name.ts';
import type { Run } from './run.ts';
import { policyFlags, useShape } from './volume-shape.tsx';

type Restore = NonNullable<Shapes['Volume']['restore']>;

/** The request that begins a restore or goes on with it, and the command for a new one. */
function restoring(
  name: string,
  policy: Restore['asked'],
  { source, withPolicy }: Pick<Restore, 'source' | 'withPolicy'>,
): { command: string; run: Run } {
  const { repository, volume, backup } = source;
  const short = /^[0-9a-f]{64}$/.test(backup) ? backup.slice(0, 8) : backup;
  const from = `--from-backup=${repository}:${volume}@${short}`;
  return {
    command: holdfast(
      'volume',
      'create',
      name,
      from,
      ...policyFlags(policy),
      !withPolicy && '--without-policy',
    ),
    run: async ({ ifUnanswered }) => {
      const params = { path: { name: repository, id: backup } };
      const done = `Volume ${name} is being restored.`;
      ifUnanswered(async () => {
        const restore = (await volumeNow(name))?.restore;
        return restore?.source.backup === backup && restore.state !== 'failed' && done;
      });
      await ask(
        api.POST('/ui/repositories/{name}/backups/{id}/restores', {
          params,
          body: { volume, name, policy, withPolicy },
        }),
      );
      return done;
    },
  };
}

interface OfBackup {
  repository: string;
  backup: Shapes['Backup'];
}

/** `holdfast volume create --from-backup` */
export function RestoreBackup(props: OfBackup) {
  return (
    <Action label="Restore" title={`Restore backup ${props.backup.id.slice(0, 8)}`} look="row">
      <RestoreForm {...props} />
    </Action>
  );
}

function RestoreForm({ repository, backup: { id, volume, at } }: OfBackup) {
  const { name, missing, field } = useNewName(`${volume}-restored`);
  const params = { path: { name: repository, id }, query: { volume } };
  const then = useQuery({
    queryKey: ['backup', params],
    queryFn: () => ask(api.GET('/ui/repositories/{name}/backups/{id}', { params })),
    staleTime: 'static',
    gcTime: 0,
  });
  const { fields, policy, ...shape } = useShape(then.data);
  const source = { repository, volume, backup: id };
  return (
    <ActionForm
      verb="Restore"
      missing={then.isPending ? 'The backup is being read…' : missing || shape.missing}
      obstacle={then.error?.message}
      effect={`A new volume of this type and size, with only the default schedules, gets the files that ${volume} had on ${momentText(at)}. No other volume changes. This page shows how far it is, and containers can use it when it is done.`}
      {...restoring(name, policy ?? {}, { source, withPolicy: false })}
    >
      <Field label="Name of the new volume" {...field} />
      {then.isSuccess && fields}
    </ActionForm>
  );
}

/** Goes on with a restore that has failed, or that no host works on. */
export function RetryRestore({ volume, restore }: { volume: Shapes['Volume']; restore: Restore }) {
  const { name, policy } = volume;
  const { command, run } = restoring(name, policy, restore);
  const isFailed = restore.state === 'failed';
  return (
    <Action label="Retry" title={`Retry the restore of ${name}`} look="row">
      <ActionForm
        verb="Retry"
        effect="This host goes on where the restore has stopped. If the volume was too small, resize it first."
        command={
          isFailed
            ? `${holdfast('volume', 'rm', name, '--force')} && ${command}`
            : holdfast('volume', 'fill', name)
        }
        commandNote={isFailed ? 'These commands start over.' : undefined}
        run={async (means) => {
          await sinceRevisionOf(volume); // It throws if the volume has gone, which the restore would make again.
          return run(means);
        }}
      />
    </Action>
  );
}
