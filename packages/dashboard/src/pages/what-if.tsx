/** What would happen to each volume and service if some hosts died now, or all of them. */

import { countText } from '@holdfast/protocol/texts';
import { Box, Checkbox, Group, Stack, Text, Title } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { Database } from 'lucide-react';
import { useParameter } from '../api/address.ts';
import { api, ask, type Shapes } from '../api/client.ts';
import { useLive } from '../api/live.ts';
import { DataTable, type TableColumn } from '../parts/data-table.tsx';
import { Fire } from '../parts/fire.tsx';
import { HEALTH, HOST_TONES, shownState } from '../parts/health.ts';
import { Empty, Loaded, Page, Panel } from '../parts/layout.tsx';
import {
  CommandLine,
  Halo,
  Muted,
  Pill,
  Sentence,
  type Tone,
  VolumeLink,
} from '../parts/marks.tsx';
import { holdfast } from '../parts/texts.ts';
import { usersOf } from '../parts/volume-facts.tsx';
import { byZone } from '../parts/zones.ts';

type Fate = Shapes['VolumeFate'];

/** From the best to the worst. */
const FATES: Readonly<Record<Fate['fate'], { label: string; tone: Tone }>> = {
  safe: { label: 'safe', tone: 'ok' },
  'fewer-copies': { label: 'fewer copies', tone: 'warning' },
  'stops-writing': { label: 'stops writing', tone: 'error' },
  'unreadable-data': { label: 'unreadable data', tone: 'error' },
  'stands-still': { label: 'I/O is blocked', tone: 'error' },
};

/** The page on which hosts are ticked. */
export function WhatIfPage() {
  const status = useLive('/v1/status').data;
  const [without, setWithout] = useParameter('without');
  const ticked = without === '' ? [] : without.split(',');
  const setTicked = (names: readonly string[]): void => setWithout(names.toSorted().join());
  const forecast = useQuery({
    queryKey: ['what-if', without],
    queryFn: ({ signal }) =>
      ask(api.GET('/v1/what-if', { params: { query: { without } }, signal })),
    enabled: without !== '',
    refetchInterval: 5_000,
    gcTime: 0, // An old "yes" must not be shown while a new answer is on its way.
  });
  return (
    <Page
      title="What if"
      lead="See what the loss of hosts would do, before it happens. Nothing here changes the cluster."
    >
      <Panel
        title="Without these hosts"
        aside={<Muted>Tick some to see which volumes stay safe, lose copies or stop</Muted>}
      >
        <Loaded of={{ data: status }}>
          {({ nodes }) => <Choice hosts={nodes} ticked={ticked} set={setTicked} />}
        </Loaded>
      </Panel>
      {without === '' ? (
        <Fire />
      ) : (
        <Loaded of={forecast.error ? { error: forecast.error } : forecast}>
          {(answer) => <Outcome forecast={answer} />}
        </Loaded>
      )}
    </Page>
  );
}

interface ChoiceProps {
  hosts: readonly Shapes['NodeStatus'][];
  ticked: readonly string[];
  set: (ticked: readonly string[]) => void;
}

function Choice({ hosts, ticked, set }: ChoiceProps) {
  const toggle = (names: readonly string[], isOn: boolean): void =>
    set([...ticked.filter((name) => !names.includes(name)), ...(isOn ? names : [])]);
  const groups = byZone(hosts).flatMap(([zone, members]): [string, typeof members][] =>
    zone === '' ? members.map((host) => ['', [host]]) : [[zone, members]],
  );
  return (
    <div className="tiles">
      {groups.map(([zone, members]) => {
        const names = members.map(({ name }) => name);
        const count = names.filter((name) => ticked.includes(name)).length;
        return (
          <Stack
            key={names.join()}
            className="tile"
            gap="sm"
            data-tone={count > 0 ? 'error' : undefined}
          >
            {zone !== '' && (
              <Checkbox
                fw={600}
                label={`Zone ${zone}`}
                checked={count === names.length}
                indeterminate={count > 0 && count < names.length}
                onChange={() => toggle(names, count < names.length)}
              />
            )}
            {members
              .map((host) => ({ ...host, state: shownState(host) }))
              .map(({ name, state }) => (
                <Group key={name} justify="space-between" pl={zone === '' ? 0 : 32}>
                  <Checkbox
                    label={name}
                    checked={ticked.includes(name)}
                    onChange={(event) => toggle([name], event.currentTarget.checked)}
                  />
                  <Pill tone={HOST_TONES[state]}>{state}</Pill>
                </Group>
              ))}
          </Stack>
        );
      })}
    </div>
  );
}

function Verdict({ forecast }: { forecast: Shapes['Forecast'] }) {
  const { without, alreadyAway, keepsWorking, volumes, healing } = forecast;
  const stopped = volumes.filter(({ fate }) => FATES[fate].tone === 'error').length;
  const { tone, icon } = HEALTH[keepsWorking ? 'ok' : 'error'];
  const bad = stopped > 0 ? `${countText(stopped, 'volume')} would stop` : 'The cluster would stop';
  return (
    <Stack className="panel verdict" data-tone={tone} p="md" role="status">
      <Group gap="md" wrap="nowrap" align="flex-start">
        <Halo icon={icon} tone={tone} size={52} />
        <Box>
          <Title order={2} fz={20} className="toned">
            {keepsWorking ? 'Every volume keeps working' : bad}
          </Title>
          <Text size="sm" c="dimmed">
            <Sentence>{healing.message}</Sentence>
            {alreadyAway.length > 0 &&
              ` This counts ${alreadyAway.join(', ')} as gone too, since there is no answer now.`}
          </Text>
          <Group gap={6} mt="xs">
            {[...Map.groupBy(volumes, ({ fate }) => fate)].map(([fate, all]) => (
              <Pill key={fate} tone={FATES[fate].tone}>
                {FATES[fate].label}: {all.length}
              </Pill>
            ))}
          </Group>
        </Box>
      </Group>
      <CommandLine>{holdfast('what-if', '--without', without.join())}</CommandLine>
    </Stack>
  );
}

function Outcome({ forecast }: { forecast: Shapes['Forecast'] }) {
  const users = (volume: Fate) => {
    if (volume.containers.length === 0) return <Muted>no container</Muted>;
    const lost = volume.containers.filter(({ host }) => forecast.without.includes(host)).length;
    return (
      <span className="text">
        {usersOf(volume).join(', ')}{' '}
        {lost > 0 && <Muted>({countText(lost, 'container')} on these hosts)</Muted>}
      </span>
    );
  };
  const columns: TableColumn<Fate>[] = [
    { title: 'Volume', sortBy: ({ name }) => name, cell: ({ name }) => <VolumeLink name={name} /> },
    {
      title: 'Outcome',
      sortBy: ({ fate }) => Object.keys(FATES).indexOf(fate),
      cell: ({ fate }) => <Pill tone={FATES[fate].tone}>{FATES[fate].label}</Pill>,
    },
    { title: 'Used by', cell: users },
    {
      title: 'Why',
      isWide: true,
      cell: ({ why }) => (
        <Muted>
          <Sentence>{why}</Sentence>
        </Muted>
      ),
    },
    {
      title: 'Heals without them',
      from: 'lg',
      cell: ({ fate, heals }) => fate !== 'safe' && (heals ? 'yes' : 'no'),
    },
  ];
  return (
    <>
      <Verdict forecast={forecast} />
      <div className="panel">
        <DataTable
          label="Outcome by volume"
          rows={forecast.volumes}
          columns={columns}
          keyOf={({ name }) => name}
          sortedBy="Outcome"
          empty={<Empty icon={Database} title="No volumes yet" />}
        />
      </div>
    </>
  );
}
