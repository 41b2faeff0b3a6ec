import { hostname } from 'node:os';
import { hostPortForShell } from '@holdfast/protocol';
import { firstStartAdvice } from '@holdfast/runtime/installation';
import { refuseContainerPath } from '@holdfast/volume-jobs/container-files';
import type { Command } from 'commander';
import { contextOf } from '../context.ts';
import { encryptIfAsked, type KeyOptions, withKeyOptions } from '../key-options.ts';
import { parseCount } from '../sizes.ts';

/** Options of `init` and, for the most part, of `join`. */
export interface PeerCommandOptions extends KeyOptions {
  readonly name?: string;
  readonly address?: string;
  readonly port?: number;
  readonly zone?: string;
}

/** Adds the options that describe a new peer. */
export function withPeerOptions(command: Command): Command {
  return withKeyOptions(command, "encrypt this host's data")
    .option('--name <name>', "the peer's name in the cluster (default: this host's name)")
    .option(
      '--address <host>',
      'the address that other hosts reach it by (default: the first of this host)',
    )
    .option(
      '--port <port>',
      'first of the six ports it uses (default 7400)',
      parseCount('--port', 1, 65_530),
    )
    .option('--zone <zone>', 'failure domain, such as a rack (default: its name)');
}

/** `holdfast init` */
export function addInit(program: Command): void {
  withPeerOptions(
    program.command('init').description('create a cluster with this host as its first peer'),
  ).action(async (options: PeerCommandOptions, command: Command) => {
    await initHere(command, options);
  });
}

/** Throws BAD_REQUEST for a --data that would go with Holdfast's container. */
export async function checkDataOption(command: Command): Promise<void> {
  if (command.getOptionValueSourceWithGlobals('data') !== 'cli') return;
  const instead =
    "leave out --data: HOLDFAST_DATA of 'install' or Compose names the host's directory";
  await refuseContainerPath(contextOf(command).dataDirectory, instead);
}

/** Begins a cluster in the data directory of the command line and prints the tokens. */
async function initHere(command: Command, options: PeerCommandOptions): Promise<void> {
  const { dataDirectory, output } = contextOf(command);
  await checkDataOption(command);
  const { initCluster, refuseLostMember } = await import('@holdfast/node');
  await refuseLostMember(dataDirectory);
  await encryptIfAsked(dataDirectory, options);
  const made = await initCluster({ dataDirectory, ...peerFields(options) });
  output.result(made, () => [
    `cluster ${made.clusterId} begun in ${dataDirectory}${firstStartAdvice()}`,
    'other hosts join with:',
    `  holdfast join ${made.tokens.node} --peer ${hostPortForShell(made.grpcAddress)}`,
    "the token expires in 24 hours; 'holdfast token create' prints a new one",
  ]);
  await warnOfAddress(command);
}

/** Says so if the new peer's address may be mistyped. */
export async function warnOfAddress(command: Command): Promise<void> {
  const { dataDirectory, output } = contextOf(command);
  const { addressWarning } = await import('@holdfast/node');
  const text = await addressWarning(dataDirectory);
  if (text !== undefined) output.progress(`warning: ${text}`);
}

/** The fields of a new peer, with defaults from environment and host. */
export function peerFields(options: PeerCommandOptions): {
  name: string;
  address?: string;
  port?: number;
  zone?: string;
} {
  const address = options.address ?? process.env['HOLDFAST_ADDRESS'];
  const port = options.port ?? numberFrom(process.env['HOLDFAST_PORT']);
  const zone = options.zone ?? process.env['HOLDFAST_ZONE'];
  return {
    name: options.name ?? process.env['HOLDFAST_NAME'] ?? hostname(),
    ...(address === undefined || address === '' ? {} : { address }),
    ...(port === undefined ? {} : { port }),
    ...(zone === undefined || zone === '' ? {} : { zone }),
  };
}

function numberFrom(text: string | undefined): number | undefined {
  return text === undefined || text === ''
    ? undefined
    : parseCount('HOLDFAST_PORT', 1, 65_530)(text);
}
