/** Taking, rolling back to and removing the snapshots of a group. The commands name the volumes, so they mean just those shown. */
import { Camera } from 'lucide-react';
import { useState } from 'react';
import { api, ask, type Shapes, sinceGeneration } from '../api/client.ts';
import { type GroupSnapshot, type ShownGroup, useStrays } from '../api/groups.ts';
import { useLive } from '../api/live.ts';
import { holdfast, momentText } from '../parts/texts.ts';
import { Action, ActionForm, Choice, Field } from './action.tsx';
import { findKept, findTaken, useRollBack } from './snapshot-actions.tsx';

type Volumes = readonly Shapes['Volume'][];

interface OfSnapshot {
  group: ShownGroup;
  snapshot: GroupSnapshot;
}

function namesOf(volumes: Volumes, between = ', '): string {
  return volumes.map(({ name }) => name).join(between);
}

function membersOf(volumes: Volumes) {
  return Promise.all(
    volumes.map(async (one) => ({ volume: one.name, ...(await sinceGeneration(one)) })),
  );
}

/** What is found for the first member, if something is for each. */
async function foundForAll(finds: Promise<string | undefined>[]): Promise<string | undefined> {
  const found = await Promise.all(finds);
  return found.includes(undefined) ? undefined : found[0];
}

/** `holdfast snapshot create A,B` */
export function SnapshotGroup({ group, look }: { group: ShownGroup; look: 'primary' | 'row' }) {
  const icon = look === 'primary' ? Camera : undefined;
  return (
    <Action label="Snapshot" title={`Snapshot group ${group.name}`} {...{ icon, look }}>
      <TakeForm volumes={group.volumes} />
    </Action>
  );
}

function TakeForm({ volumes }: { volumes: Volumes }) {
  const [called, setCalled] = useState('');
  const list = namesOf(volumes, ',');
  return (
    <ActionForm
      verb="Take snapshot"
      effect={`One snapshot keeps ${namesOf(volumes)} as a power cut would leave them at one instant. Containers keep running, and their writes wait for a moment.`}
      command={holdfast('snapshot', 'create', called === '' ? list : `${list}@${called}`)}
      run={async ({ ifUnanswered }) => {
        const members = await membersOf(volumes);
        ifUnanswered(() =>
          foundForAll(members.map(({ volume, since }) => findTaken(volume, since, called))),
        );
        const body = { volumes: members, ...(called !== '' && { name: called }) };
        const { snapshots } = await ask(api.POST('/v1/group-snapshots', { body }));
        return `Snapshot ${snapshots[0]?.name} is taken.`;
      }}
    >
      <Field label="Name" placeholder="the time in UTC" value={called} set={setCalled} />
    </ActionForm>
  );
}

/** What can be done with one snapshot of a group. */
export function GroupSnapshotActions(props: OfSnapshot) {
  const { name } = props.snapshot;
  return (
    <>
      <Action label="Roll back" title={`Roll back the group to ${name}`} look="row">
        <RollBackForm {...props} />
      </Action>
      <Action label="Remove" title={`Remove ${name} from the group`} look="row">
        <RemoveForm snapshot={props.snapshot} />
      </Action>
    </>
  );
}

/** Has the user decide about volumes that may be the project's, as the command does by asking for their names. */
function useStrayChoice({ group, snapshot }: OfSnapshot) {
  const { data: numbers, error } = useStrays(group, snapshot);
  const all = useLive('/v1/volumes').data?.volumes ?? [];
  const strays = all.filter(({ number }) => numbers?.includes(number));
  const [choice, set] = useState<'' | 'with' | 'without'>('');
  return {
    chosen: choice === 'with' ? strays : [],
    obstacle: error?.message,
    missing:
      numbers === undefined
        ? 'Looking for other volumes with this snapshot…'
        : strays.length > 0 && choice === '' && `Choose what becomes of ${namesOf(strays)}.`,
    field: strays.length > 0 && (
      <Choice
        label={`What becomes of ${namesOf(strays)}`}
        description={`The snapshot was taken together with ${namesOf(strays)}, but the project is not known to use ${strays.length === 1 ? 'that volume' : 'those volumes'}.`}
        data={[
          { value: '', label: 'Choose…' },
          { value: 'with', label: 'Roll back too' },
          { value: 'without', label: 'Do not roll back' },
        ]}
        value={choice}
        set={set}
      />
    ),
  };
}

function RollBackForm({ group, snapshot }: OfSnapshot) {
  const { name, createdAt } = snapshot;
  const strays = useStrayChoice({ group, snapshot });
  const volumes = [...snapshot.volumes, ...strays.chosen];
  const { force, form, field } = useRollBack(volumes);
  const others = group.volumes.filter(({ number }) =>
    volumes.every((one) => one.number !== number),
  );
  const leftOut =
    others.length === 0
      ? ''
      : ` Not in this snapshot, and not rolled back: ${namesOf(others)}. The group is then not of one instant.`;
  const done = (kept = ''): string =>
    `Rolled back: ${namesOf(volumes)}. Snapshot ${kept} has what was there before.`;
  return (
    <ActionForm
      {...form}
      obstacle={form.obstacle ?? strays.obstacle}
      missing={strays.missing || form.missing}
      effect={`All files of ${namesOf(volumes)} become what they were on ${momentText(createdAt)}. The present state is kept for a week as a new snapshot, so you can undo this.${leftOut}`}
      command={holdfast(
        'snapshot',
        'rollback',
        `${namesOf(volumes, ',')}@${name}`,
        force && '--force',
      )}
      run={async ({ ifUnanswered }) => {
        const members = await membersOf(volumes);
        ifUnanswered(async () => {
          const kept = await foundForAll(
            members.map(({ volume, since }) => findKept(volume, since)),
          );
          return kept && done(kept);
        });
        const request = { params: { path: { name } }, body: { volumes: members, force } };
        const { snapshots } = await ask(api.POST('/v1/group-snapshots/{name}/rollback', request));
        return done(snapshots[0]?.name);
      }}
    >
      {strays.field}
      {field}
    </ActionForm>
  );
}

function RemoveForm({ snapshot: { name, createdAt, volumes } }: Pick<OfSnapshot, 'snapshot'>) {
  return (
    <ActionForm
      verb="Remove"
      isHarmful
      effect={`The state of ${momentText(createdAt)} is gone for good from ${namesOf(volumes)}. The volumes, their other snapshots and their clones stay as they are.`}
      command={holdfast('snapshot', 'rm', `${namesOf(volumes, ',')}@${name}`)}
      run={async () => {
        for (const { volume, ...query } of await membersOf(volumes)) {
          const params = { path: { volume, name }, query };
          await ask(api.DELETE('/v1/volumes/{volume}/snapshots/{name}', { params }));
        }
        return `Snapshot ${name} is removed.`;
      }}
    />
  );
}
