import { hostMounts } from '@holdfast/host/mounts/host-mounts';
import { stopReason } from '@holdfast/host/stop-signal';
import { bytesText, HoldfastError } from '@holdfast/protocol';
import { refuseContainerPath } from '@holdfast/volume-jobs/container-files';
import type { SnapshotCopyCounts } from '@holdfast/volume-jobs/snapshot-copy';
import { connectToCluster } from '@holdfast/volume-jobs/this-host';
import { copied } from '@holdfast/volume-jobs/work-done';
import type { Command } from 'commander';
import { contextOf } from '../context.ts';
import { filesText, ProgressLine } from '../progress.ts';
import { Warnings } from '../warnings.ts';

/** `holdfast snapshot cp` */
export function addCopy(snapshot: Command): void {
  snapshot
    .command('cp <volume@name[/path]> <destination>')
    .description(
      'copy a file, a directory or a whole snapshot, with all attributes, to a path of this host or to VOLUME:/PATH, completely or not at all; if the destination is a directory, the copy goes into it',
    )
    .option('--overwrite', 'replace what has that name already, a directory with everything in it')
    .action(
      async (
        text: string,
        destination: string,
        { overwrite = false }: { readonly overwrite?: boolean },
        command: Command,
      ) => {
        const { dataDirectory, output } = contextOf(command);
        const { copyFromSnapshot, parseCopyDestination, parseCopySource } = await import(
          '@holdfast/volume-jobs/snapshot-copy'
        );
        const from = parseCopySource(text);
        const to = parseCopyDestination(destination);
        if (to.where === 'host') await refuseContainerPath(to.path, 'copy to VOLUME:/PATH');
        const line = new ProgressLine('copy', output);
        const warnings = new Warnings(output, () => line.end());
        const client = await connectToCluster(dataDirectory);
        try {
          const report = {
            signal: stopReason((signal) => `stopped by ${signal}; nothing is left behind`),
            onExpected: line.expect.bind(line),
            onProgress: ({ files, bytes }: SnapshotCopyCounts) => line.update({ files, bytes }),
            onWarning: (path: string, what: string) => warnings.add(path, what),
          };
          const { to: shown, counts } = await copyFromSnapshot(
            client,
            { from, to, overwrite, dataDirectory, mounts: hostMounts(dataDirectory) },
            report,
          ).catch((error: unknown) => {
            throw explained(error);
          });
          line.end();
          output.result({ copied: text, to: shown, ...counts, warnings: warnings.count }, () => [
            `${text} is copied to ${shown}: ${filesText(copied(counts))}, ${bytesText(counts.bytes)}`,
          ]);
        } finally {
          line.end();
          warnings.end();
          await client.close();
        }
      },
    );
}

/** Says what to do about a name that is taken. */
function explained(error: unknown): unknown {
  if (!(error instanceof HoldfastError) || error.code !== 'EEXIST') return error;
  return new HoldfastError('EEXIST', `${error.message}; --overwrite replaces it`, {
    cause: error,
  });
}
