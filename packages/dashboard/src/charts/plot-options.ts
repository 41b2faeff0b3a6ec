/** How uPlot draws a chart in the colours of the page. */
import type uPlot from 'uplot';

/** Pixels left and right of the plot. The marks of events lie between them too. */
export const PLOT_MARGINS = { left: 68, right: 26 } as const;

/** One line of a chart. */
export interface ChartLine {
  readonly label: string;
  /** A CSS variable. */
  readonly color: string;
  /** One for each time; null is a gap. */
  readonly values: readonly (number | null)[];
}

/** What the values of a chart are. */
export interface ChartUnit {
  readonly text: (value: number) => string;
  /** The axis reaches at least so far, or noise would look like load. */
  readonly least: number;
  /** Its steps are powers of two, as bytes need. */
  readonly isBinary?: boolean;
}

function timeLabel(seconds: number, stepSeconds: number): string {
  const date = new Date(seconds * 1_000);
  const clock = date.toLocaleTimeString('en-GB', {
    timeStyle: stepSeconds < 60 ? 'medium' : 'short',
  });
  const isDay = stepSeconds >= 86_400 || clock === '00:00';
  return isDay ? date.toLocaleDateString('en-GB', { day: 'numeric', month: 'short' }) : clock;
}

/** All options but the size. `onCursor` is told which point the pointer is over. */
export function plotOptions(
  colors: readonly string[],
  { text, least, isBinary }: ChartUnit,
  onCursor: (index: number | undefined) => void,
): Omit<uPlot.Options, 'width' | 'height'> {
  // A canvas knows no CSS variables. They are read at each drawing, since the theme may have changed.
  const css = (name: string): string =>
    getComputedStyle(document.body).getPropertyValue(name).trim();
  const axis = {
    stroke: () => css('--neutral'),
    font: `11px ${getComputedStyle(document.body).fontFamily}`,
    ticks: { show: false },
  };
  return {
    padding: [8, PLOT_MARGINS.right, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false }, sync: { key: 'page' } },
    scales: { y: { range: (_plot, _min, max) => [0, Math.max(least, 1.1 * (max ?? 0))] } },
    axes: [
      {
        ...axis,
        size: 34,
        gap: 14,
        space: 72,
        grid: { show: false },
        values: (_plot, times, _axis, _space, step) => times.map((time) => timeLabel(time, step)),
      },
      {
        ...axis,
        size: PLOT_MARGINS.left,
        space: 32,
        grid: { stroke: () => css('--line'), width: 1 },
        values: (_plot, values) => values.map((value) => (value === 0 ? '0' : text(value))),
        ...(isBinary && { incrs: Array.from({ length: 53 }, (_, power) => 2 ** power) }),
      },
    ],
    series: [
      {},
      ...colors.map((color) => ({
        stroke: () => css(color),
        fill: () => `${css(color)}1f`,
        width: 1.75,
        points: { show: false },
      })),
    ],
    hooks: { setCursor: [({ cursor }) => onCursor(cursor.idx ?? undefined)] },
  };
}
