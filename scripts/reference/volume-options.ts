import { POLICY_KEYS, policyField, valueText } from '../../packages/protocol/src/index.ts';
import { GENERATED, markdownTable } from './markdown.ts';

/** docs/reference/volume-options.md */
export function volumeOptionsPage(): string {
  const rows = POLICY_KEYS.map((key) => {
    const field = policyField(key);
    const usual = field.usually ?? field.withSchedule ?? valueText(key, field.default);
    const later = field.fixed === undefined ? 'yes' : `no: ${field.fixed}`;
    const aliases = field.aliases.map((alias) => `\`${alias}\``).join(', ');
    const off = field.none === undefined ? '' : `; or \`${field.none}\``;
    return [`\`${field.option}\``, `${field.help}${off}`, usual, later, `\`${key}\``, aliases];
  });
  return `${GENERATED}# Volume options

How a volume is kept. Each option has the same name and the same values wherever it is given:

\`\`\`sh
docker volume create -d holdfast -o size=10G -o access=single db
holdfast volume create db --size 10G --access single
holdfast volume set db size=20G replicas=2                          # later, while the volume is in use
curl … -X PATCH …/v1/volumes/db -d '{"policy": {"quotaBytes": 21474836480}}'
\`\`\`

A size needs its unit (K, M, G, T, P, or B for bytes). A number alone counts as bytes, and is refused below 1048576.

The admin API has its own names for them, and takes plain numbers: bytes, and milliseconds for periods.

${markdownTable(['option', 'meaning', 'default', 'can be changed', 'in the API', 'Docker also takes'], rows)}
## What a new volume begins with

A new volume is empty, unless you name one of these:

${markdownTable(
  ['with Docker', 'with `holdfast volume create`', 'the volume begins with'],
  [
    [
      '`-o from=db@monday`',
      '`--from db@monday`',
      '[that snapshot](../how-to/snapshots.md#clone-a-snapshot)',
    ],
    [
      '`-o from-backup=nightly:db`',
      '`--from-backup nightly:db`',
      '[that backup](../how-to/restore.md#make-a-volume-from-a-backup)',
    ],
    [
      '`-o import=old`',
      '`--import-volume old`',
      '[that local Docker volume](../how-to/import-export.md#take-over-a-local-docker-volume) of the same host',
    ],
  ],
)}`;
}
