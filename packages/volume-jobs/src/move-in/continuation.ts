/** Makes sure that a pass goes on with what earlier ones have copied: the same source, with the same mounts and the same things left out. */
import { isDeepStrictEqual } from 'node:util';
import { codeOf, HoldfastError, nameText, type VolumeRecord } from '@holdfast/protocol';
import type { MoveNotes, MoveRecord } from './notes.ts';
import type { PassParts } from './pass.ts';
import type { MoveSource } from './source.ts';

/** What a pass was asked to do. */
interface Asked {
  readonly volume: VolumeRecord;
  readonly source: MoveSource;
  readonly host: string;
  /** Beside the patterns of earlier passes. '' forgets those. */
  readonly exclude: readonly string[];
}

/** Throws BAD_REQUEST for a wrong pattern. */
export async function leftOutBy(patterns: readonly string[]): Promise<PassParts['isLeftOut']> {
  const exclude = patterns.filter((pattern) => pattern !== '');
  if (exclude.length === 0) return undefined;
  // Loading this takes time of the stop.
  const { PathFilter } = await import('@holdfast/backup');
  const filter = new PathFilter({ exclude });
  return (path) => filter.judge(path.split('/')) === 'none';
}

/** Brings the record of the move up to date, or begins it. CONFLICT if it is that of another source, or a mount of the source is gone. */
export async function continueMove(
  notes: MoveNotes,
  asked: Asked,
): Promise<Pick<PassParts, 'record' | 'isLeftOut'>> {
  const { source, host } = asked;
  const { path, root } = source.identity;
  const found = await notes.record();
  if (found !== undefined) refuseOtherSource(found, asked);
  const patterns = [...(found?.exclude ?? []), ...asked.exclude];
  const exclude = [...new Set(patterns.slice(patterns.lastIndexOf('') + 1))];
  const isLeftOut = await leftOutBy(exclude);
  const mounts = [...new Set([...(found?.mounts ?? []), ...source.mounts])];
  for (const mount of mounts)
    if (!source.mounts.includes(mount) && !isLeftOut?.(mount)) await refuseBare(source, mount);
  const first = { version: 1, path, root, host, notKept: [] } satisfies Partial<MoveRecord>;
  const record = { ...(found ?? first), exclude, mounts };
  if (!isDeepStrictEqual(record, found)) await notes.setRecord(record);
  return { record, isLeftOut };
}

function refuseOtherSource(found: MoveRecord, { volume, source, host }: Asked): void {
  const { path, root, isShared } = source.identity;
  const isSamePath = found.path === path && (isShared || found.host === host);
  if (isSamePath && found.root === root) return;
  const why = isSamePath
    ? `${path} is not the directory that earlier passes have copied: if it is a mount, mount it again`
    : `volume '${volume.name}' is being moved in from ${found.path} on ${found.host}: go on with that`;
  throw new HoldfastError(
    'CONFLICT',
    `${why}, or start over after 'holdfast volume rm --force ${volume.name}'`,
  );
}

/** For a place that the table of mounts no longer has. Listing it brings an automatic mount back, and one that was removed is a deletion. */
async function refuseBare({ tree, identity }: MoveSource, mount: string): Promise<void> {
  const listing = await tree.listing(mount).catch((error: unknown) => {
    if (codeOf(error) !== 'NOT_FOUND') throw error;
  });
  if (listing === undefined) return;
  const { deviceId } = await tree.root();
  if (listing.entries.some((entry) => entry.deviceId !== deviceId)) return;
  throw new HoldfastError(
    'CONFLICT',
    `${identity.path}/${nameText(mount)} is not mounted, as it was in an earlier pass: mount it again, or leave it out with --exclude`,
  );
}
