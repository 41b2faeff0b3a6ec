/** The mirrors of this cluster, with their lag. */

import { MIRROR_SNAPSHOTS } from '@holdfast/protocol/snapshot-names';
import { bytesText, durationText } from '@holdfast/protocol/texts';
import { Group, Loader, Stack } from '@mantine/core';
import { MirrorActions } from '../actions/mirror-actions.tsx';
import type { Shapes } from '../api/client.ts';
import { useLive, useVolumesOf } from '../api/live.ts';
import { Members } from './groups.tsx';
import { Panel } from './layout.tsx';
import { Muted, Pill, Sentence, useNow, VolumeLink } from './marks.tsx';
import { momentText } from './texts.ts';

type Mirror = Shapes['Mirror'];

const ROLES: Readonly<Record<Mirror['role'], string>> = {
  primary: 'This cluster is the primary',
  demoted: 'This cluster is handing over',
  standby: 'This cluster is the standby',
  promoting: 'This cluster is taking over',
};

/** All of them, or with `of` the one that has that volume. Nothing when there are none. */
export function Mirrors({ of }: { of?: string }) {
  const mirrors = (useLive('/v1/status').data?.mirrors ?? []).filter(
    ({ volumes }) => of === undefined || volumes.some(({ volume }) => volume === of),
  );
  if (mirrors.length === 0) return null;
  return (
    <Panel title={of === undefined ? 'Mirrors' : 'Mirror'}>
      <div className="rows">
        {mirrors.map((mirror) => (
          <MirrorRow key={mirror.name} mirror={mirror} />
        ))}
      </div>
    </Panel>
  );
}

function Lag({ mirror }: { mirror: Mirror }) {
  const nowMs = useNow(1_000);
  const { lagMs, isBehind, isSplitBrain, partner, volumes } = mirror;
  const at = lagMs === undefined ? undefined : volumes[0]?.syncedAt;
  if (isSplitBrain) return <Pill tone="error">split-brain</Pill>;
  if (at === undefined)
    return (
      <Pill tone={isBehind ? 'warning' : 'accent'}>
        {partner === undefined ? 'no standby has joined' : 'no whole copy yet'}
      </Pill>
    );
  return (
    <span title={`The standby has the state of ${momentText(at)}`}>
      <Pill tone={isBehind ? 'warning' : 'ok'}>
        {durationText(Math.max(0, nowMs - Date.parse(at)))} behind
      </Pill>
    </span>
  );
}

/** What the clusters are busy with. It comes from their state, so it is the same after a reload and on every host. */
function Progress({ mirror }: { mirror: Mirror }) {
  const { role, partner, lagMs, isSplitBrain } = mirror;
  const bytes = useVolumesOf(mirror).reduce((sum, { usedBytes = 0 }) => sum + usedBytes, 0);
  const isCopying = lagMs === undefined && partner !== undefined;
  const texts: Record<Mirror['role'], string | false> = {
    primary: isCopying && `The standby is fetching a whole copy of ${bytesText(bytes)}.`,
    demoted: 'The volumes are read-only. Waiting until the standby has the rest.',
    standby:
      partner?.role === 'demoted'
        ? 'The primary is handing over. Fetching the rest.'
        : isCopying && `Fetching a whole copy: ${bytesText(bytes)} so far.`,
    promoting: 'Bringing the volumes to the last whole round.',
  };
  const text = !isSplitBrain && texts[role];
  return (
    text && (
      <Group gap="xs" wrap="nowrap">
        <Loader size={14} flex="none" />
        <Muted>{text}</Muted>
      </Group>
    )
  );
}

/** The clones of its rounds, which somebody has to remove after a drill. */
function Drills({ mirror }: { mirror: Mirror }) {
  const copies = useVolumesOf(mirror).map(({ number }) => number);
  const clones = (useLive('/v1/volumes').data?.volumes ?? []).filter(
    ({ from }) => from?.snapshot.startsWith(MIRROR_SNAPSHOTS) && copies.includes(from.volume),
  );
  if (clones.length === 0) return null;
  return (
    <Group gap="2px 16px">
      <Muted>Clones for a drill:</Muted>
      <Members volumes={clones} />
    </Group>
  );
}

function MirrorRow({ mirror }: { mirror: Mirror }) {
  const { name, role, intervalMs, bytesPerSecond, volumes, problem } = mirror;
  const limit = bytesPerSecond === 0 ? '' : `, at up to ${bytesText(bytesPerSecond)}/s`;
  return (
    <Stack gap={6}>
      <Group gap="xs">
        <strong className="text">{name}</strong>
        <Lag mirror={mirror} />
        <Muted>
          {ROLES[role]}. A round every {durationText(intervalMs)}
          {limit}.
        </Muted>
        <Group gap={6} ml="auto">
          <MirrorActions mirror={mirror} />
        </Group>
      </Group>
      <Group gap="md">
        {volumes.map(({ volume }) => (
          <VolumeLink key={volume} name={volume} />
        ))}
      </Group>
      <Progress mirror={mirror} />
      <Drills mirror={mirror} />
      {volumes.flatMap(({ volume, unmetOptions = [] }) =>
        unmetOptions.map((unmet) => (
          <Muted key={`${volume} ${unmet}`}>
            <Sentence>{`after a promotion, ${volume} would lack ${unmet}`}</Sentence>
          </Muted>
        )),
      )}
      {problem && (
        <span className="toned text" data-tone="warning">
          <Sentence>{problem}</Sentence>
        </span>
      )}
    </Stack>
  );
}
