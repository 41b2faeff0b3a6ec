/** Checks what rollbacks left behind. */
import type { VolumeNumber } from '@holdfast/protocol';
import { REMOTE_BASE_GENERATION } from '../clones/remote-bases.ts';
import { tallyOf } from '../content/pieces.ts';
import type { HeadRecord, ShardVolumeRecord } from '../format/records.ts';
import type { Census, VolumeCensus } from './census.ts';
import type { Report } from './names.ts';

/**
 * Checks that each volume's trees exist, are closed except for the last, and have ascending
 * generations.
 */
export function checkTrees(census: Census, report: Report): void {
  for (const [home, { present, former }] of census.trees) {
    const say: Report = (problem) => report(`trees of volume ${home}: ${problem}`);
    const recordOf = (tree: VolumeNumber): ShardVolumeRecord | undefined =>
      census.volumes.get(tree)?.volume;
    const shown = recordOf(present);
    const isDestroyed = census.deadVolumes.has(present) && former.length > 0;
    if (shown === undefined ? !isDestroyed : shown.isClosed)
      say('the present one is closed or gone');
    let before = 0;
    for (const { tree, last } of former) {
      const record = recordOf(tree);
      if (record?.isClosed !== true) say(`the former one ${tree} is not closed`);
      if (last <= before || record?.generation !== last + 1) say('their generations overlap');
      if ((census.volumes.get(tree)?.pins.length ?? 0) === 0) say(`nothing needs ${tree}`);
      before = last;
    }
    for (const tree of [present, ...former.map((other) => other.tree)]) {
      const record = recordOf(tree);
      if (record !== undefined && (record.home === 0 ? tree : record.home) !== home) {
        say(`tree ${tree} belongs to another volume`);
      }
    }
  }
}

/** Checks one tree against its volume's list of trees, and a closed one for leftover garbage. */
export function checkTree(
  census: Census,
  found: VolumeCensus,
  volume: ShardVolumeRecord,
  report: Report,
): void {
  checkFlattening(census, found, volume, report);
  if (volume.isRemoteBase) {
    checkRemoteBase(census, found, volume, report);
    return;
  }
  const home = volume.home === 0 ? found.number : volume.home;
  const trees = census.trees.get(home);
  const isFormer = trees?.former.some(({ tree }) => tree === found.number) === true;
  if (volume.isClosed !== isFormer) report('closed, or not, against what its volume says');
  const isPresent = (trees?.present ?? home) === found.number;
  if (!volume.isClosed && !isPresent) report('its volume shows another tree');
  if (!volume.isClosed || census.closedTrees.has(found.number)) return;
  if (headsOf(found).some(({ birth }) => birth > volume.newestPin)) {
    report('a head that no snapshot shows, and nobody deletes');
  }
}

function checkFlattening(
  census: Census,
  found: VolumeCensus,
  volume: ShardVolumeRecord,
  report: Report,
): void {
  const copying = census.volumes
    .values()
    .filter((other) => other.volume?.baseVolume === found.number && other.volume.flattenedTo !== '')
    .toArray();
  if (copying.length !== volume.flattening) report('the trees that copy it are counted wrong');
  const isFlattening = volume.flattenedTo !== '';
  if (isFlattening && copying.length > 0) report('it is flattened while it is copied');
  if (!isFlattening && volume.baseVolume === 0 && !volume.isRemoteBase && found.whiteouts > 0)
    report('whiteouts without a base, and nobody deletes them');
}

function headsOf(found: VolumeCensus): readonly HeadRecord[] {
  return [
    ...found.inodes.values(),
    ...found.dentries.map(({ record }) => record),
    ...found.listings.values(),
    ...found.xattrs.values(),
    ...found.regions.map(({ record }) => record),
    ...found.blobs.map(({ record }) => record),
  ];
}

/** Checks a remote base's records, and that its clone is based on it. */
function checkRemoteBase(
  census: Census,
  found: VolumeCensus,
  volume: ShardVolumeRecord,
  report: Report,
): void {
  const remoteBase = census.remoteBases.get(found.number);
  if (remoteBase === undefined) {
    report('a remoteBase of nothing');
    return;
  }
  if (!volume.isClosed || volume.baseVolume !== 0 || volume.cloneCount === 0) {
    report('a remoteBase is closed, has no base, and has a clone');
  }
  const clone = census.volumes.get(remoteBase.holder)?.volume;
  if (!remoteBase.isLent && clone?.baseVolume !== found.number)
    report('its clone is not based on it');
  const chunksOf = found.regions.flatMap(({ record }) => [
    ...tallyOf(record.pieces.all()).chunks.keys(),
  ]);
  if (chunksOf.some((chunk) => !found.borrowed.has(chunk)))
    report('it shows a chunk that is not known');
  if (found.chunks.size > 0 || found.history.length > 0) report('it counts what is not its own');
  if (headsOf(found).some(({ birth }) => birth !== REMOTE_BASE_GENERATION)) {
    report('a record that is not of its generation');
  }
  const numbers = [...found.inodes.keys(), ...found.regions.map(({ at }) => at.ino)];
  if (numbers.some((number) => number >= remoteBase.nextInode))
    report('it shows a number not given then');
}
