import type { TokenRecord } from '@holdfast/protocol';
import { type Command, Option } from 'commander';
import { contextOf } from '../context.ts';
import { table } from '../output.ts';

/** `holdfast token …` */
export function addToken(program: Command): void {
  const token = program.command('token').description('create, list and revoke join tokens');
  token
    .command('create')
    .description('make a token that admits a host; it is shown once')
    .addOption(
      new Option('--role <role>', 'what its holder may become')
        .choices(['node', 'client', 'admin'])
        .default('node'),
    )
    .addOption(
      new Option(
        '--volumes <rights>',
        "restrict a client to these volumes, each with read, write or manage, such as 'shop-*:write,assets:read' (default: all)",
      )
        .argParser((text, before?: string[]) => [...(before ?? []), ...text.split(/\s*,\s*/)])
        .implies({ role: 'client' }),
    )
    .option(
      '--expires <duration>',
      'such as 30m, 12h, 7d or never (default: 24h, and never for a client)',
    )
    .option('--label <text>', "whom or what it is for, shown by 'token ls'")
    .action(async (options: object, command: Command) => {
      const { startingAdmin, output } = contextOf(command);
      const made = await startingAdmin('POST /v1/tokens', options);
      output.result(made, () => [made.token]);
    });
  token
    .command('ls')
    .description('list the tokens, without their secrets')
    .action(async (_options: unknown, command: Command) => {
      const { admin, output } = contextOf(command);
      const { tokens } = await admin('GET /v1/tokens');
      output.result(tokens, () =>
        table(
          ['ID', 'ROLE', 'CREATED', 'EXPIRES', 'STATE', 'VOLUMES', 'LABEL'],
          tokens.map((t) => [
            t.id,
            t.role,
            t.createdAt,
            t.expiresAt || 'never',
            stateOf(t),
            t.volumes?.join() ?? 'all',
            t.label ?? '',
          ]),
        ),
      );
    });
  token
    .command('revoke <id>')
    .description(
      'revoke a token, so that nobody can join with it any more; hosts that joined with it stay, unless it was made with --volumes',
    )
    .action(async (id: string, _options: unknown, command: Command) => {
      const { admin, output } = contextOf(command);
      await admin('DELETE /v1/tokens/{id}', { id });
      output.result({ revoked: id }, () => [`token ${id} revoked`]);
    });
}

function stateOf({ revoked, expiresAt }: Pick<TokenRecord, 'revoked' | 'expiresAt'>): string {
  if (revoked) return 'revoked';
  return expiresAt !== '' && Date.parse(expiresAt) <= Date.now() ? 'expired' : 'valid';
}
