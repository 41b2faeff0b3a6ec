import type { Command } from 'commander';
import { contextOf } from '../context.ts';
import { table } from '../output.ts';

/** `holdfast client …` */
export function addClient(program: Command): void {
  const client = program.command('client').description('list and remove hosts that only mount');
  client
    .command('ls')
    .description('list the clients, with their tokens and rights')
    .action(async (_options: unknown, command: Command) => {
      const { admin, output } = contextOf(command);
      const { clients } = await admin('GET /v1/clients');
      output.result(clients, () =>
        table(
          ['NAME', 'TOKEN', 'VOLUMES', 'JOINED'],
          clients.map((one) => [one.name, one.token, one.volumes?.join() ?? 'all', one.joinedAt]),
        ),
      );
    });
  client
    .command('rm <name>')
    .description("revoke a client's certificate: its connections are cut, and its name is free")
    .action(async (name: string, _options: unknown, command: Command) => {
      const { admin, output } = contextOf(command);
      await admin('DELETE /v1/clients/{name}', { name });
      output.result({ removed: name }, () => [
        `client '${name}' removed; with an empty data directory, it can join again while its token is valid`,
      ]);
    });
}
