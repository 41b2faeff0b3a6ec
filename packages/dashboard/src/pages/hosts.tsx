/** The hosts with a peer: their disks, shards and load. */
import { bytesText, countText } from '@holdfast/protocol/texts';
import { Stack, Text, UnstyledButton } from '@mantine/core';
import { HostActions } from '../actions/host-actions.tsx';
import { CreateToken } from '../actions/token-actions.tsx';
import { useParameter } from '../api/address.ts';
import type { Shapes } from '../api/client.ts';
import { useLive } from '../api/live.ts';
import { LoadCharts } from '../charts/load-charts.tsx';
import { DataTable, type TableColumn } from '../parts/data-table.tsx';
import { DiskTable } from '../parts/disks.tsx';
import { HOST_TONES, shownState } from '../parts/health.ts';
import { daysText, HostSpace } from '../parts/host-space.tsx';
import { Loaded, Page, Problem } from '../parts/layout.tsx';
import { Muted, Pill } from '../parts/marks.tsx';
import { latencyText } from '../parts/texts.ts';

type Status = Shapes['Status'];
type Row = Shapes['NodeStatus'] & {
  readonly report: Shapes['PresentLoad']['hosts'][number] | undefined;
};

function shardsText({ shards }: Status, { number }: Row): string {
  const votes = shards.filter(({ members }) => members.includes(number)).length;
  return `leads ${shards.filter(({ leader }) => leader === number).length} of ${votes}`;
}

function State({ host }: { host: Row }) {
  return (
    <Stack gap={4} align="flex-start">
      {host.isSlow && host.state !== 'draining' && host.state !== 'out' ? (
        <Pill tone="warning">slow</Pill>
      ) : (
        <Pill tone={HOST_TONES[shownState(host)]}>{shownState(host)}</Pill>
      )}
      {host.isWitness && <Muted>witness</Muted>}
      {host.parts
        ?.filter((part) => part.state !== 'up')
        .map((part) => (
          <Pill key={part.path ?? part.name} tone={part.state === 'down' ? 'error' : 'warning'}>
            {part.name} {part.state}
          </Pill>
        ))}
    </Stack>
  );
}

function columnsOf(
  status: Status,
  chosen: string,
  choose: (name: string) => void,
): TableColumn<Row>[] {
  const none = <Muted>–</Muted>;
  const name = (host: Row) => (
    <>
      <UnstyledButton
        className="link"
        fz="sm"
        data-tone={host.name === chosen ? 'accent' : undefined}
        aria-pressed={host.name === chosen}
        onClick={() => choose(host.name)}
      >
        {host.name}
      </UnstyledButton>
      <Text size="xs" c="dimmed" visibleFrom="sm">
        {host.grpcAddress}
      </Text>
    </>
  );
  return [
    { title: 'Host', sortBy: (host) => host.name, cell: name },
    { title: 'State', sortBy: (host) => host.state, cell: (host) => <State host={host} /> },
    { title: 'Zone', from: 'md', sortBy: ({ zone }) => zone, cell: ({ zone }) => zone || none },
    {
      title: 'Disk',
      width: 200,
      sortBy: ({ space }) => -(space?.freeBytes ?? 0),
      cell: ({ space }) => <HostSpace space={space} />,
    },
    {
      title: 'Data',
      from: 'md',
      isNumber: true,
      sortBy: ({ space }) => space?.usedBytes ?? -1,
      cell: ({ space, isWitness }) => (space && !isWitness ? bytesText(space.usedBytes) : none),
    },
    {
      title: 'Full in',
      from: 'lg',
      isNumber: true,
      cell: ({ report }) =>
        report?.daysUntilFull === undefined ? none : daysText(report.daysUntilFull),
    },
    {
      title: 'Flush, 99 %',
      from: 'lg',
      isNumber: true,
      cell: ({ report }) =>
        report?.load?.flushP99Seconds ? latencyText(1_000 * report.load.flushP99Seconds) : none,
    },
    { title: 'Shards', from: 'lg', isNumber: true, cell: (host) => shardsText(status, host) },
    {
      title: 'Version',
      from: 'lg',
      cell: (host) =>
        status.builds.find((build) => build.host === host.name && build.part === 'peer')?.version ??
        none,
    },
    { title: '', cell: (host) => <HostActions host={host} /> },
  ];
}

/** The table of hosts, and the history of the chosen one. */
export function HostsPage() {
  const { data } = useLive('/v1/status');
  const reports = useLive('/v1/load').data?.hosts;
  const [picked, choose] = useParameter('host');
  const rows = (data?.nodes ?? []).map((host) => ({
    ...host,
    report: reports?.find(({ name }) => name === host.name),
  }));
  const chosen = picked || (rows.find(({ number }) => number === data?.answeredBy)?.name ?? '');
  const zones = new Set(rows.map(({ zone }) => zone)).size;
  const lead =
    data &&
    `${countText(rows.length, 'host')} in ${countText(zones, 'zone')}. Choose one to see its history.`;
  return (
    <Page title="Hosts" lead={lead} actions={<CreateToken label="Add a host" />}>
      {rows.map(
        ({ name, diskFailure }) =>
          diskFailure && (
            <Problem key={name}>{`the disk of ${name} has failed: ${diskFailure}`}</Problem>
          ),
      )}
      <Loaded of={{ data }}>
        {(status) => (
          <>
            <div className="panel">
              <DataTable
                label="Hosts"
                rows={rows}
                columns={columnsOf(status, chosen, choose)}
                keyOf={({ number }) => number}
                sortedBy="Host"
                empty={null}
              />
            </div>
            <DiskTable hosts={status.nodes} />
            <LoadCharts
              title={`History of ${chosen}`}
              scope={{ host: chosen }}
              charts={['throughput', 'latency', 'flushes', 'processors']}
            />
          </>
        )}
      </Loaded>
    </Page>
  );
}
