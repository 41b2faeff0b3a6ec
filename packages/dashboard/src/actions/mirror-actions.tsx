/** Making, pacing and ending mirrors. */
import { parseDuration } from '@holdfast/protocol/quantities';
import { countText } from '@holdfast/protocol/texts';
import { Checkbox, SimpleGrid, Text } from '@mantine/core';
import { Plus } from 'lucide-react';
import { useState } from 'react';
import { api, ask, type Shapes } from '../api/client.ts';
import { useLive } from '../api/live.ts';
import { mirrorNow } from '../api/looks.ts';
import { CommandLine } from '../parts/marks.tsx';
import { holdfast } from '../parts/texts.ts';
import { Action, ActionForm, Field } from './action.tsx';
import { useEdits } from './edits.ts';
import { RoleActions } from './mirror-roles.tsx';
import { DrillMirror } from './standby-actions.tsx';
import { bytesOf, SIZE_HINT, sizeText } from './volume-shape.tsx';

type Mirror = Shapes['Mirror'];

const DAY_MS = 86_400_000;

/** `holdfast mirror create` */
export function CreateMirror() {
  return (
    <Action label="Create mirror" title="Create mirror" icon={Plus}>
      <PairForm />
    </Action>
  );
}

/** What can be done with a mirror in this cluster's present role. */
export function MirrorActions({ mirror }: { mirror: Mirror }) {
  const { name, role, isSplitBrain } = mirror;
  return (
    <>
      {role === 'standby' && <DrillMirror mirror={mirror} />}
      <RoleActions mirror={mirror} />
      {role === 'primary' && !isSplitBrain && (
        <>
          <Action label="Change" title={`Change mirror ${name}`} look="row">
            <PaceForm mirror={mirror} />
          </Action>
          <Action label="Pair again" title={`Pair again: ${name}`} look="row">
            <PairForm before={mirror} />
          </Action>
        </>
      )}
      <Action label="Remove" title={`Remove mirror ${name}`} look="row">
        <RemoveForm mirror={mirror} />
      </Action>
    </>
  );
}

/** The fields for interval and limit. Request and flags have only what the user has touched. */
function usePace({ intervalMs = 60_000, bytesPerSecond = 0 }: Partial<Mirror> = {}) {
  const { values, edited, field, ...edits } = useEdits({
    interval: intervalMs % 60_000 === 0 ? `${intervalMs / 60_000}m` : `${intervalMs / 1_000}s`,
    limit: sizeText(bytesPerSecond),
  });
  const [ms = 0, bytes] = [parseDuration(values.interval), bytesOf(values.limit)];
  const isInterval = ms >= 1_000 && ms <= DAY_MS;
  const [hasInterval, hasLimit] = [edited.interval !== undefined, edited.limit !== undefined];
  return {
    unchanged: edits.missing,
    missing:
      (!isInterval && 'Correct the interval.') || (bytes === undefined && 'Correct the limit.'),
    body: { ...(hasInterval && { intervalMs: ms }), ...(hasLimit && { bytesPerSecond: bytes }) },
    flags: [
      hasInterval && `--interval=${values.interval}`,
      hasLimit && `--limit=${sizeText(bytes ?? 0) || 'none'}`,
    ],
    fields: (
      <SimpleGrid cols={{ base: 1, xs: 2 }}>
        <Field
          label="Interval"
          {...field('interval')}
          error={!isInterval && 'Write a time from 1s to 24h, such as 30s or 5m.'}
        />
        <Field
          label="Bytes a second"
          placeholder="none, or such as 50M"
          {...field('limit')}
          error={bytes === undefined && SIZE_HINT}
        />
      </SimpleGrid>
    ),
  };
}

function PaceForm({ mirror }: { mirror: Mirror }) {
  const { name } = mirror;
  const { unchanged, missing, body, flags, fields } = usePace(mirror);
  return (
    <ActionForm
      verb="Change"
      missing={missing || unchanged}
      effect="The standby fetches what has changed once in each interval, and no faster than the limit."
      command={holdfast('mirror', 'set', name, ...flags)}
      run={async () => {
        await ask(api.PATCH('/v1/mirrors/{name}', { params: { path: { name } }, body }));
        return `Mirror ${name} is changed.`;
      }}
    >
      {fields}
    </ActionForm>
  );
}

/** The choice among the volumes that no other mirror has. */
function useVolumeChoice(before: Mirror | undefined) {
  const others = useLive('/v1/status').data?.mirrors?.filter(({ name }) => name !== before?.name);
  const taken = new Set(others?.flatMap(({ volumes }) => volumes.map(({ volume }) => volume)));
  const free = (useLive('/v1/volumes').data?.volumes ?? [])
    .flatMap(({ name, state }) => (state === 'ready' && !taken.has(name) ? name : []))
    .sort();
  const [volumes, set] = useState(before?.volumes.map(({ volume }) => volume) ?? []);
  return {
    volumes,
    obstacle: free.length === 0 && 'there is no volume that is not in a mirror already',
    field: (
      <Checkbox.Group label="Volumes" value={volumes} onChange={set}>
        <SimpleGrid
          cols={{ base: 1, xs: 2 }}
          spacing="xs"
          mt={6}
          mah={200}
          style={{ overflowY: 'auto' }}
        >
          {free.map((name) => (
            <Checkbox key={name} value={name} label={<span className="text">{name}</span>} />
          ))}
        </SimpleGrid>
      </Checkbox.Group>
    ),
  };
}

function PairForm({ before }: { before?: Mirror }) {
  const [name, setName] = useState(before?.name ?? '');
  const { volumes, obstacle, field } = useVolumeChoice(before);
  const pace = usePace(before);
  const replace = before !== undefined;
  const effect = replace
    ? 'You get a new token. The standby is cut off until it joins with that, and keeps its copies.'
    : 'You get a command with which a second cluster becomes the standby. It then keeps a read-only copy of these volumes, all of one instant. It copies mistakes too, so keep your backups.';
  return (
    <ActionForm
      verb={replace ? 'Make the token' : 'Create'}
      obstacle={obstacle}
      missing={
        (name === '' && 'Give the mirror a name.') ||
        (volumes.length === 0 && 'Choose a volume.') ||
        pace.missing
      }
      effect={effect}
      command={holdfast(
        'mirror',
        'create',
        name,
        ...volumes,
        replace && '--replace',
        ...pace.flags,
      )}
      run={async ({ ifUnanswered }) => {
        if (!replace)
          ifUnanswered(
            async () =>
              (await mirrorNow(name)) &&
              `Mirror ${name} exists, but its token was lost on the way. Pair again gives a new one.`,
          );
        const body = { name, volumes, replace, ...pace.body };
        const { token, addresses } = await ask(api.POST('/v1/mirrors', { body }));
        return (
          <>
            <Text size="sm">
              Within 24 hours, paste this into <b>Join mirror</b> in the standby's dashboard, or run
              it on one of its peers. The token is shown only this once.
            </Text>
            <CommandLine>
              {holdfast('mirror', 'join', token, '--peer', addresses.join())}
            </CommandLine>
          </>
        );
      }}
    >
      {!replace && <Field label="Name" value={name} set={setName} />}
      {field}
      {pace.fields}
    </ActionForm>
  );
}

function RemoveForm({ mirror: { name, role, volumes } }: { mirror: Mirror }) {
  const state =
    role === 'standby' || role === 'promoting'
      ? ' They may be in the middle of a round: to go on from one instant, promote this cluster first.'
      : '';
  const done = `Mirror ${name} is removed here. Remove it on the other cluster too.`;
  return (
    <ActionForm
      verb="Remove"
      isHarmful
      confirmWith={name}
      effect={`Nothing is copied any more. This cluster keeps the mirror's ${countText(volumes.length, 'volume')}, and containers can write there.${state}`}
      command={holdfast('mirror', 'rm', name)}
      run={async ({ ifUnanswered }) => {
        ifUnanswered(async () => (await mirrorNow(name)) === undefined && done);
        const { kept } = await ask(
          api.DELETE('/v1/mirrors/{name}', { params: { path: { name } } }),
        );
        return kept === undefined ? done : `${done} Snapshot ${kept} shows the last whole round.`;
      }}
    />
  );
}
