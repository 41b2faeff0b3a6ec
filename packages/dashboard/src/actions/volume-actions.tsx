/** Making, changing, removing and bringing back volumes. */
import { parseSize } from '@holdfast/protocol/quantities';
import { bytesText, countText, durationText } from '@holdfast/protocol/texts';
import { DEFAULT_POLICY, POLICY_FIELDS } from '@holdfast/protocol/volume-policy';
import { NativeSelect, SimpleGrid } from '@mantine/core';
import { Plus, Scaling, Trash2 } from 'lucide-react';
import { useState } from 'react';
import { useLocation } from 'wouter';
import { api, ask, type Shapes, sinceRevision, sinceRevisionOf } from '../api/client.ts';
import { volumePage } from '../parts/marks.tsx';
import { holdfast } from '../parts/texts.ts';
import { Action, ActionForm, Field, Tick } from './action.tsx';
import { useNewName } from './new-name.ts';

type Volume = Shapes['Volume'];

const SIZE_HINT = 'Write a size with its unit, such as 500M or 10G.';
const SINGLE_LABEL = 'Only one host may use it at a time, as databases need';
const TYPES = [
  { value: 'file', label: 'File: all hosts share it' },
  { value: 'block', label: 'Block: one host at a time, faster with small files' },
];

/** Bytes of a size, 0 for an empty text. Undefined when it has no unit, or is no size. */
function quotaOf(text: string): number | undefined {
  if (text === '') return 0;
  return (/[a-z]/i.test(text) && parseSize(text)) || undefined;
}

/** `holdfast volume create` */
export function CreateVolume() {
  return (
    <Action label="Create volume" title="Create volume" icon={Plus} look="primary">
      <CreateForm />
    </Action>
  );
}

function CreateForm() {
  const [, navigate] = useLocation();
  const { name, isFree, field } = useNewName('');
  const [isBlock, setBlock] = useState(false);
  const [size, setSize] = useState('');
  const [replicas, setReplicas] = useState(DEFAULT_POLICY.replicas);
  const [isTicked, setSingle] = useState(false);
  const isSingle = isTicked && !isBlock;
  const quotaBytes = quotaOf(size);
  const isUsual = replicas === DEFAULT_POLICY.replicas;
  const run = async () => {
    const policy = {
      ...(isBlock ? { type: 'block' as const } : {}),
      ...(quotaBytes ? { quotaBytes } : {}),
      ...(isUsual ? {} : { replicas }),
      ...(isSingle ? { access: 'single' as const } : {}),
    };
    const params = { query: await sinceRevision() };
    await ask(api.POST('/v1/volumes', { params, body: { name, policy } }));
    navigate(volumePage(name));
    return `Volume ${name} is ready.`;
  };
  return (
    <ActionForm
      verb="Create"
      isReady={isFree && quotaBytes !== undefined && (!isBlock || quotaBytes > 0)}
      effect={creationEffect(isBlock, quotaBytes, replicas)}
      command={holdfast(
        'volume',
        'create',
        name || 'NAME',
        isBlock && '--type=block',
        (size !== '' || isBlock) && `--size=${size || 'SIZE'}`,
        !isUsual && `--replicas=${replicas}`,
        isSingle && '--access=single',
      )}
      run={run}
    >
      <Field label="Name" {...field} />
      <SimpleGrid cols={2}>
        <Field
          label={isBlock ? 'Size' : 'Size limit'}
          placeholder={isBlock ? 'such as 20G' : 'none'}
          value={size}
          set={setSize}
          error={quotaBytes === undefined && SIZE_HINT}
        />
        <NativeSelect
          label="Copies"
          data={['1', '2', '3', '4', '5', '6', '7']}
          value={replicas}
          onChange={(event) => setReplicas(Number(event.currentTarget.value))}
        />
      </SimpleGrid>
      <NativeSelect
        label="Type"
        data={TYPES}
        value={isBlock ? 'block' : 'file'}
        onChange={(event) => setBlock(event.currentTarget.value === 'block')}
      />
      {!isBlock && <Tick label={SINGLE_LABEL} value={isSingle} set={setSingle} />}
    </ActionForm>
  );
}

function creationEffect(
  isBlock: boolean,
  quotaBytes: number | undefined,
  replicas: number,
): string {
  const where = isBlock
    ? 'An empty volume appears for Docker, and is mounted on whichever host uses it.'
    : 'An empty volume appears on every host, for Docker and in /mnt/cluster.';
  return `${where} It takes space only as it fills${quotaBytes ? `, up to ${bytesText(quotaBytes)}` : ''}, and keeps ${countText(replicas, 'copy', 'copies')} of its data.${replicas === 1 ? ' The loss of any one disk loses data.' : ''}`;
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
  const [size, setSize] = useState('');
  const quotaBytes = size === 'none' ? 0 : quotaOf(size);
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
      isReady={isReady}
      effect={
        isReady
          ? `The size limit changes from ${before} to ${after}. ${result}`
          : `The size limit is ${before} now, and the volume holds ${bytesText(usedBytes)}.`
      }
      command={holdfast('volume', 'set', name, `size=${size || 'SIZE'}`)}
      run={async () => {
        const params = { path: { name }, query: await sinceRevisionOf(volume) };
        await ask(api.PATCH('/v1/volumes/{name}', { params, body: { policy: { quotaBytes } } }));
        return `The size limit of ${name} is ${after}.`;
      }}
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

/** `holdfast volume rm` */
export function RemoveVolume({ volume }: { volume: Volume }) {
  const { name, policy, attachedTo } = volume;
  const [, navigate] = useLocation();
  const { trashMs = POLICY_FIELDS.trashMs.absent } = policy;
  const label = trashMs === 0 ? 'Delete' : 'Trash';
  const fate =
    trashMs === 0
      ? 'The volume has no trash, so its files and snapshots are deleted for good.'
      : `The volume disappears from every host, with its files and snapshots. You can bring it back from the trash for ${durationText(trashMs)}.`;
  const inUse = `Containers on ${attachedTo.join(', ')} use it. Stop them first.`;
  return (
    <Action label={label} title={`${label} ${name}`} icon={Trash2}>
      <ActionForm
        verb={trashMs === 0 ? 'Delete for good' : 'Move to trash'}
        isHarmful
        isReady={attachedTo.length === 0}
        confirmWith={trashMs === 0 ? name : undefined}
        effect={attachedTo.length === 0 ? fate : `${fate} ${inUse}`}
        command={holdfast('volume', 'rm', name, '--force')}
        run={async () => {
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
  const [name, setName] = useState(removed.name);
  const { number } = removed;
  return (
    <ActionForm
      verb="Bring back"
      isReady={name !== ''}
      effect={`The volume appears on every host again, with its files, its options and ${countText(removed.snapshots, 'snapshot')}.`}
      command={holdfast(
        'trash',
        'restore',
        removed.name,
        `--number=${number}`,
        name !== removed.name && `--as=${name}`,
      )}
      run={async () => {
        const params = { path: { number }, query: await sinceRevision() };
        await ask(api.POST('/v1/trash/{number}/restore', { params, body: { name } }));
        return `Volume ${name} is back.`;
      }}
    >
      <Field label="Name" value={name} set={setName} />
    </ActionForm>
  );
}
