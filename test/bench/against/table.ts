import { percentile } from '@holdfast/host/bench/figures';

/** A figure in any unit. */
export interface Cell {
  readonly value: number;
  readonly unit: string;
}

/** What was measured on one system. */
export interface Column {
  readonly title: string;
  /** One of each round, by name. */
  readonly figures: Readonly<Record<string, readonly Cell[]>>;
}

/**
 * A table in Markdown of the median of each figure. A cell is empty where nothing was measured, and has the number of
 * its rounds in square brackets where they are fewer than `rounds`.
 */
export function markdownTable(columns: readonly Column[], rounds = 1): string {
  const labels = new Map<string, string>();
  for (const { figures } of columns)
    for (const [name, [first]] of Object.entries(figures))
      if (first !== undefined) labels.set(name, labelOf(name, first));
  const rows = [...labels].map(([name, label]) => [
    label,
    ...columns.map(({ figures }) => medianOf(figures[name] ?? [], rounds)),
  ]);
  const head = ['workload', ...columns.map(({ title }) => title)];
  const rule = ['---', ...columns.map(() => '--:')];
  return [lineOf(head), `|${rule.join('|')}|`, ...rows.map(lineOf)].join('\n');
}

function labelOf(name: string, { unit }: Cell): string {
  return unit === 'ops/s' ? `${name} per second` : `${name}, ${unit}`;
}

function medianOf(figures: readonly Cell[], rounds: number): string {
  if (figures.length === 0) return '';
  const values = figures.map(({ value }) => value);
  const median = percentile(values, 0.5).toLocaleString('en', { maximumSignificantDigits: 3 });
  return figures.length < rounds ? `${median} [${figures.length}]` : median;
}

function lineOf(cells: readonly string[]): string {
  return `| ${cells.join(' | ')} |`;
}
