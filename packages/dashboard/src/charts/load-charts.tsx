/** The charts of the cluster, a host or a volume. */
import { bytesText } from '@holdfast/protocol/texts';
import { SegmentedControl, SimpleGrid } from '@mantine/core';
import { ChartSpline } from 'lucide-react';
import { useMemo } from 'react';
import { useParameter } from '../api/address.ts';
import type { Shapes } from '../api/client.ts';
import { type HistoryScope, SPANS, type SpanName, useEvents, useHistory } from '../api/history.ts';
import { Empty, Loaded, Panel } from '../parts/layout.tsx';
import { latencyText, numberText, rateText } from '../parts/texts.ts';
import { Chart } from './chart.tsx';
import type { ChartUnit } from './plot-options.ts';

type History = Shapes['LoadHistory'];

interface ChartKind {
  readonly title: string;
  readonly unit: ChartUnit;
  /** The series by their labels. */
  readonly lines: Readonly<Record<string, keyof History['series']>>;
}

const SECONDS: ChartUnit = { text: (seconds) => latencyText(1_000 * seconds), least: 0.001 };

const RATE: ChartUnit = { text: (count) => `${numberText(count)}/s`, least: 4 };

const CHARTS = {
  throughput: {
    title: 'Throughput',
    unit: { text: rateText, least: 4_096, isBinary: true },
    lines: { Read: 'readBytesPerSecond', Write: 'writtenBytesPerSecond' },
  },
  latency: {
    title: 'Latency',
    unit: SECONDS,
    lines: { Median: 'latencyP50Seconds', '99 %': 'latencyP99Seconds' },
  },
  meanLatency: { title: 'Latency', unit: SECONDS, lines: { Mean: 'latencyMeanSeconds' } },
  operations: { title: 'Operations', unit: RATE, lines: { All: 'operationsPerSecond' } },
  // The history counts no failures for a single volume.
  outcomes: {
    title: 'Operations',
    unit: RATE,
    lines: { All: 'operationsPerSecond', Failed: 'failuresPerSecond' },
  },
  flushes: {
    title: 'Disk flushes',
    unit: SECONDS,
    lines: { Median: 'flushP50Seconds', '99 %': 'flushP99Seconds' },
  },
  processors: {
    title: 'Processors',
    unit: { text: (share) => `${Math.round(100 * share)} %`, least: 1 },
    lines: { Busy: 'cpuShare' },
  },
  used: {
    title: 'Data on all disks',
    unit: { text: (bytes) => bytesText(bytes), least: 2 ** 20, isBinary: true },
    lines: { Used: 'usedBytes' },
  },
} as const satisfies Record<string, ChartKind>;

interface LoadChartsProps {
  title: string;
  scope: HistoryScope;
  charts: readonly (keyof typeof CHARTS)[];
}

const ALL_SPANS = Object.keys(SPANS) as readonly SpanName[];

/** Chooses a span of time. */
export function SpanChoice({
  spans,
  span,
  set,
}: {
  spans: readonly SpanName[];
  span: SpanName;
  set: (span: SpanName) => void;
}) {
  return (
    <SegmentedControl
      size="xs"
      aria-label="Span of time"
      data={[...spans]}
      value={span}
      onChange={set}
    />
  );
}

/** A panel of charts that share one span of time. */
export function LoadCharts({ title, ...shown }: LoadChartsProps) {
  const [wanted, setSpan] = useParameter('span');
  const span = ALL_SPANS.find((one) => one === wanted) ?? '1 h';
  return (
    <Panel title={title} aside={<SpanChoice spans={ALL_SPANS} span={span} set={setSpan} />}>
      <Charts {...shown} span={span} />
    </Panel>
  );
}

/** The history of a young cluster fills no two points of a long span, so a shorter span stands in. */
function Charts({ scope, charts, span }: Omit<LoadChartsProps, 'title'> & { span: SpanName }) {
  const history = useHistory(scope, span);
  const events = useEvents(scope, span, 200).data?.events ?? [];
  const shorter = ALL_SPANS[ALL_SPANS.indexOf(span) - 1];
  const cols = {
    base: 1,
    md: charts.length === 3 ? 1 : Math.min(2, charts.length),
    lg: charts.length === 4 ? 2 : charts.length,
  };
  return (
    <Loaded of={history}>
      {(answer) => {
        if (answer.times.length - firstKnown(answer) >= 2)
          return (
            <SimpleGrid cols={cols} spacing="xl" verticalSpacing="md">
              {charts.map((name) => (
                <OneChart key={name} kind={CHARTS[name]} history={answer} events={events} />
              ))}
            </SimpleGrid>
          );
        if (shorter !== undefined) return <Charts {...{ scope, charts }} span={shorter} />;
        return (
          <Empty icon={ChartSpline} title="No history yet">
            Hosts report their load every five seconds.
          </Empty>
        );
      }}
    </Loaded>
  );
}

/** Charts begin where the history does, so that a young cluster fills them too. */
function firstKnown({ times, series }: History): number {
  const first = series.operationsPerSecond.findIndex((value) => value !== null);
  return first < 0 ? times.length : first;
}

function OneChart({
  kind,
  history,
  events,
}: {
  kind: ChartKind;
  history: History;
  events: Shapes['Event'][];
}) {
  const data = useMemo(() => {
    const first = firstKnown(history);
    const lines = Object.entries(kind.lines).map(([label, name], index) => ({
      label,
      color: `--series-${index + 1}`,
      values: history.series[name]?.slice(first) ?? [],
    }));
    return { times: history.times.slice(first), lines };
  }, [kind, history]);
  return <Chart title={kind.title} unit={kind.unit} events={events} {...data} />;
}
