/** Taking, cloning, rolling back to and removing snapshots, and copying files out of them. */
import { ROLLBACK_SNAPSHOTS } from '@holdfast/protocol/snapshot-names';
import { bytesText } from '@holdfast/protocol/texts';
import { useQuery } from '@tanstack/react-query';
import { Camera } from 'lucide-react';
import { useState } from 'react';
import { api, ask, type Shapes, sinceGeneration, sinceRevisionOf } from '../api/client.ts';
import { useGroupWith } from '../api/groups.ts';
import { useMirrorCopies } from '../api/live.ts';
import { snapshotsNow } from '../api/looks.ts';
import { holdfast, momentText } from '../parts/texts.ts';
import { Action, ActionForm, Field, Tick } from './action.tsx';
import { useInUse } from './in-use.ts';
import { making } from './make-volume.ts';
import { useNewName } from './new-name.ts';

interface OfSnapshot {
  volume: Shapes['Volume'];
  snapshot: Shapes['Snapshot'];
}

/** `holdfast snapshot create` */
export function TakeSnapshot({ volume }: { volume: Shapes['Volume'] }) {
  return (
    <Action label="Snapshot" title={`Snapshot ${volume.name}`} icon={Camera} look="primary">
      <TakeForm volume={volume} />
    </Action>
  );
}

function TakeForm({ volume }: { volume: Shapes['Volume'] }) {
  const { name } = volume;
  const [called, setCalled] = useState('');
  const unsynced =
    volume.policy.type === 'block' && volume.attachedTo.length > 0
      ? `If ${volume.attachedTo.join(', ')} does not answer, it has only what programs have synced. `
      : '';
  return (
    <ActionForm
      verb="Take snapshot"
      effect={`The volume is kept as it is at this moment, and containers keep running. ${unsynced}The snapshot takes space only as the volume changes.`}
      command={holdfast('snapshot', 'create', called === '' ? name : `${name}@${called}`)}
      run={async ({ ifUnanswered }) => {
        const params = { path: { volume: name }, query: await sinceGeneration(volume) };
        ifUnanswered(() => findTaken(name, params.query.since, called));
        const body = called === '' ? {} : { name: called };
        const { snapshot } = await ask(
          api.POST('/v1/volumes/{volume}/snapshots', { params, body }),
        );
        return `Snapshot ${snapshot.name} is taken.`;
      }}
    >
      <Field label="Name" placeholder="the time in UTC" value={called} set={setCalled} />
    </ActionForm>
  );
}

/** Announces the snapshot that a user has taken of a volume from a generation on, if there is one. `called` may be ''. */
export async function findTaken(volume: string, since: number, called: string) {
  const taken = (await snapshotsNow(volume, since)).find(({ name, madeBy }) =>
    called === '' ? madeBy === 'user' && /^\d{4}-/.test(name) : name === called,
  );
  return taken && `Snapshot ${taken.name} is taken.`;
}

/** The name of the snapshot that a rollback has left from a generation on, if there was one. */
export async function findKept(volume: string, since: number): Promise<string | undefined> {
  const newer = await snapshotsNow(volume, since);
  return newer.find(({ name }) => name.startsWith(ROLLBACK_SNAPSHOTS))?.name;
}

/** What can be done with one snapshot. */
export function SnapshotActions(props: OfSnapshot) {
  const path = { volume: props.volume.name, name: props.snapshot.name };
  return (
    <>
      <Action label="Clone" title={`Clone ${path.name}`} look="row">
        <CloneForm {...props} />
      </Action>
      <Action label="Roll back" title={`Roll back to ${path.name}`} look="row">
        <RollBackForm {...props} />
      </Action>
      <RemoveSnapshot {...props} />
    </>
  );
}

/** `holdfast snapshot keep` */
export function KeepSnapshot({ volume, snapshot }: OfSnapshot) {
  const path = { volume: volume.name, name: snapshot.name };
  return (
    <Action label="Keep" title={`Keep ${path.name}`} look="row">
      <ActionForm
        verb="Keep"
        effect="The snapshot no longer expires. It stays, and takes its space, until you remove it."
        command={holdfast('snapshot', 'keep', `${path.volume}@${path.name}`)}
        run={async () => {
          const request = { params: { path, query: { number: volume.number } } };
          await ask(api.POST('/v1/volumes/{volume}/snapshots/{name}/keep', request));
          return `Snapshot ${path.name} stays.`;
        }}
      />
    </Action>
  );
}

/** `holdfast snapshot rm` */
export function RemoveSnapshot(props: OfSnapshot) {
  return (
    <Action label="Remove" title={`Remove ${props.snapshot.name}`} look="row">
      <RemoveForm {...props} />
    </Action>
  );
}

/** What else follows from a removal, by who has taken the snapshot. */
const WITHOUT: Partial<Record<Shapes['Snapshot']['madeBy'], string>> = {
  backup:
    ' No backup is lost, but the next one has to look at every file. A backup or an export that reads this snapshot now will fail.',
  receive: ' A receive that was interrupted can then no longer be undone.',
};

function RemoveForm({ volume, snapshot }: OfSnapshot) {
  const path = { volume: volume.name, name: snapshot.name };
  const { data, error } = useQuery({
    queryKey: ['snapshot', volume.number, snapshot.generation],
    queryFn: () => ask(api.GET('/v1/volumes/{volume}/snapshots/{name}', { params: { path } })),
    staleTime: 'static',
    gcTime: 0,
  });
  const size = data?.snapshot;
  const freed =
    size === undefined
      ? `What that frees ${error ? `is not known: ${error.message}` : 'is being measured'}.`
      : `That frees ${size.isSettled ? '' : 'at least '}${bytesText(size.chunkBytes + size.inlineBytes)} for each copy.`;
  return (
    <ActionForm
      verb="Remove"
      isHarmful
      effect={`The state of ${momentText(snapshot.createdAt)} is gone for good. ${freed} The volume, its other snapshots and its clones stay as they are.${WITHOUT[snapshot.madeBy] ?? ''}`}
      command={holdfast('snapshot', 'rm', `${path.volume}@${path.name}`)}
      run={async ({ ifUnanswered }) => {
        const params = { path, query: await sinceGeneration(volume) };
        const done = `Snapshot ${path.name} is removed.`;
        ifUnanswered(async () => {
          const left = await snapshotsNow(volume.name);
          return left.every(({ generation }) => generation !== snapshot.generation) && done;
        });
        await ask(api.DELETE('/v1/volumes/{volume}/snapshots/{name}', { params }));
        return done;
      }}
    />
  );
}

function CloneForm({ volume, snapshot }: OfSnapshot) {
  const { name, missing, field } = useNewName(`${volume.name}-clone`);
  const from = `${volume.name}@${snapshot.name}`;
  return (
    <ActionForm
      verb="Clone"
      missing={missing}
      effect={`A new volume begins at once with the files that ${volume.name} had on ${momentText(snapshot.createdAt)}. The two share their data until one of them changes.`}
      command={holdfast('volume', 'create', name, `--from=${from}`)}
      run={making({ name, from }, () => sinceRevisionOf(volume))}
    >
      <Field label="Name of the new volume" {...field} />
    </ActionForm>
  );
}

/** What the use of some volumes means for their rollback: the properties of its form, its field, and whether it is forced. */
export function useRollBack(volumes: readonly Shapes['Volume'][]) {
  const [isTicked, setTicked] = useState(false);
  const hosts = [...new Set(volumes.flatMap(({ attachedTo }) => attachedTo))].join(', ');
  const mounted = useInUse(volumes.filter(({ policy }) => policy.type === 'block'));
  const copies = useMirrorCopies();
  const copy = volumes.find(({ name }) => copies.includes(name));
  const obstacle = copy
    ? `volume '${copy.name}' is a mirror's read-only copy; clone the snapshot, or roll back on the primary`
    : mounted && `a block volume cannot be rolled back while it is mounted, and ${mounted}`;
  const isInUse = hosts !== '';
  return {
    force: isTicked && isInUse,
    form: {
      verb: 'Roll back',
      isHarmful: true,
      obstacle,
      missing: isInUse && !isTicked && 'Stop the containers, or tick the box.',
    },
    field: isInUse && obstacle === undefined && (
      <Tick
        label={`Do it although containers on ${hosts} use the ${volumes.length === 1 ? 'volume' : 'volumes'}, and have to open their files again`}
        value={isTicked}
        set={setTicked}
      />
    ),
  };
}

function RollBackForm({ volume, snapshot }: OfSnapshot) {
  const { name } = volume;
  const { force, form, field } = useRollBack([volume]);
  const group = useGroupWith(name);
  const alone = group
    ? ` The other volumes of group ${group.name} stay as they are; the group's page rolls all back together.`
    : '';
  const done = (kept: string): string =>
    `Volume ${name} is rolled back. Snapshot ${kept} has what it was before.`;
  return (
    <ActionForm
      {...form}
      effect={`All files of ${name} become what they were on ${momentText(snapshot.createdAt)}. The present state is kept as a new snapshot, which expires after a week, so you can undo this.${alone}`}
      command={holdfast('snapshot', 'rollback', `${name}@${snapshot.name}`, force && '--force')}
      run={async ({ ifUnanswered }) => {
        const path = { volume: name, name: snapshot.name };
        const request = { params: { path, query: await sinceGeneration(volume) }, body: { force } };
        ifUnanswered(async () => {
          const kept = await findKept(name, request.params.query.since);
          return kept && done(kept);
        });
        const kept = await ask(api.POST('/v1/volumes/{volume}/snapshots/{name}/rollback', request));
        return done(kept.snapshot.name);
      }}
    >
      {field}
    </ActionForm>
  );
}

interface OfFile {
  place: { name: string; snapshot: string };
  /** The names of the directories above it. */
  above: readonly string[];
  entry: Shapes['FileEntry'];
}

/** `holdfast snapshot cp` into the volume */
export function RestoreFile(props: OfFile) {
  return (
    <Action label="Restore" title={`Restore ${props.entry.name}`} look="row">
      <RestoreFileForm {...props} />
    </Action>
  );
}

function RestoreFileForm({ place, above, entry }: OfFile) {
  const [to, setTo] = useState(`/${above.join('/')}`);
  const [overwrite, setOverwrite] = useState(false);
  const isDirectory = entry.kind === 'directory';
  const replaced = `What has this name there now is replaced${isDirectory ? ', with everything in it,' : ''} and cannot be brought back unless a snapshot has it.`;
  const from = [`${place.name}@${place.snapshot}`, ...above, entry.name].join('/');
  return (
    <ActionForm
      verb="Restore"
      canStop
      isHarmful={overwrite}
      missing={!to.startsWith('/') && 'Begin the directory with a slash.'}
      effect={`The ${isDirectory ? 'directory' : 'file'} is copied into the volume with its owner and times, completely or not at all. ${overwrite ? replaced : 'If its name is taken, nothing changes.'} Keep this page open until it is done.`}
      command={holdfast(
        'snapshot',
        'cp',
        from,
        `${place.name}:${to.replace(/\/*$/, '/')}`,
        overwrite && '--overwrite',
      )}
      run={async ({ signal }) => {
        const request = {
          params: { path: place },
          body: { path: entry.path, to, overwrite },
          signal,
        };
        const copy = await ask(
          api.POST('/ui/volumes/{name}/snapshots/{snapshot}/restores', request),
        );
        return `Restored to ${copy.to}.`;
      }}
    >
      <Field label={`Into this directory of ${place.name}`} value={to} set={setTo} />
      <Tick label="Replace what has this name" value={overwrite} set={setOverwrite} />
    </ActionForm>
  );
}
