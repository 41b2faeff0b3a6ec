/** Keeps a mount acceptable to its cluster: its build and its certificate. */
import type { ClusterClient } from '@holdfast/client';
import { codeOf, HoldfastError } from '@holdfast/protocol';
import { withDeadline } from '@holdfast/runtime';
import { log } from './log.ts';
import type { DaemonOptions } from './options.ts';
import { renewBy } from './renewal.ts';

/** Milliseconds that a new mount on a host without a peer waits to hear whether the cluster accepts its build. */
const FIRST_ANSWER_MS_MAX = 2_000;

/** Throws NEWER_FORMAT if this build is below the cluster's feature level. Beside a peer, the data directory has told that already. */
export async function refuseOldBuild({ cluster }: ClusterClient): Promise<void> {
  if (cluster.identity.number !== undefined) return;
  // A mount also starts while no peer answers.
  await withDeadline('the map', FIRST_ANSWER_MS_MAX, () => cluster.ready()).catch(
    (cause: Error) => {
      if (codeOf(cause) === 'OTHER_VERSION')
        throw new HoldfastError('NEWER_FORMAT', cause.message, { cause });
    },
  );
}

/** Renews the host's certificate when that is due, through the program of `--renew-by`. */
export function watchCertificate(client: ClusterClient, options: DaemonOptions): void {
  client.watchCertificate({
    renew: async () => {
      const { renewBy: program, dataDirectory } = options;
      if (program === undefined) throw new HoldfastError('BAD_CONFIG', 'no --renew-by was given');
      await renewBy(program, dataDirectory);
    },
    report: (event, fields) => log.warn({ event, ...fields }),
  });
}
