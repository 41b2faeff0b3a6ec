/** Turns what fsck found into its report, for programs and for people. Pure. */
import {
  bytesText,
  type CheckedVolume,
  countText,
  type DamagedFile,
  type FileVersion,
  nameText,
} from '@holdfast/protocol';
import type { BackupFindings } from '@holdfast/volume-jobs/backup/find-in-backups';

/** A file in a snapshot or backup. */
interface OtherVersion {
  readonly path: string;
  readonly size: number;
  /** ISO 8601. */
  readonly modifiedAt: string;
  /** It has the size and modification time of the damaged file. */
  readonly isSameVersion: boolean;
}

/** A damaged file. Paths are text, and begin with a slash at the volume's root. */
interface ReportedFile extends Omit<DamagedFile, 'mtimeNs' | 'goodSnapshot'> {
  readonly goodSnapshot?: OtherVersion & { readonly name: string };
  readonly backup?: OtherVersion & {
    readonly repository: string;
    readonly id: string;
    readonly at: string;
  };
}

type ReportedVolume = Omit<CheckedVolume, 'damagedFiles'> & {
  readonly damagedFiles: readonly ReportedFile[];
};

/** What `holdfast fsck --json` prints. */
export interface FsckReport {
  /**
   * - ok: nothing was wrong
   * - repaired: all that was wrong is repaired
   * - incomplete: nothing is known to be damaged, but peers or shards did not answer
   * - damaged: files or whole volumes cannot be read, or copies could not be repaired
   */
  readonly result: 'ok' | 'repaired' | 'incomplete' | 'damaged';
  readonly readData: boolean;
  readonly volumes: readonly ReportedVolume[];
  readonly unsearchedRepositories: BackupFindings['unsearched'];
}

/** Joins the results of the volumes with what the backups have. */
export function reportOf(
  volumes: readonly CheckedVolume[],
  { files, unsearched }: BackupFindings,
  readData: boolean,
): FsckReport {
  const reported = (file: DamagedFile): ReportedFile => {
    const { mtimeNs: _, goodSnapshot, ...facts } = file;
    const backup = files.get(file);
    return {
      ...facts,
      path: pathText(file),
      ...(goodSnapshot && { goodSnapshot: otherVersion(goodSnapshot, file) }),
      ...(backup && { backup: otherVersion(backup, file) }),
    };
  };
  return {
    result: resultOf(volumes),
    readData,
    volumes: volumes.map((one) => ({ ...one, damagedFiles: one.damagedFiles.map(reported) })),
    unsearchedRepositories: unsearched,
  };
}

function resultOf(volumes: readonly CheckedVolume[]): FsckReport['result'] {
  if (volumes.some(({ isLost }) => isLost)) return 'damaged';
  if (volumes.some((one) => one.damagedFiles.length + one.unrepairedCopies > 0)) return 'damaged';
  if (
    volumes.some(
      (one) => (one.failure ?? one.bucketFailure) !== undefined || one.uncheckedCopies > 0,
    )
  )
    return 'incomplete';
  return volumes.some((one) => one.repairedCopies > 0) ? 'repaired' : 'ok';
}

function pathText({ path }: FileVersion): string {
  return `/${nameText(path)}`;
}

function otherVersion<T extends FileVersion>(
  other: T,
  file: FileVersion,
): Omit<T, 'mtimeNs'> & OtherVersion {
  const { mtimeNs, ...facts } = other;
  return {
    ...facts,
    path: pathText(other),
    size: other.size,
    modifiedAt: new Date(Number(BigInt(mtimeNs) / 1_000_000n)).toISOString(),
    isSameVersion: other.size === file.size && mtimeNs === file.mtimeNs,
  };
}

/** The report for people. */
export function reportLines(report: FsckReport): string[] {
  return [
    ...report.volumes.flatMap((volume) => [
      volumeLine(volume),
      ...volume.damagedFiles.flatMap((file) => fileLines(volume, file, report)),
    ]),
    ...report.unsearchedRepositories.map(
      ({ repository, reason }) => `The backups in ${repository} were not searched: ${reason}`,
    ),
    ...conclusion(report),
  ];
}

function copiesText(count: number): string {
  return countText(count, 'copy', 'copies');
}

function volumeLine(volume: ReportedVolume): string {
  const { name, isTrashed, failure, damagedFiles } = volume;
  const title = `${name}${isTrashed ? ' (in the trash)' : ''}`;
  if (volume.isLost) {
    const { lastBackup: last } = volume;
    const backup = last && `its last backup is ${last.id.slice(0, 8)} in ${last.repository}`;
    return `${title}: lost with the hosts that had its metadata; ${backup ?? 'no backup is known'}`;
  }
  if (failure !== undefined) return `${title}: not checked: ${failure}`;
  const { repairedCopies, unrepairedCopies, uncheckedCopies } = volume;
  const findings = [
    repairedCopies > 0 && `${copiesText(repairedCopies)} repaired`,
    unrepairedCopies > 0 && `${copiesText(unrepairedCopies)} could not be repaired`,
    uncheckedCopies > 0 && `${copiesText(uncheckedCopies)} not checked`,
    volume.bucketFailure !== undefined && `archived data not checked (${volume.bucketFailure})`,
    damagedFiles.length > 0 && `${countText(damagedFiles.length, 'file')} damaged`,
  ].filter((text) => text !== false);
  const size = `${countText(volume.chunks, 'chunk')}, ${bytesText(volume.bytes)}`;
  return `${title}: ${size}: ${findings.join(', ') || 'ok'}`;
}

/** Quotes a path only if it has characters that would confuse the reader or the terminal. */
function shown(path: string): string {
  return /[\p{Cc}"]/u.test(path) ? JSON.stringify(path) : path;
}

function fileLines(volume: ReportedVolume, file: ReportedFile, report: FsckReport): string[] {
  const { path, lostBytes, size, isCurrent, damagedSnapshots, goodSnapshot, backup } = file;
  const snapshots = `${damagedSnapshots.length === 1 ? 'snapshot' : 'snapshots'} ${damagedSnapshots.join(', ')}`;
  const where =
    damagedSnapshots.length === 0 ? '' : `, ${isCurrent ? 'also' : 'only'} in ${snapshots}`;
  const loss = `${bytesText(lostBytes)} of ${bytesText(size)} cannot be read${where}`;
  if (file.isImage) {
    const good = goodSnapshot && `    snapshot ${volume.name}@${goodSnapshot.name} is undamaged`;
    return [`  the image of this block volume: ${loss}`, ...(good ? [good] : [])];
  }
  const has = (other: OtherVersion): string => {
    const version = other.isSameVersion
      ? 'this version'
      : `the version of ${other.modifiedAt.replace(/\.\d+Z$/, 'Z')} (${bytesText(other.size)})`;
    return `has ${version}${other.path === path ? '' : ` as ${shown(other.path)}`}`;
  };
  const sources = [
    ...(goodSnapshot ? [`snapshot ${volume.name}@${goodSnapshot.name} ${has(goodSnapshot)}`] : []),
    ...(backup ? [`backup ${backup.id.slice(0, 8)} in ${backup.repository} ${has(backup)}`] : []),
  ];
  const { lastBackup } = volume;
  if (backup === undefined && lastBackup !== undefined && report.unsearchedRepositories.length > 0)
    sources.push(`backup ${lastBackup.id.slice(0, 8)} in ${lastBackup.repository} may have it`);
  return [
    `  ${shown(path)}: ${loss}`,
    ...(sources.length > 0 ? sources : ['no snapshot or backup has it']).map((one) => `    ${one}`),
  ];
}

function conclusion({ result, readData, volumes }: FsckReport): string[] {
  const sum = (count: (volume: ReportedVolume) => number): number =>
    volumes.reduce((total, volume) => total + count(volume), 0);
  const files = sum(({ damagedFiles }) => damagedFiles.length);
  const images = sum(({ damagedFiles }) => damagedFiles.filter(({ isImage }) => isImage).length);
  const silent = [...new Set(volumes.flatMap(({ silentPeers }) => silentPeers))];
  const lines = [
    result === 'ok' && 'Nothing is wrong.',
    result === 'repaired' && 'All damage is repaired.',
    silent.length > 0 &&
      `${silent.join(', ')} did not answer${files > 0 ? ' for every disk, and may have what is missing' : ''}. Check again when 'holdfast status' is ok.`,
    volumes.some(({ failure }) => failure !== undefined) &&
      "Not all volumes were checked; see 'holdfast status'.",
    sum(({ unrepairedCopies }) => unrepairedCopies) > 0 &&
      "Some copies could not be repaired; 'holdfast status' shows disks that are full or have failed.",
    files > images &&
      silent.length === 0 &&
      `${countText(files - images, 'file')} cannot be repaired. Replace or remove ${files - images === 1 ? 'it' : 'them'}: see docs/how-to/check.md.`,
    images > 0 &&
      silent.length === 0 &&
      "An image has lost bytes of which no file can be named: see 'Block volumes' in docs/how-to/check.md.",
    !readData && "The data itself was not read: 'holdfast fsck --read-data' does that.",
  ];
  return lines.filter((line) => line !== false);
}
