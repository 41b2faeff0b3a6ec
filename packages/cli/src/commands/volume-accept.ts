import type { Command } from 'commander';
import { contextOf } from '../context.ts';

/** `holdfast volume accept` */
export function addVolumeAccept(volume: Command): void {
  volume
    .command('accept <names...>')
    .description(
      'let containers use volumes as they are, although a restore into them has not finished, or a rebuild had no backup of them',
    )
    .action(async (names: readonly string[], _options: unknown, command: Command) => {
      const { admin, output } = contextOf(command);
      const volumes: { name: string; wasIncomplete: boolean }[] = [];
      for (const name of names)
        volumes.push({ name, ...(await admin('POST /v1/volumes/{name}/accept', { name })) });
      output.result({ volumes }, () =>
        volumes.map(({ name, wasIncomplete }) =>
          wasIncomplete
            ? `volume ${name} is accepted as it is, and containers may use it`
            : `volume ${name} was not waiting to be accepted`,
        ),
      );
    });
}
