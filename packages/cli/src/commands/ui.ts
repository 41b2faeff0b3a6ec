import { writeFile } from 'node:fs/promises';
import { setPriority } from 'node:os';
import { requestLink, requestSessions } from '@holdfast/dashboard-server/control';
import { requireMember } from '@holdfast/host/data-directory';
import { FillProcesses } from '@holdfast/host/fill-processes';
import { hostMounts } from '@holdfast/host/mounts/host-mounts';
import { endSoon, stopSignal } from '@holdfast/host/stop-signal';
import { codeOf, HoldfastError, parseDuration } from '@holdfast/protocol';
import { type Command, Option } from 'commander';
import { type CommandContext, contextOf } from '../context.ts';
import { type UiOptions, withUiOptions } from '../dashboard-options.ts';
import { runsForLong } from '../memory.ts';
import { table } from '../output.ts';

/** How far programs of the host go before the dashboard (nice(1)), and how much sooner it is killed for memory (proc(5)). */
const NICE = 10;
const OOM_SCORE = 500;
/** Milliseconds to wait for a dashboard that starts after its peer, and between two looks. */
const STARTING_MS_MAX = 20_000;
const LOOK_MS = 250;

interface LinkOptions {
  readonly role: 'admin' | 'viewer';
  readonly name?: string;
  readonly expires?: number;
}

/** `holdfast ui`: alone it prints a link; its sub-commands serve the dashboard and end sessions. */
export function addUi(program: Command): void {
  const ui = program
    .command('ui')
    .description(
      "print a link that signs in to this host's dashboard, once and within five minutes",
    )
    .addOption(
      new Option('--role <role>', 'a viewer is read-only, and sees no files')
        .choices(['admin', 'viewer'])
        .default('admin'),
    )
    .option(
      '--name <name>',
      'who signs in, as events will say (default: $SUDO_USER, $USER, or the role)',
    )
    .option(
      '--expires <duration>',
      'how long the session lasts: at most 12h, the default, or 30d for a viewer',
      parseLife,
    )
    .action((options: LinkOptions, command: Command) => printLink(localContext(command), options));
  ui.command('ls')
    .description('list the sessions that began on this host, and its unused links')
    .action(async (_options: unknown, command: Command) => {
      const { dataDirectory, output } = localContext(command);
      const sessions = await requestSessions(dataDirectory);
      output.result(sessions, () =>
        table(
          ['SERIAL', 'NAME', 'ROLE', 'CREATED', 'EXPIRES', 'STATE'],
          sessions.map((one) => [
            one.serial,
            one.name,
            one.role,
            one.createdAt,
            one.expiresAt,
            one.isUnused ? 'unused link' : 'signed in',
          ]),
        ),
      );
    });
  ui.command('revoke <serial>')
    .description('end a session on all hosts, or invalidate an unused link')
    .action(async (serial: string, _options: unknown, command: Command) => {
      const { admin, output } = contextOf(command);
      await admin('DELETE /v1/certificates/{serial}', { serial });
      output.result({ revoked: serial }, () => [`session ${serial} revoked`]);
    });
  withUiOptions(ui.command('serve'))
    .description("serve the dashboard on this host, in the foreground; 'holdfast run' starts it")
    .action((options: UiOptions, command: Command) => serve(contextOf(command), options));
}

function localContext(command: Command): CommandContext {
  if (command.getOptionValueSourceWithGlobals('host') === 'cli')
    throw new HoldfastError('BAD_REQUEST', 'run this on the host itself, without --host');
  return contextOf(command);
}

function parseLife(text: string): number {
  const lifeMs = parseDuration(text);
  if (lifeMs !== undefined && lifeMs > 0) return lifeMs;
  throw new HoldfastError('BAD_REQUEST', `'${text}' is not a duration; write 30m, 12h or 30d`);
}

async function printLink(
  { dataDirectory, output }: CommandContext,
  { role, name = process.env['SUDO_USER'] || process.env['USER'] || role, expires }: LinkOptions,
): Promise<void> {
  await requireMember(dataDirectory);
  const asked = { name, role, ...(expires !== undefined && { lifeMs: expires }) };
  const deadlineMs = performance.now() + STARTING_MS_MAX;
  for (let tries = 1; ; tries++) {
    try {
      const link = await requestLink(dataDirectory, asked);
      output.result(link, () => [link.url]);
      if (output.json) return;
      output.progress(`The link signs in once, as ${role}, within five minutes.`);
      if (link.fingerprint !== undefined)
        output.progress(
          `If the browser warns of the certificate, compare its SHA-256 fingerprint:\n${link.fingerprint}`,
        );
      return;
    } catch (error) {
      if (codeOf(error) !== 'UNREACHABLE' || performance.now() > deadlineMs) throw error;
      if (tries === 1) output.progress("waiting for this host's dashboard to start");
    }
    await new Promise((resolve) => setTimeout(resolve, LOOK_MS));
  }
}

async function serve({ dataDirectory }: CommandContext, options: UiOptions): Promise<void> {
  await runsForLong();
  await requireMember(dataDirectory);
  const stopped = stopSignal();
  // Storage comes first. This is before the modules are loaded, since the peer starts at the same time.
  setPriority(NICE);
  await writeFile('/proc/self/oom_score_adj', String(OOM_SCORE)).catch(() => {});
  process.umask(0o077);
  const [{ startDashboard }, { createLog }] = await Promise.all([
    import('@holdfast/dashboard-server/start'),
    import('@holdfast/runtime/create-log'),
  ]);
  // One for each restore that is asked for: a shared one would pass over a retry within seconds of the failure.
  const fills: FillProcesses[] = [];
  const dashboard = await startDashboard({
    dataDirectory,
    bind: options.uiBind || undefined,
    http: options.uiHttp,
    cert: options.uiCert || undefined,
    key: options.uiKey || undefined,
    fill: (volume) => {
      const processes = new FillProcesses(dataDirectory, '');
      fills.push(processes);
      processes.start(volume);
    },
    mounts: hostMounts(dataDirectory),
    log: createLog('info', 'dashboard'),
  });
  await stopped;
  await Promise.all([dashboard.close(), ...fills.map((processes) => processes.close())]);
  endSoon();
}
