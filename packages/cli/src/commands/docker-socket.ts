import { openCreateCheck, openLastingSocket } from '@holdfast/host/driver-sockets';
import { stopSignal } from '@holdfast/host/stop-signal';
import type { Command } from 'commander';
import { contextOf } from '../context.ts';

/** `holdfast docker-socket` */
export function addDockerSocket(program: Command): void {
  program
    .command('docker-socket')
    .description(
      "answer Docker while 'holdfast run' is stopped or paused, so that it does not wait; 'holdfast install', the file for Compose and the unit of systemd start it",
    )
    .action(async (_options: object, command: Command) => {
      const socket = await openLastingSocket(contextOf(command).dataDirectory);
      try {
        const check = await openCreateCheck();
        await stopSignal();
        check.close();
      } finally {
        socket.close();
      }
    });
}
