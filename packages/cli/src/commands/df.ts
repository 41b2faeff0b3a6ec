import type { ShownSpace } from '@holdfast/api/shapes/space';
import { bytesText, conversionText, countText, durationText } from '@holdfast/protocol';
import type { Command } from 'commander';
import { contextOf } from '../context.ts';
import { tiersText } from '../disk-lines.ts';
import { table } from '../output.ts';

type SpaceParts = ShownSpace['parts'];

type DividedSpace = NonNullable<ShownSpace['hosts'][number]['space']>;

type Part = keyof SpaceParts;

const MEANINGS: Readonly<Record<Part, string>> = {
  files: 'one copy of the files as they are now',
  snapshots: 'one copy of what only snapshots show',
  trash: "one copy of removed volumes; 'holdfast trash empty' frees what no clone shares",
  copies: 'all further copies, and parity',
  overwritten: 'unused parts of chunks that are in use',
  freed: 'deleted chunks, kept for a day unless space is short',
  metadata: 'logs, state, and small writes that are not packed yet',
  reserve: 'kept free by Holdfast or the file system, beyond --capacity, or on a witness',
  other: 'other files on the same disks',
  unexplained: 'chunks that no volume accounts for, such as the newest',
  free: 'free for data, with all its copies',
};
const PARTS = Object.keys(MEANINGS) as Part[];
const VOLUME_PARTS = PARTS.slice(0, PARTS.indexOf('reserve'));

/** Volumes shown to people, unless they ask for all. */
const VOLUMES_SHOWN = 20;
/** Milliseconds from which the age of a count is worth a word. */
const OLD_MS = 10_000;

/** `holdfast df` */
export function addDf(program: Command): void {
  program
    .command('df')
    .description('show disk usage: of the cluster, of each host and of each volume')
    .option('--all', `list all volumes, not only the ${VOLUMES_SHOWN} largest`)
    .action(async (options: { all?: boolean }, command: Command) => {
      const { admin, output } = contextOf(command);
      const space = await admin('GET /v1/space');
      output.result(space, () => spaceLines(space, options.all === true, Date.now()));
    });
}

/** What `holdfast df` prints. */
function spaceLines(space: ShownSpace, isAll: boolean, nowMs: number): string[] {
  const { totalBytes, parts, hosts } = space;
  const share = (bytes: number): string =>
    `${((100 * bytes) / Math.max(1, totalBytes)).toFixed(1)} %`;
  const totalOf = (one: { space?: DividedSpace }): number => one.space?.totalBytes ?? -1;
  const volumes = space.volumes
    .toSorted((a, b) => totalOf(b) - totalOf(a))
    .slice(0, isAll ? undefined : VOLUMES_SHOWN);
  const rest = space.volumes.length - volumes.length;
  return [
    ...table(
      ['PART', 'SIZE', 'SHARE', ''],
      [
        ...PARTS.map((part) => [part, bytesText(parts[part]), share(parts[part]), MEANINGS[part]]),
        ['total', bytesText(totalBytes), share(totalBytes)],
      ],
    ),
    '',
    `all copies: ${tiersText(space.tiers)}`,
    ...(space.conversion === undefined ? [] : [conversionText(space.conversion)]),
    '',
    ...partsTable(
      'HOST',
      PARTS,
      hosts.map(({ name, space: divided }) => [name, divided]),
    ),
    ...(volumes.length === 0 ? [] : ['']),
    ...partsTable(
      'VOLUME',
      VOLUME_PARTS,
      volumes.map(({ name, state, space: divided }) => [
        state === 'ready' ? name : `${name} (${state})`,
        divided,
      ]),
    ),
    ...(rest > 0 ? [`and ${rest} more; see 'holdfast df --all'`] : []),
    ...notes(space, nowMs),
  ];
}

function partsTable(
  heading: string,
  parts: readonly Part[],
  rows: readonly (readonly [string, DividedSpace | undefined])[],
): string[] {
  if (rows.length === 0) return [];
  return table(
    [heading, 'TOTAL', ...parts.map((part) => part.toUpperCase())],
    rows.map(([name, space]) => [
      name,
      ...[space?.totalBytes, ...parts.map((part) => space?.parts[part])].map((bytes) =>
        bytes === undefined ? '-' : bytesText(bytes),
      ),
    ]),
  );
}

/** What the figures leave out. */
function notes({ hosts, volumes, countedAt, tiers }: ShownSpace, nowMs: number): string[] {
  const silent = hosts.filter(({ space }) => space === undefined).map(({ name }) => name);
  const uncounted = volumes.filter(({ space }) => space === undefined).length;
  const ageMs = countedAt === undefined ? 0 : nowMs - Date.parse(countedAt);
  const lines = [
    ...(silent.length > 0 ? [`left out, since they do not answer: ${silent.join(', ')}`] : []),
    ...(uncounted > 0
      ? [`unexplained until counted: ${countText(uncounted, 'volume')}; ask again in a while`]
      : []),
    ...(tiers.saved + tiers.coded + tiers.archived > 0
      ? ['the figures of volumes are those before compression, erasure coding and archiving']
      : []),
    ...(ageMs >= OLD_MS ? [`the volumes were counted ${durationText(ageMs)} ago`] : []),
  ];
  return lines.length === 0 ? [] : ['', ...lines];
}
