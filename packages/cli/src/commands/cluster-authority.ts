import { setTimeout as sleep } from 'node:timers/promises';
import type { AuthorityHost, AuthorityReport } from '@holdfast/api/calls/authority';
import { AUTHORITY_STEPS, HoldfastError, parseDuration } from '@holdfast/protocol';
import { type Command, InvalidArgumentError, Option } from 'commander';
import { type CommandContext, contextOf } from '../context.ts';

/** Milliseconds between two looks at the progress, and for which nobody may answer before the command gives up. */
const LOOK_MS = 300;
const SILENT_MS_MAX = 120_000;

const STEP_TEXTS = {
  keys: 'the peers take the new key',
  clients: 'the clients get new certificates',
  certificates: 'the peers change to new certificates',
  closing: 'the peers stop accepting the old key',
} as const;

/** `holdfast cluster replace-authority` */
export function addReplaceAuthority(cluster: Command): void {
  cluster
    .command('replace-authority')
    .description(
      'replace the key of the certificate authority without downtime, as after the theft of a peer; says who gets the new one, and changes nothing without --yes',
    )
    .option('--yes', 'replace it')
    .addOption(
      new Option(
        '--wait <duration>',
        'how long each step waits for a host that stops answering, before it leaves that one out',
      )
        .argParser(parseWait)
        .default(60_000, '1m'),
    )
    .addHelpText(
      'after',
      "\nRemove a stolen host first, with 'holdfast node rm' or 'holdfast client rm'. The cluster finishes a replacement\nby itself: if this command is interrupted, run it again to see the rest. See docs/how-to/stolen-host.md.",
    )
    .action(async (options: { yes?: boolean; wait: number }, command: Command) => {
      const context = contextOf(command);
      const { admin, output } = context;
      let report = await context.startingAdmin('GET /v1/authority');
      if (report.step === 'done') {
        if (report.obstacle !== undefined) throw new HoldfastError('CONFLICT', report.obstacle);
        const plan = planLines(report.hosts);
        if (options.yes !== true) {
          const end = 'nothing was changed; if you know all of these hosts, add --yes';
          output.result({ ...report, isReplaced: false }, () => [...plan, end]);
          return;
        }
        for (const line of plan) output.progress(line);
        report = await admin('POST /v1/authority', {
          replaces: report.number,
          waitMs: options.wait,
        });
      }
      const ended = await follow(context, report);
      output.result({ ...ended, isReplaced: true }, () => resultLines(ended.hosts));
    });
}

function parseWait(text: string): number {
  const waitMs = parseDuration(text);
  if (waitMs !== undefined && waitMs >= 1_000 && waitMs <= 3_600_000) return waitMs;
  throw new InvalidArgumentError('Write a duration from 1s to 1h, such as 5m.');
}

/** Tells each step until the last is over. Throws the outage when no peer has answered for long. */
async function follow(
  { admin, output }: CommandContext,
  first: AuthorityReport,
): Promise<AuthorityReport> {
  let report = first;
  let told = '';
  let heardMs = performance.now();
  while (report.step !== 'done') {
    const awaited = report.hosts.filter(({ isAwaited }) => isAwaited);
    const step = `step ${AUTHORITY_STEPS.indexOf(report.step) + 1} of ${AUTHORITY_STEPS.length - 1}`;
    const line = `${step}: ${STEP_TEXTS[report.step]}${awaited.length > 0 ? `; waiting for ${hostsText(awaited)}` : ''}`;
    if (line !== told) output.progress(line);
    told = line;
    await sleep(LOOK_MS);
    try {
      report = await admin('GET /v1/authority');
      heardMs = performance.now();
    } catch (error) {
      const isOutage = error instanceof HoldfastError && error.kind === 'outage';
      if (!isOutage || performance.now() - heardMs > SILENT_MS_MAX) throw error;
    }
  }
  return report;
}

function hostsText(hosts: readonly AuthorityHost[]): string {
  return hosts.map(({ name, role }) => (role === 'node' ? name : `${name} (client)`)).join(', ');
}

/** A line about some hosts, or none if there are none. */
function lineAbout(hosts: readonly AuthorityHost[], line: (names: string) => string): string[] {
  return hosts.length === 0 ? [] : [line(hostsText(hosts))];
}

function planLines(hosts: readonly AuthorityHost[]): string[] {
  const present = hosts.filter(({ isPresent }) => isPresent);
  return [
    `these hosts change to the new key: ${hostsText(present)}`,
    ...lineAbout(
      hosts.filter(({ isPresent }) => !isPresent),
      (names) =>
        `these are away or have no key on record, and will have to join again, which keeps their data: ${names}`,
    ),
    'all join tokens, and all sessions of the dashboard, end',
  ];
}

function resultLines(hosts: readonly AuthorityHost[]): string[] {
  const inState = (wanted: AuthorityHost['state']) => hosts.filter(({ state }) => state === wanted);
  return [
    'the certificate authority is replaced: its old key, and all that it signed, is refused',
    ...lineAbout(
      inState('changing'),
      (names) => `these have the new key but stopped answering, and finish when they run: ${names}`,
    ),
    ...lineAbout(
      inState('left-out'),
      (names) =>
        `these were left out: ${names}\n  run 'holdfast join TOKEN --peer HOST' on each, with a token from 'holdfast token create' (for a client: --role client); their data stays`,
    ),
    'after a theft, also change the credentials of repositories and of the bucket: see docs/how-to/stolen-host.md',
  ];
}
