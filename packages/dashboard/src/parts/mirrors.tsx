/** The mirrors of this cluster, with their lag. */
import { bytesText, durationText } from '@holdfast/protocol/texts';
import { Group, Stack } from '@mantine/core';
import { MirrorActions } from '../actions/mirror-actions.tsx';
import type { Shapes } from '../api/client.ts';
import { useLive } from '../api/live.ts';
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
