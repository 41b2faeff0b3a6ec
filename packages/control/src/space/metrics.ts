/** Metrics of the space that a peer has for data. */
import type { StoreSpace } from '@holdfast/chunk-store';
import { withDeadline } from '@holdfast/runtime';
import { Gauge, type Registry } from 'prom-client';

/** Milliseconds that a scrape waits for the disk. */
const DISK_MS = 1_000;

/** Registers them. `space` is asked at each scrape. */
export function observeSpace(registry: Registry, space: () => Promise<StoreSpace>): void {
  const gauge = (name: string, help: string, field: keyof StoreSpace): void => {
    new Gauge({
      name,
      help,
      registers: [registry],
      async collect() {
        // The other metrics are needed most when the disk has failed or hangs.
        const known = await withDeadline('the disk', DISK_MS, space).catch(() => undefined);
        if (known === undefined) this.remove({});
        else this.set(known[field]);
      },
    });
  };
  gauge('holdfast_space_total_bytes', "Bytes of this peer's disk, or its capacity", 'totalBytes');
  gauge('holdfast_space_free_bytes', 'Bytes that this peer has free for data', 'freeBytes');
}
