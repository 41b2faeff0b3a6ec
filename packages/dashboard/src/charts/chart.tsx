/** A chart over time, with events on its axis. */
import { Group, Stack, Text, Tooltip, UnstyledButton, useComputedColorScheme } from '@mantine/core';
import { useElementSize } from '@mantine/hooks';
import { useEffect, useRef, useState } from 'react';
import uPlot from 'uplot';
import { useLocation } from 'wouter';
import type { Shapes } from '../api/client.ts';
import { LEVEL_TONES } from '../parts/event-list.tsx';
import { Muted } from '../parts/marks.tsx';
import { momentText } from '../parts/texts.ts';
import { type ChartLine, type ChartUnit, PLOT_MARGINS, plotOptions } from './plot-options.ts';

/** Events that are nearer than so many pixels share a mark. */
const MARK_PIXELS = 28;
const LINES_OF_MARK = 5;

interface ChartProps {
  title: string;
  /** Seconds since 1970, ascending. */
  times: readonly number[];
  lines: readonly ChartLine[];
  unit: ChartUnit;
  events: readonly Shapes['Event'][];
}

/** Its legend shows the values under the pointer, or else the newest. */
export function Chart({ title, times, lines, unit, events }: ChartProps) {
  const { ref, width, height } = useElementSize<HTMLDivElement>();
  const plot = useRef<uPlot>(undefined);
  const [cursor, setCursor] = useState<number>();
  const scheme = useComputedColorScheme();
  const colors = lines.map(({ color }) => color).join();
  const [holder, setHolder] = useState<HTMLDivElement | null>(null);
  // biome-ignore lint/correctness/useExhaustiveDependencies: another scheme has other colours
  useEffect(() => {
    if (holder === null || width === 0) return undefined;
    const options = plotOptions(colors.split(','), unit, setCursor);
    const made = new uPlot({ ...options, width, height }, [[]], holder);
    plot.current = made;
    return () => made.destroy();
  }, [holder, width, height, colors, unit, scheme]);
  // biome-ignore lint/correctness/useExhaustiveDependencies: a new plot needs the data too
  useEffect(() => {
    plot.current?.setData([[...times], ...lines.map(({ values }) => [...values])]);
  }, [times, lines, holder, width, height, scheme]);
  const at = cursor ?? times.length - 1;
  return (
    <div>
      <Group gap="md" mb={4} fz="xs" style={{ rowGap: 0 }}>
        <Text size="sm" fw={600} mr="auto">
          {title} {cursor !== undefined && <Muted>{momentText(1_000 * (times[at] ?? 0))}</Muted>}
        </Text>
        {lines.map(({ label, color, values }) => (
          <Group key={label} gap={6}>
            <span className="swatch" style={{ background: `var(${color})` }} />
            <Muted>{label}</Muted>
            <b>{typeof values[at] === 'number' ? unit.text(values[at]) : '–'}</b>
          </Group>
        ))}
      </Group>
      <div className="chart" ref={ref}>
        <div ref={setHolder} role="img" aria-label={`${title} over time`} />
        <Marks {...{ events, times }} pixels={width - PLOT_MARGINS.left - PLOT_MARGINS.right} />
      </div>
    </div>
  );
}

function Marks({
  events,
  times,
  pixels,
}: Pick<ChartProps, 'events' | 'times'> & { pixels: number }) {
  const [, navigate] = useLocation();
  const [first = 0, last = 0] = [times[0], times.at(-1)];
  const marks: { x: number; events: Shapes['Event'][] }[] = [];
  for (const event of events) {
    // The newest events are a few seconds ahead of the load.
    const x = pixels * Math.min(1, (Date.parse(event.at) / 1_000 - first) / (last - first));
    const near = marks.at(-1);
    if (!(x >= 0 && pixels > 0)) continue;
    if (near !== undefined && x - near.x < MARK_PIXELS) near.events.push(event);
    else marks.push({ x, events: [event] });
  }
  return marks.map(({ x, events: all }) => {
    const level = (['error', 'warning'] as const).find((one) =>
      all.some((event) => event.level === one),
    );
    const label = (
      <Stack gap={4} fz="xs">
        {all.slice(0, LINES_OF_MARK).map(({ id, at, text }) => (
          <span key={id} className="text">
            {momentText(at)}: {text}
          </span>
        ))}
        {all.length > LINES_OF_MARK && `and ${all.length - LINES_OF_MARK} more`}
      </Stack>
    );
    return (
      <Tooltip
        key={all[0]?.id}
        label={label}
        multiline
        maw={380}
        withinPortal={false}
        events={{ hover: true, focus: true, touch: true }}
      >
        <UnstyledButton
          className="event-mark"
          data-tone={LEVEL_TONES[level ?? 'info']}
          style={{ left: PLOT_MARGINS.left + x }}
          aria-label={`Event: ${all[0]?.text}`}
          onClick={() => navigate('/events')}
        />
      </Tooltip>
    );
  });
}
