import type { Command } from 'commander';
import { contextOf } from '../context.ts';
import { sinceRevision } from '../since.ts';

/** `holdfast volume release` */
export function addVolumeRelease(volume: Command): void {
  volume
    .command('release <name>')
    .description('forget that a host uses a volume, when that host is gone for good')
    // Not --host: on every command that names the peer to ask.
    .requiredOption('--from <host>', 'name of the host, as volume ls shows it under USED ON')
    .option(
      '--force',
      'even if that host is up, or is not a peer, so that the cluster cannot know whether it is',
    )
    .action(async (name: string, options: { from: string; force?: boolean }, command: Command) => {
      const { admin, output } = contextOf(command);
      const request = {
        name,
        host: options.from,
        force: options.force,
        since: await sinceRevision(admin),
      };
      const { volume: released } = await admin(
        'DELETE /v1/volumes/{name}/attachments/{host}',
        request,
      );
      const users = released.attachedTo.join(', ') || 'no host';
      output.result(released, () => [
        `volume ${name} is released from ${options.from}; used on: ${users}`,
      ]);
    });
}
