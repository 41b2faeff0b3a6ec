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
        const stopped = stopSignal();
        // Not sooner: when the host boots, Docker waits for the sockets.
        const { createLog } = await import('@holdfast/runtime/create-log');
        createLog('info', 'docker-socket').info({ event: 'socket.listening' });
        await stopped;
        check.close();
      } finally {
        socket.close();
      }
    });
}
