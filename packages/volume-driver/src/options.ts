/** Reads what `docker volume create -o` says. */
import {
  checkVolumeName,
  HoldfastError,
  parseBackupSource,
  parseWholeSnapshotName,
  type VolumePolicy,
} from '@holdfast/protocol';
import { type OtherOption, parseOptions } from '@holdfast/volume-options';

const FROM: OtherOption = { name: 'from', aliases: ['parent'], check: parseWholeSnapshotName };
const FROM_BACKUP: OtherOption = {
  name: 'from-backup',
  aliases: ['from_backup', 'fromBackup'],
  check: parseBackupSource,
};

const IMPORT: OtherOption = { name: 'import', aliases: [], check: checkedVolumeName };

/** Options that say more than how the volume is kept. */
const OTHERS: readonly OtherOption[] = [
  FROM,
  FROM_BACKUP,
  IMPORT,
  {
    name: 'encrypt',
    aliases: ['encrypted', 'secure', 'secret_key'],
    check: "Holdfast encrypts whole hosts: give 'holdfast init' and 'holdfast join' a --key-file",
  },
];

type Options = Readonly<Record<string, string>>;

/** The policy that the options of a Create ask for. BAD_REQUEST as {@link parseOptions}. */
export function parseVolumeOptions(options: Options): Partial<VolumePolicy> {
  const policy = parseOptions(Object.entries(options), OTHERS);
  const sources = [volumeSource, backupOf, importOf].filter((of) => of(options) !== undefined);
  if (sources.length > 1) throw refuse("give one of 'from', 'from-backup' and 'import'");
  return policy;
}

/** The snapshot, VOLUME@SNAPSHOT, that options which {@link parseVolumeOptions} took say to clone. */
export function volumeSource(options: Options): string | undefined {
  return givenFor(FROM, options);
}

/** The backup, REPOSITORY:VOLUME[@BACKUP], that options which {@link parseVolumeOptions} took say to fill it with. */
export function backupOf(options: Options): string | undefined {
  return givenFor(FROM_BACKUP, options);
}

/** The local volume of this host that options which {@link parseVolumeOptions} took say to take over. */
export function importOf(options: Options): string | undefined {
  return givenFor(IMPORT, options);
}

function givenFor({ name, aliases }: OtherOption, options: Options): string | undefined {
  const known = [name, ...aliases].map((text) => text.toLowerCase());
  return Object.entries(options).find(([key]) => known.includes(key.toLowerCase()))?.[1];
}

/** The name itself. BAD_REQUEST when the cluster or Docker could not keep a volume of that name. */
export function checkedVolumeName(name: string): string {
  const wrong = checkVolumeName(name);
  if (wrong !== undefined) throw refuse(wrong);
  return name;
}

function refuse(message: string): HoldfastError {
  return new HoldfastError('BAD_REQUEST', message);
}
