/** The first screen: is all well, and if not, what is to be done. */
import { bytesText, countText, durationText } from '@holdfast/protocol/texts';
import { Box, Button, Group, SimpleGrid, Stack, Text, Title } from '@mantine/core';
import { useDocumentTitle } from '@mantine/hooks';
import { FlaskConical, Info } from 'lucide-react';
import { Link } from 'wouter';
import type { Shapes } from '../api/client.ts';
import { useLive } from '../api/live.ts';
import { LoadCharts } from '../charts/load-charts.tsx';
import { LEVEL_TONES, RecentEvents } from '../parts/event-list.tsx';
import { HEALTH, HOST_TONES, shownState, useHealth } from '../parts/health.ts';
import { HostSpace } from '../parts/host-space.tsx';
import { Figure, Loaded, Panel } from '../parts/layout.tsx';
import { Bar, CommandLine, Halo, Muted, Pill, Sentence, volumePage } from '../parts/marks.tsx';
import { latencyText, numberText, rateText } from '../parts/texts.ts';
import { UntilFull } from '../parts/until-full.tsx';
import { byZone } from '../parts/zones.ts';

type Status = Shapes['Status'];

const SEVERITIES = ['error', 'warning', 'info'];

/** The overview. */
export function OverviewPage() {
  const { data } = useLive('/v1/status');
  useDocumentTitle(`${useHealth().word} · Holdfast`);
  return (
    <Stack gap="md">
      <Verdict status={data} />
      <Loaded of={{ data }}>
        {(status) => (
          <>
            <Figures status={status} />
            {status.work.length > 0 && <Work work={status.work} />}
            <LoadCharts title="Load" scope={{}} charts={['throughput', 'outcomes', 'latency']} />
            <Hosts hosts={status.nodes} />
            <RecentEvents scope={{}} />
          </>
        )}
      </Loaded>
    </Stack>
  );
}

function Verdict({ status }: { status: Status | undefined }) {
  const { word, tone, icon } = useHealth();
  const reasons = [...(status?.reasons ?? []), ...(status?.reminders ?? [])].sort(
    (a, b) => SEVERITIES.indexOf(a.severity) - SEVERITIES.indexOf(b.severity),
  );
  return (
    <Stack
      component="section"
      className="panel verdict"
      data-tone={tone}
      p="md"
      aria-label="Health"
    >
      <Group gap="md">
        <Halo icon={icon} tone={tone} size={52} />
        <Box flex="1 1 12rem">
          <Title order={1} fz={26} lh={1.2} className="toned">
            {word}
          </Title>
          <Text size="sm" c="dimmed">
            {status && summaryOf(status, tone === 'neutral')}
          </Text>
        </Box>
        <Button
          component={Link}
          href="/what-if"
          variant="default"
          leftSection={<FlaskConical size={16} />}
          visibleFrom="md"
        >
          May I switch a host off?
        </Button>
      </Group>
      {reasons.length > 0 && (
        <Box className="rows" mah={420} style={{ overflowY: 'auto' }} tabIndex={0}>
          {reasons.map((reason) => (
            <Reason key={reason.code + reason.message} reason={reason} />
          ))}
        </Box>
      )}
    </Stack>
  );
}

function summaryOf({ nodes, volumes, work }: Status, isOld: boolean): string {
  const count = (...states: string[]) =>
    nodes.filter((one) => states.includes(shownState(one))).length;
  const slow = count('slow') > 0 ? `, ${count('slow')} slow` : '';
  const hosts = `${count('up', 'draining')} of ${countText(nodes.length, 'host')} up${slow}`;
  const parts = [
    hosts,
    volumes === undefined ? 'volumes unknown' : countText(volumes, 'volume'),
    work.length > 0 ? `${countText(work.length, 'task')} under way` : 'no work under way',
  ];
  return `${isOld ? 'Last known: ' : ''}${parts.join(' · ')}`;
}

function pageOf({ kind, name = '' }: Shapes['Subject']): string | undefined {
  if (kind === 'volume') return volumePage(name);
  if (kind === 'host') return `/hosts?host=${encodeURIComponent(name)}`;
  return kind === 'repository' ? '/backups' : undefined;
}

function Reason({
  reason: { severity, message, fix, command, subject },
}: {
  reason: Shapes['Reason'];
}) {
  const page = pageOf(subject);
  return (
    <Group wrap="nowrap" gap="sm" align="flex-start" pl={{ sm: 13 }}>
      <Halo
        icon={severity === 'info' ? Info : HEALTH[severity].icon}
        tone={LEVEL_TONES[severity]}
        size={26}
      />
      <Stack gap={4} miw={0} pt={3} pl={{ sm: 17 }} align="flex-start">
        <Text size="sm" fw={570}>
          <Sentence>{message}</Sentence>
        </Text>
        <Text size="sm" c="dimmed">
          <Sentence>{fix}</Sentence>{' '}
          {page && (
            <Link className="link" data-tone="accent" href={page}>
              Show {subject.name}
            </Link>
          )}
        </Text>
        {command !== undefined && !fix.includes(command) && <CommandLine>{command}</CommandLine>}
      </Stack>
    </Group>
  );
}

function operationsText({
  operationsPerSecond,
  failuresPerSecond,
}: NonNullable<Shapes['PresentLoad']['cluster']>): string {
  const failed =
    failuresPerSecond > 0 ? `, ${numberText(Math.max(0.1, failuresPerSecond))} fail` : '';
  return `${numberText(operationsPerSecond)} operations a second${failed}`;
}

function Figures({ status: { nodes } }: { status: Status }) {
  const load = useLive('/v1/load').data?.cluster;
  const sum = (of: 'freeBytes' | 'totalBytes'): number =>
    nodes.reduce((bytes, { space, isWitness }) => bytes + (isWitness ? 0 : (space?.[of] ?? 0)), 0);
  const silent = nodes.filter(({ space, isWitness }) => !isWitness && space === undefined);
  const none = <Muted>{load ? 'Idle' : 'Unknown'}</Muted>;
  return (
    <SimpleGrid cols={{ base: 2, md: 4 }}>
      <Figure
        label="Throughput"
        value={load ? rateText(load.readBytesPerSecond + load.writtenBytesPerSecond) : none}
      >
        {load && operationsText(load)}
      </Figure>
      <Figure
        label="Latency"
        value={load?.latencyP50Seconds ? latencyText(1_000 * load.latencyP50Seconds) : none}
      >
        {load?.latencyP99Seconds
          ? `99 % within ${latencyText(1_000 * load.latencyP99Seconds)}`
          : 'of the requests of programs'}
      </Figure>
      <Figure label="Free space" value={bytesText(sum('freeBytes'))}>
        of {bytesText(sum('totalBytes'))}, for all copies
        {silent.length > 0 && `, without ${silent.map(({ name }) => name).join(', ')} (no answer)`}
      </Figure>
      <UntilFull />
    </SimpleGrid>
  );
}

function Hosts({ hosts }: { hosts: Status['nodes'] }) {
  const zones = byZone(hosts);
  return (
    <Panel
      title="Hosts"
      aside={
        <Link href="/hosts" className="link" data-tone="accent">
          Details
        </Link>
      }
    >
      <Group gap="sm" align="flex-start">
        {zones.map(([zone, members]) => (
          <Box key={zone} flex={`${members.length} 1 ${15 * members.length}rem`}>
            {(zone !== '' || zones.length > 1) && (
              <Text size="xs" c="dimmed" fw={550} mb={6}>
                {zone === '' ? 'Each a zone of its own' : `Zone ${zone}`}
              </Text>
            )}
            <div className="tiles">
              {members.map((host) => (
                <Host key={host.number} host={host} />
              ))}
            </div>
          </Box>
        ))}
      </Group>
    </Panel>
  );
}

function Host({ host }: { host: Shapes['NodeStatus'] }) {
  const { name, space, silentMs } = host;
  const state = shownState(host);
  const load = useLive('/v1/load').data?.hosts.find((one) => one.name === name)?.load;
  const tone = HOST_TONES[state];
  const silence =
    silentMs === undefined ? 'It does not answer' : `Silent for ${durationText(silentMs)}`;
  return (
    <Stack className="tile" data-tone={tone} gap={8}>
      <Group justify="space-between" wrap="nowrap">
        <Text size="sm" fw={620} truncate>
          {name}
        </Text>
        <Pill tone={tone}>{state}</Pill>
      </Group>
      <HostSpace space={space} />
      <Group justify="space-between" fz="xs" gap="xs">
        {load === undefined || space === undefined ? (
          <Muted>{space === undefined ? silence : 'No load reported'}</Muted>
        ) : (
          <>
            <span>
              <Muted>Read</Muted> {rateText(load.readBytesPerSecond)}
            </span>
            <span>
              <Muted>Write</Muted> {rateText(load.writtenBytesPerSecond)}
            </span>
            <span>
              <Muted>Operations</Muted> {numberText(load.operationsPerSecond)}/s
            </span>
          </>
        )}
      </Group>
    </Stack>
  );
}

function Work({ work }: { work: Status['work'] }) {
  return (
    <Panel title="Work under way">
      <div className="rows">
        {work.map(({ kind, subject, message, done, leftMs }) => (
          <Stack key={`${kind} ${subject.name}`} gap={6}>
            <Sentence>{message}</Sentence>
            {done !== undefined && <Bar share={done} tone="accent" />}
            <Group justify="space-between" fz="xs" c="dimmed">
              <span>
                {leftMs === undefined
                  ? 'Time left is not known yet'
                  : `About ${durationText(leftMs)} left`}
              </span>
              {done !== undefined && <span>{Math.floor(100 * done)} %</span>}
            </Group>
          </Stack>
        ))}
      </div>
    </Panel>
  );
}
