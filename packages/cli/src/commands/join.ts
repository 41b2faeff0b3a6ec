import type { JoinResult } from '@holdfast/node';
import { HoldfastError } from '@holdfast/protocol';
import { firstStartAdvice } from '@holdfast/runtime/installation';
import { type Command, Option } from 'commander';
import { contextOf } from '../context.ts';
import { encryptIfAsked } from '../key-options.ts';
import {
  checkDataOption,
  type PeerCommandOptions,
  peerFields,
  warnOfAddress,
  withPeerOptions,
} from './init.ts';

interface JoinOptions extends PeerCommandOptions {
  readonly peer: string;
  readonly role?: 'node' | 'client';
  readonly witness?: boolean;
}

/** `holdfast join` */
export function addJoin(program: Command): void {
  const join = program
    .command('join [token]')
    .description('make this host a member of a cluster (token: argument or HOLDFAST_JOIN_TOKEN)')
    .addOption(
      new Option(
        '--peer <host:port>',
        'any peer of the cluster, its first port; several with commas',
      )
        .env('HOLDFAST_JOIN_PEER')
        .makeOptionMandatory(),
    )
    .addOption(
      new Option('--role <role>', 'node keeps data, client only mounts').choices([
        'node',
        'client',
      ]),
    )
    .option(
      '--witness',
      'vote and keep metadata, but no data: the small third machine beside two hosts',
    );
  withPeerOptions(join).action(
    async (token: string | undefined, options: JoinOptions, command: Command) => {
      const given = token ?? process.env['HOLDFAST_JOIN_TOKEN'] ?? '';
      const joined = await joinHere(command, given, options);
      const role = options.role ?? 'node';
      const member = `cluster ${joined.clusterId} as ${options.witness ? 'witness' : role} '${joined.name}'`;
      contextOf(command).output.result(joined, () => [
        joined.isReturn
          ? `${joined.role} '${joined.name}' is back in cluster ${joined.clusterId}, with its data; Holdfast takes the new certificate up by itself`
          : `${joined.already ? `in ${member} already: nothing was changed` : `joined ${member}`}${firstStartAdvice(role === 'node' ? 'run' : 'mount')}`,
      ]);
      await warnOfAddress(command);
    },
  );
}

/** Joins with the data directory of the command line. */
export async function joinHere(
  command: Command,
  token: string,
  options: JoinOptions,
): Promise<JoinResult> {
  const { dataDirectory } = contextOf(command);
  if (token === '')
    throw new HoldfastError(
      'BAD_TOKEN',
      "no token given; 'holdfast token create' on a member prints one",
    );
  if (options.peer === '')
    throw new HoldfastError(
      'BAD_REQUEST',
      'no peer given; name one with --peer HOST:PORT or HOLDFAST_JOIN_PEER',
    );
  await checkDataOption(command);
  await encryptIfAsked(dataDirectory, options);
  const { joinCluster } = await import('@holdfast/node');
  return joinCluster({
    dataDirectory,
    token,
    peer: options.peer.split(','),
    role: options.role ?? 'node',
    isWitness: options.witness === true,
    ...peerFields(options),
  });
}
