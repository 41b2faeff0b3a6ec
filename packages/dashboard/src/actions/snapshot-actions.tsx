/** Taking, cloning, rolling back to and removing snapshots, and copying files out of them. */
import { bytesText } from '@holdfast/protocol/texts';
import { useQuery } from '@tanstack/react-query';
import { Camera } from 'lucide-react';
import { useState } from 'react';
import { useLocation } from 'wouter';
import { api, ask, type Shapes, sinceGeneration, sinceRevisionOf } from '../api/client.ts';
import { volumePage } from '../parts/marks.tsx';
import { holdfast, momentText } from '../parts/texts.ts';
import { Action, ActionForm, Field, Tick } from './action.tsx';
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
  return (
    <ActionForm
      verb="Take snapshot"
      effect="The volume is kept as it is at this moment, and containers keep running. The snapshot takes space only as the volume changes."
      command={holdfast('snapshot', 'create', called === '' ? name : `${name}@${called}`)}
      run={async () => {
        const params = { path: { volume: name }, query: await sinceGeneration(volume) };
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
      <Action label="Remove" title={`Remove ${path.name}`} look="row">
        <RemoveForm {...props} />
      </Action>
    </>
  );
}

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
      effect={`The state of ${momentText(snapshot.createdAt)} is gone for good. ${freed} The volume, its other snapshots and its clones stay as they are.`}
      command={holdfast('snapshot', 'rm', `${path.volume}@${path.name}`)}
      run={async () => {
        const params = { path, query: await sinceGeneration(volume) };
        await ask(api.DELETE('/v1/volumes/{volume}/snapshots/{name}', { params }));
        return `Snapshot ${path.name} is removed.`;
      }}
    />
  );
}

function CloneForm({ volume, snapshot }: OfSnapshot) {
  const [, navigate] = useLocation();
  const { name, isFree, field } = useNewName(`${volume.name}-clone`);
  const from = `${volume.name}@${snapshot.name}`;
  return (
    <ActionForm
      verb="Clone"
      isReady={isFree}
      effect={`A new volume begins at once with the files that ${volume.name} had on ${momentText(snapshot.createdAt)}. The two share their data until one of them changes.`}
      command={holdfast('volume', 'create', name, `--from=${from}`)}
      run={async () => {
        const params = { query: await sinceRevisionOf(volume) };
        await ask(api.POST('/v1/volumes', { params, body: { name, from } }));
        navigate(volumePage(name));
        return `Volume ${name} is ready.`;
      }}
    >
      <Field label="Name of the new volume" {...field} />
    </ActionForm>
  );
}

function RollBackForm({ volume, snapshot }: OfSnapshot) {
  const { name, attachedTo } = volume;
  const [force, setForce] = useState(false);
  const isInUse = attachedTo.length > 0;
  const isBlock = volume.policy.type === 'block';
  const ofOpenFiles = !isBlock
    ? ' Files that are open have to be opened again.'
    : isInUse
      ? ` First stop what uses it on ${attachedTo.join(', ')}: a block volume cannot be rolled back while it is mounted.`
      : '';
  return (
    <ActionForm
      verb="Roll back"
      isHarmful
      isReady={force || !isInUse}
      effect={`All files of ${name} become what they were on ${momentText(snapshot.createdAt)}. The present state is kept as a new snapshot, so you can undo this.${ofOpenFiles}`}
      command={holdfast('snapshot', 'rollback', `${name}@${snapshot.name}`, force && '--force')}
      run={async () => {
        const path = { volume: name, name: snapshot.name };
        const request = { params: { path, query: await sinceGeneration(volume) }, body: { force } };
        const kept = await ask(api.POST('/v1/volumes/{volume}/snapshots/{name}/rollback', request));
        return `Volume ${name} is rolled back. Snapshot ${kept.snapshot.name} has what it was before.`;
      }}
    >
      {isInUse && !isBlock && (
        <Tick
          label={`Do it although containers on ${attachedTo.join(', ')} use the volume`}
          value={force}
          set={setForce}
        />
      )}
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
      isReady={to.startsWith('/')}
      effect={`The ${isDirectory ? 'directory' : 'file'} is copied into the volume with its owner and times, completely or not at all. ${overwrite ? replaced : 'If its name is taken, nothing changes.'} Keep this page open until it is done.`}
      command={holdfast(
        'snapshot',
        'cp',
        from,
        `${place.name}:${to.replace(/\/*$/, '/')}`,
        overwrite && '--overwrite',
      )}
      run={async (signal) => {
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
