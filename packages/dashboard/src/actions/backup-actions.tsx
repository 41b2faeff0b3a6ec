/** Backing up at once, and making a volume from a backup. */
import { api, ask, type Shapes } from '../api/client.ts';
import { holdfast, momentText } from '../parts/texts.ts';
import { Action, ActionForm, Field } from './action.tsx';
import { useNewName } from './new-name.ts';

/** `holdfast backup schedule run` */
export function BackUpNow({ name, repository }: { name: string; repository: string }) {
  return (
    <Action label="Back up now" title={`Back up now: ${name}`} look="row">
      <ActionForm
        verb="Back up"
        effect={`A host takes a snapshot of ${name}, and sends what has changed to the repository ${repository}. Containers keep running.`}
        command={holdfast('backup', 'schedule', 'run', name)}
        run={async () => {
          await ask(api.POST('/v1/volumes/{name}/backup', { params: { path: { name } } }));
          return `The backup of ${name} begins.`;
        }}
      />
    </Action>
  );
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
  const { name, isFree, field } = useNewName(`${volume}-restored`);
  return (
    <ActionForm
      verb="Restore"
      isReady={isFree}
      effect={`A new volume with the default options gets the files that ${volume} had on ${momentText(at)}. No other volume changes. The overview shows how far it is, and containers can use it when it is done.`}
      command={holdfast(
        'volume',
        'create',
        name || 'NAME',
        `--from-backup=${repository}:${volume}@${id.slice(0, 8)}`,
        '--without-policy',
      )}
      run={async () => {
        const request = { params: { path: { name: repository, id } }, body: { volume, name } };
        await ask(api.POST('/ui/repositories/{name}/backups/{id}/restores', request));
        return `Volume ${name} is being restored.`;
      }}
    >
      <Field label="Name of the new volume" {...field} />
    </ActionForm>
  );
}
