/** Lends a client of the cluster to a request, for what the admin API cannot do: files and backups. */
import type { ClusterClient } from '@holdfast/client';
import { HoldfastError } from '@holdfast/protocol';
import { connectToCluster } from '@holdfast/volume-jobs/this-host';

/** Requests that may have a client at a time. Each may keep 64 MiB of chunks. */
const CLIENTS_MAX = 8;

/** Each request has its own client, like a command. So an idle dashboard holds no session, lock or delegation. */
export class ClusterWork {
  readonly #dataDirectory: string;
  #running = 0;

  constructor(dataDirectory: string) {
    this.#dataDirectory = dataDirectory;
  }

  /** Throws EBUSY when too many run, UNREACHABLE, and what the work throws. */
  async run<T>(work: (client: ClusterClient) => Promise<T>): Promise<T> {
    if (this.#running >= CLIENTS_MAX)
      throw new HoldfastError(
        'EBUSY',
        `this host already runs ${CLIENTS_MAX} downloads, restores or listings; try again when one has ended`,
      );
    this.#running++;
    try {
      const client = await connectToCluster(this.#dataDirectory);
      try {
        return await work(client);
      } finally {
        await client.close();
      }
    } finally {
      this.#running--;
    }
  }
}
