import type { LoadHistory, PresentLoad } from '@holdfast/history/questions';
import { countText } from '@holdfast/protocol';
import type { Command } from 'commander';
import { contextOf } from '../context.ts';
import { clockText, TIMES_HELP } from '../history-query.ts';
import { HOST_HEADINGS, hostCells, VOLUME_HEADINGS, volumeCells } from '../load-lines.ts';
import { table } from '../output.ts';
import { parseCount } from '../sizes.ts';

/** Volumes that `load` lists. */
const VOLUMES_SHOWN = 20;

const COLUMNS_HELP = `
READ, WRITTEN and OPS count what reaches the mounts, not what the kernel answers from its cache. LATENCY is the
mean time of those operations, and P99 the time that one in a hundred exceeds. FLUSH is the time that a peer's
disk takes to flush its log. CPU counts all programs of a host. A '-' means that nothing was measured.`;

interface HistoryOptions {
  readonly node?: string;
  readonly volume?: string;
  readonly since: string;
  readonly until?: string;
  readonly rows: number;
}

/** `holdfast load` and `holdfast history` */
export function addLoad(program: Command): void {
  program
    .command('load')
    .description('show the present load of all hosts and the busiest volumes, and days until full')
    .addHelpText('after', COLUMNS_HELP)
    .action(async (_options: unknown, command: Command) => {
      const { admin, output } = contextOf(command);
      const load = await admin('GET /v1/load');
      output.result(load, () => [...hostLines(load), '', ...volumeLines(load)]);
    });
  program
    .command('history')
    .description('show the load of the cluster, a host or a volume over time, for up to 90 days')
    .option('--node <host>', 'of this host, also if it is gone')
    .option('--volume <name>', 'of this volume')
    .option('--since <time>', 'from when', '1h')
    .option('--until <time>', 'until when (default: now)')
    .option('--rows <count>', 'the most rows to show', parseCount('--rows', 1, 3_000), 30)
    .addHelpText('after', `\n${TIMES_HELP}\n${COLUMNS_HELP}`)
    .action(async ({ node, rows, ...options }: HistoryOptions, command: Command) => {
      const { admin, output } = contextOf(command);
      const query = { ...options, host: node, points: rows };
      const history = await admin('GET /v1/history', query);
      output.result(history, () => historyLines(history, options.volume !== undefined));
    });
}

function hostLines({ hosts, cluster, daysUntilFull }: PresentLoad): string[] {
  const full = (days: number | undefined): string =>
    days === undefined ? '-' : countText(days < 10 ? days : Math.round(days), 'day');
  const rows = hosts.map((host) => [
    host.name,
    ...hostCells(host.load ?? {}),
    full(host.daysUntilFull),
    host.load === undefined ? `silent since ${clockText(host.reportedAt)}` : '',
  ]);
  const all = ['(all)', ...hostCells(cluster), full(daysUntilFull)];
  return table(['HOST', ...HOST_HEADINGS, 'FULL IN', ''], [...rows, all]);
}

function volumeLines({ volumes }: PresentLoad): string[] {
  if (volumes.length === 0) return ['no volume is in use'];
  const rows = volumes
    .toSorted((a, b) => b.load.operationsPerSecond - a.load.operationsPerSecond)
    .slice(0, VOLUMES_SHOWN)
    .map(({ name, load, containers }) => [
      name,
      ...volumeCells(load),
      [...new Set(containers.map((one) => one.service ?? one.name))].join(',') || '-',
    ]);
  const more = volumes.length - rows.length;
  return [
    ...table(['VOLUME', ...VOLUME_HEADINGS, 'USED BY'], rows),
    ...(more > 0 ? [`and ${countText(more, 'volume')} more; --json lists all`] : []),
  ];
}

/** The rows begin with the first that has a report. */
function historyLines({ times, series }: LoadHistory, isOfVolume: boolean): string[] {
  const first = series.operationsPerSecond.findIndex((value) => value !== null);
  if (first < 0) return ['nothing was reported in that time'];
  const rows = times.map((seconds, index) => {
    const load = Object.fromEntries(
      Object.entries(series).map(([name, values]) => [name, values?.[index]]),
    );
    const time = clockText(new Date(1_000 * seconds).toISOString());
    return [time, ...(isOfVolume ? volumeCells(load) : hostCells(load))];
  });
  return table(
    ['FROM (UTC)', ...(isOfVolume ? VOLUME_HEADINGS : HOST_HEADINGS)],
    rows.slice(first),
  );
}
