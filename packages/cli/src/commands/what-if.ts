import type { ShownFire, ShownForecast } from '@holdfast/api/shapes/forecast';
import { bytesText, countText } from '@holdfast/protocol';
import { type Command, Option } from 'commander';
import { contextOf } from '../context.ts';
import { table } from '../output.ts';

type VolumeFate = ShownForecast['volumes'][number];

const ABOUT = `
Hosts that do not answer now count as gone too, so without options it shows the present state.
It changes nothing, and works without a quorum. With --json, keepsWorking is the short answer.
--fire checks that the last backups are still in their repositories.

Examples:
  holdfast what-if --without h3        may I switch h3 off?
  holdfast what-if --without h2,h3
  holdfast what-if --zone rack-b
  holdfast what-if --fire              what would I lose with all hosts?`;

const FATE_TEXTS: Readonly<Record<VolumeFate['fate'], string>> = {
  safe: 'is safe',
  'fewer-copies': 'has fewer copies',
  'stops-writing': 'stops writing',
  'unreadable-data': 'has unreadable data',
  'stands-still': 'I/O is blocked',
};

interface WhatIfOptions {
  readonly without?: string[];
  readonly zone?: string[];
  readonly fire?: boolean;
}

/** `holdfast what-if` */
export function addWhatIf(program: Command): void {
  program
    .command('what-if')
    .description('show what would happen to each volume if some hosts died now')
    .option('--without <names...>', 'hosts or zones, separated by commas or spaces')
    .option('--zone <names...>', 'zones only, for one that is named like a host')
    .addOption(
      new Option(
        '--fire',
        'the site is lost: show the data at risk, and what backups and mirrors have',
      ).conflicts(['without', 'zone']),
    )
    .addHelpText('after', ABOUT)
    .action(async (options: WhatIfOptions, command: Command) => {
      const { admin, output } = contextOf(command);
      if (options.fire) {
        const fire = await admin('GET /v1/what-if/fire');
        return output.result(fire, () => fireLines(fire));
      }
      const { without = [], zone = [] } = options;
      const query = { without: without.join(), zone: zone.join() };
      const forecast = await admin('GET /v1/what-if', query);
      output.result(forecast, () => forecastLines(forecast));
    });
}

/** What `holdfast what-if` prints. */
export function forecastLines(forecast: ShownForecast): string[] {
  const { without, alreadyAway, volumes, healing } = forecast;
  const when = without.length === 0 ? 'in the present state' : `without ${without.join(', ')}`;
  const rows = volumes.map((one) => [one.name, FATE_TEXTS[one.fate], usersText(one), one.why]);
  return [
    `${when}: ${verdict(forecast)}`,
    ...(alreadyAway.length > 0 ? [`already down, and counted: ${alreadyAway.join(', ')}`] : []),
    healing.message,
    ...(rows.length === 0 ? [] : ['', ...table(['VOLUME', 'THEN', 'USED BY', 'WHY'], rows)]),
  ];
}

function fireLines({ summary, notes, volumes }: ShownFire): string[] {
  if (volumes.length === 0) return ['there are no volumes'];
  const rows = volumes.map(({ name, usedBytes, isOptedOut, level, loses, recoveryPoint }) => {
    const size = usedBytes === undefined ? '-' : bytesText(usedBytes);
    const nowhere = isOptedOut ? 'nowhere, by choice' : 'nowhere';
    const source = recoveryPoint ? `${recoveryPoint.kind} ${recoveryPoint.where}` : nowhere;
    return [name, size, level === 'warning' ? `${loses} (at risk)` : loses, source];
  });
  return [summary, ...notes, '', ...table(['VOLUME', 'SIZE', 'LOSES', 'RECOVERED FROM'], rows)];
}

/** A service stands for its containers. Hosts are named only if none of their containers is known. */
function usersText({ services, containers, attachedTo }: VolumeFate): string {
  return (
    [
      ...services.map((service) => `service ${service}`),
      ...containers.flatMap(({ name, host, service }) => (service ? [] : `${name} on ${host}`)),
      ...attachedTo
        .filter((host) => !containers.some((container) => container.host === host))
        .map((host) => `host ${host}`),
    ].join(', ') || '-'
  );
}

function verdict({ keepsWorking, volumes, stoppedShards }: ShownForecast): string {
  if (keepsWorking) return 'all volumes keep working';
  const harmed = volumes.filter(({ fate }) => fate !== 'safe' && fate !== 'fewer-copies').length;
  if (harmed === 0) return `${countText(stoppedShards.length, 'shard')} would have no quorum`;
  return `${harmed} of ${countText(volumes.length, 'volume')} would not work as before`;
}
