/** Making, changing, removing and bringing back volumes. */
import { bytesText, countText, durationText } from '@holdfast/protocol/texts';
import { DEFAULT_POLICY, POLICY_FIELDS, whyWrong } from '@holdfast/protocol/volume-policy';
import { SimpleGrid } from '@mantine/core';
import { Pencil, Plus, Scaling, Trash2 } from 'lucide-react';
import { useState } from 'react';
import { useLocation } from 'wouter';
import { api, ask, type Shapes, sinceRevision, sinceRevisionOf } from '../api/client.ts';
import { useDataHosts, useMirrorCopies } from '../api/live.ts';
import { volumeNow } from '../api/looks.ts';
import { volumePage } from '../parts/marks.tsx';
import { holdfast } from '../parts/texts.ts';
import { Action, ActionForm, Choice, Field, Tick } from './action.tsx';
import { unless, useEdits } from './edits.ts';
import { making } from './make-volume.ts';
import { useNewName } from './new-name.ts';
import { settingOptions } from './set-options.ts';
import { bytesOf, policyFlags, SIZE_HINT, sizeText, useShape } from './volume-shape.tsx';

type Volume = Shapes['Volume'];

const SINGLE_LABEL = 'Only one host may use it at a time, as databases need';

/** `holdfast volume create` */
export function CreateVolume() {
  return (
    <Action label="Create volume" title="Create volume" icon={Plus} look="primary">
      <CreateForm />
    </Action>
  );
}

function CreateForm() {
  const { name, missing, field } = useNewName('');
  const hosts = useDataHosts();
  const { isBlock, ...shape } = useShape(undefined);
  const [copies, setCopies] = useState(String(DEFAULT_POLICY.replicas));
  const [isTicked, setSingle] = useState(false);
  const isSingle = isTicked && !isBlock;
  const replicas = Number(copies);
  // The default stays on offer in a smaller cluster, where the volume then gains copies as hosts join.
  const most = Math.min(
    POLICY_FIELDS.replicas.range[1],
    Math.max(hosts, replicas, DEFAULT_POLICY.replicas),
  );
  const policy = {
    ...shape.policy,
    ...(replicas !== DEFAULT_POLICY.replicas && { replicas }),
    ...(isSingle && { access: 'single' as const }),
  };
  return (
    <ActionForm
      verb="Create"
      missing={missing || shape.missing}
      effect={`${creationEffect(isBlock, policy.quotaBytes)} ${copiesEffect(replicas, hosts)}`}
      command={holdfast('volume', 'create', name, ...policyFlags(policy))}
      run={making({ name, policy }, sinceRevision)}
    >
      <Field label="Name" {...field} />
      {shape.fields}
      <Choice
        label="Copies"
        data={Array.from({ length: most }, (_, index) => String(index + 1))}
        value={copies}
        set={setCopies}
      />
      {!isBlock && <Tick label={SINGLE_LABEL} value={isSingle} set={setSingle} />}
    </ActionForm>
  );
}

function creationEffect(isBlock: boolean, quotaBytes: number | undefined): string {
  const where = isBlock
    ? 'An empty volume appears for Docker, and is mounted on whichever host uses it.'
    : 'An empty volume appears on every host, for Docker and in /mnt/cluster.';
  return `${where} It takes space only as it fills${quotaBytes ? `, up to ${bytesText(quotaBytes)}` : ''}.`;
}

function copiesEffect(replicas: number, hosts: number): string {
  const copies = Math.min(replicas, hosts);
  const until = copies < replicas ? `, and ${replicas} once ${replicas} hosts store data` : '';
  return `It keeps ${countText(copies, 'copy', 'copies')} of its data${until}.${copies === 1 ? ' The loss of any one disk loses data.' : ''}`;
}

function useCopyObstacle(name: string): string | false {
  return (
    useMirrorCopies().includes(name) &&
    "this is a mirror's copy, which follows its primary; change it there"
  );
}

/** `holdfast volume set NAME size=…` */
export function ResizeVolume(props: { volume: Volume; usedBytes: number | undefined }) {
  return (
    <Action label="Resize" title={`Resize ${props.volume.name}`} icon={Scaling}>
      <ResizeForm {...props} />
    </Action>
  );
}

function ResizeForm({ volume, usedBytes = 0 }: Parameters<typeof ResizeVolume>[0]) {
  const { name, policy } = volume;
  const obstacle = useCopyObstacle(name);
  const [size, setSize] = useState('');
  const quotaBytes = bytesOf(size);
  const isBlock = policy.type === 'block';
  const isShrinking = isBlock && size !== '' && (quotaBytes ?? 0) < policy.quotaBytes;
  const isReady = size !== '' && quotaBytes !== undefined && !isShrinking;
  const [before, after] = [policy.quotaBytes, quotaBytes ?? 0].map((bytes) =>
    bytesText(bytes, 'none'),
  );
  const isTight = quotaBytes !== undefined && quotaBytes > 0 && quotaBytes <= usedBytes;
  const result = isTight
    ? `It already holds ${bytesText(usedBytes)}, so nothing more can be written until files are removed.`
    : `Containers keep running, and no data moves.${isBlock ? ' This cannot be undone.' : ''}`;
  return (
    <ActionForm
      verb="Resize"
      obstacle={obstacle}
      missing={!isReady && (size === '' ? 'Give a size.' : 'Correct the size.')}
      effect={
        isReady
          ? `The size limit changes from ${before} to ${after}. ${result}`
          : `The size limit is ${before} now, and the volume holds ${bytesText(usedBytes)}.`
      }
      {...settingOptions(volume, { quotaBytes }, `The size limit of ${name} is ${after}.`)}
    >
      <Field
        label="Size limit"
        placeholder={isBlock ? 'such as 10G' : 'such as 10G, or none'}
        value={size}
        set={setSize}
        error={
          quotaBytes === undefined ? SIZE_HINT : isShrinking && 'A block volume can only grow.'
        }
      />
    </ActionForm>
  );
}

/** `holdfast volume set NAME iops=… bandwidth=…` */
export function LimitVolume({ volume }: { volume: Volume }) {
  return (
    <Action label="Limit load" title={`Limit load of ${volume.name}`} look="row">
      <LimitForm volume={volume} />
    </Action>
  );
}

function LimitForm({ volume }: { volume: Volume }) {
  const { name, policy } = volume;
  const obstacle = useCopyObstacle(name);
  const { values, edited, missing, field } = useEdits({
    count: String(policy.iops ?? ''),
    size: sizeText(policy.bytesPerSecond ?? 0),
  });
  const count = unless('none', values.count);
  const [iops, bytesPerSecond] = [Number(count), bytesOf(values.size)];
  const countError = /^\d*$/.test(count) ? whyWrong('iops', iops) : 'Write a whole number.';
  const sizeError =
    bytesPerSecond === undefined ? SIZE_HINT : whyWrong('bytesPerSecond', bytesPerSecond);
  const changed = {
    ...(edited.count !== undefined && { iops }),
    ...(edited.size !== undefined && { bytesPerSecond }),
  };
  return (
    <ActionForm
      verb="Set the limits"
      obstacle={obstacle}
      missing={missing || ((countError ?? sizeError) && 'Correct the limit.')}
      effect={`On each host, reads and writes of ${name} wait when they go beyond a limit. Containers keep running.`}
      {...settingOptions(volume, changed, `The limits of ${name} are set.`)}
    >
      <SimpleGrid cols={{ base: 1, xs: 2 }}>
        <Field
          label="Reads and writes a second"
          placeholder="none"
          {...field('count')}
          error={countError}
        />
        <Field
          label="Bytes a second"
          placeholder="none, or such as 50M"
          {...field('size')}
          error={sizeError}
        />
      </SimpleGrid>
    </ActionForm>
  );
}

/** `holdfast volume rm` */
export function RemoveVolume({ volume }: { volume: Volume }) {
  const { name, policy } = volume;
  const [, navigate] = useLocation();
  const { trashMs = POLICY_FIELDS.trashMs.absent } = policy;
  const label = trashMs === 0 ? 'Delete' : 'Trash';
  const fate =
    trashMs === 0
      ? 'The volume has no trash, so its files and snapshots are deleted for good.'
      : `The volume disappears from every host, with its files and snapshots. You can bring it back from the trash for ${durationText(trashMs)}.`;
  const inUse = inUseText(volume);
  return (
    <Action label={label} title={`${label} ${name}`} icon={Trash2}>
      <ActionForm
        verb={trashMs === 0 ? 'Delete for good' : 'Move to trash'}
        isHarmful
        obstacle={inUse}
        confirmWith={trashMs === 0 ? name : undefined}
        effect={fate}
        command={holdfast('volume', 'rm', name, '--force')}
        run={async ({ ifUnanswered }) => {
          ifUnanswered(async () => {
            if ((await volumeNow(name))?.number === volume.number) return false;
            navigate('/volumes');
            return `Volume ${name} is removed.`;
          });
          const params = {
            path: { name },
            query: { force: true, ...(await sinceRevisionOf(volume)) },
          };
          const { until } = await ask(api.DELETE('/v1/volumes/{name}', { params }));
          navigate('/volumes');
          return `Volume ${name} is ${until === undefined ? 'deleted' : 'in the trash'}.`;
        }}
      />
    </Action>
  );
}

/** `holdfast volume rename` */
export function RenameVolume({ volume }: { volume: Volume }) {
  return (
    <Action label="Rename" title={`Rename ${volume.name}`} icon={Pencil}>
      <RenameForm volume={volume} />
    </Action>
  );
}

function RenameForm({ volume }: { volume: Volume }) {
  const { name, missing, field } = useNewName('');
  const [, navigate] = useLocation();
  const done = (): string => {
    navigate(volumePage(name));
    return `Volume ${volume.name} is called ${name} now.`;
  };
  return (
    <ActionForm
      verb="Rename"
      missing={missing}
      obstacle={inUseText(volume)}
      effect="The volume keeps its snapshots, options, schedules and backups. Containers, Compose files and restricted tokens go by the name, so change those."
      command={holdfast('volume', 'rename', volume.name, name)}
      run={async ({ ifUnanswered }) => {
        ifUnanswered(async () => (await volumeNow(name))?.number === volume.number && done());
        const params = { path: { volume: volume.name }, query: await sinceRevisionOf(volume) };
        await ask(api.POST('/v1/volumes/{volume}/rename', { params, body: { name } }));
        return done();
      }}
    >
      <Field label="New name" {...field} />
    </ActionForm>
  );
}

function inUseText({ name, attachedTo }: Volume): string | false {
  return (
    attachedTo.length > 0 &&
    `it is attached to ${attachedTo.join(', ')}; stop the containers that use it, or if it was attached by hand, run '${holdfast('volume', 'detach', name)}' there`
  );
}

/** `holdfast trash restore` and `holdfast trash empty` */
export function TrashActions({ removed }: { removed: Shapes['TrashedVolume'] }) {
  const { name, number, bytes, snapshots } = removed;
  return (
    <>
      <Action label="Bring back" title={`Bring back ${name}`} look="row">
        <BringBackForm removed={removed} />
      </Action>
      <Action label="Delete" title={`Delete ${name} for good`} look="row">
        <ActionForm
          verb="Delete for good"
          isHarmful
          confirmWith={name}
          effect={`Its files and ${countText(snapshots, 'snapshot')} are deleted${bytes === undefined ? '' : `, which gives back ${bytesText(bytes)} for each copy`}. Its backups stay.`}
          command={holdfast('trash', 'empty', name, `--number=${number}`)}
          run={async () => {
            const params = { path: { number }, query: await sinceRevision() };
            await ask(api.DELETE('/v1/trash/{number}', { params }));
            return `Volume ${name} is deleted.`;
          }}
        />
      </Action>
    </>
  );
}

function BringBackForm({ removed }: { removed: Shapes['TrashedVolume'] }) {
  const { name, missing, field } = useNewName(removed.name);
  const { number } = removed;
  return (
    <ActionForm
      verb="Bring back"
      missing={missing}
      effect={`The volume appears on every host again, with its files, its options and ${countText(removed.snapshots, 'snapshot')}.`}
      command={holdfast(
        'trash',
        'restore',
        removed.name,
        `--number=${number}`,
        name !== removed.name && `--as=${name}`,
      )}
      run={async ({ ifUnanswered }) => {
        const params = { path: { number }, query: await sinceRevision() };
        const done = `Volume ${name} is back.`;
        ifUnanswered(async () => (await volumeNow(name))?.number === number && done);
        await ask(api.POST('/v1/trash/{number}/restore', { params, body: { name } }));
        return done;
      }}
    >
      <Field label="Name" {...field} />
    </ActionForm>
  );
}
