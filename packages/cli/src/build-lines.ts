/** Shows which build each part of each host is. */
import { buildText, type RunningBuild } from '@holdfast/protocol';
import { table } from './output.ts';

/** The order of the columns. Parts that a later build adds come after them. */
const PARTS = ['peer', 'mount', 'volume-driver', 'csi-driver', 'backup-worker'];

/** A table after an empty line, with a row for each host and a column for each part that runs somewhere. */
export function buildLines(builds: readonly RunningBuild[]): string[] {
  if (builds.length === 0) return [];
  const running = new Set(builds.map(({ part }) => part));
  const parts = [...new Set([...PARTS, ...running])].filter((part) => running.has(part));
  const rows = Array.from(
    Map.groupBy(builds, ({ host }) => host),
    ([host, here]) => {
      const cell = (part: string): string =>
        here
          .filter((build) => build.part === part)
          .map(buildText)
          .join(', ');
      return [host, ...parts.map((part) => cell(part) || '-')];
    },
  );
  return ['', ...table(['VERSIONS', ...parts.map((part) => part.toUpperCase())], rows)];
}
