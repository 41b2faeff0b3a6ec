/** The options of the dashboard's server, which `holdfast run` takes and hands on to `holdfast ui serve`. */
import { isIP } from 'node:net';
import { HoldfastError } from '@holdfast/protocol';
import { type Command, Option } from 'commander';

/** As commander gives them. */
export interface UiOptions {
  readonly uiBind?: string;
  readonly uiHttp?: boolean;
  readonly uiCert?: string;
  readonly uiKey?: string;
}

/** Adds them to a command. */
export function withUiOptions(command: Command): Command {
  const options = [
    new Option('--ui-bind <ip>', "IP address on which the dashboard listens (default: the peer's)")
      .env('HOLDFAST_UI_BIND')
      .argParser(parseBind),
    new Option(
      '--ui-http [true|false]',
      'serve the dashboard in plain HTTP, for a proxy or tunnel; on 127.0.0.1 unless --ui-bind says otherwise',
    )
      .env('HOLDFAST_UI_HTTP')
      .argParser(parseSwitch),
    new Option(
      '--ui-cert <file>',
      "PEM file with the dashboard's certificate (default: the peer's)",
    ).env('HOLDFAST_UI_CERT'),
    new Option('--ui-key <file>', 'PEM file with its key, if the other does not have it').env(
      'HOLDFAST_UI_KEY',
    ),
  ];
  for (const option of options) command.addOption(option);
  return command;
}

/** The words of a command line that says the same. */
export function uiArguments({ uiBind, uiHttp, uiCert, uiKey }: UiOptions): string[] {
  return Object.entries({ bind: uiBind, http: uiHttp, cert: uiCert, key: uiKey })
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => `--ui-${name}=${value}`);
}

// An empty variable is how Compose files say "not set".
function parseBind(text: string): string {
  if (text === '' || isIP(text) !== 0) return text;
  throw new HoldfastError('BAD_REQUEST', `--ui-bind takes an IP address, not '${text}'`);
}

function parseSwitch(text: string): boolean {
  if (['', 'true', 'false'].includes(text)) return text === 'true';
  throw new HoldfastError('BAD_REQUEST', `--ui-http takes true or false, not '${text}'`);
}
