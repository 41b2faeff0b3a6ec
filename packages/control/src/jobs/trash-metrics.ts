/** Metrics of the trash. */
import { Gauge, type Registry } from 'prom-client';

/** The trash as `holdfast status` shows it. */
export interface TrashStatus {
  readonly volumes: number;
  /** That come back when it is emptied, once for all copies. */
  readonly bytes: number;
  /** Volumes that were removed just now, and are not in `bytes` yet. */
  readonly unmeasured: number;
  /** What was removed first. */
  readonly oldest?: { readonly volume: string; readonly until: string };
  /** Space is short, and emptying the trash would help. */
  readonly isSpaceLow: boolean;
}

/** Registers the metrics of the trash, told by the leader of the system shard alone. */
export function registerTrashMetrics(
  registry: Registry,
  status: () => TrashStatus | undefined,
): void {
  const gauge = (name: string, help: string, value: (trash: TrashStatus) => number): void => {
    new Gauge({
      name: `holdfast_trash_${name}`,
      help: `${help}; from the leader of the system shard`,
      registers: [registry],
      collect() {
        this.reset();
        const trash = status();
        if (trash !== undefined) this.set(value(trash));
      },
    });
  };
  gauge('volumes', 'Removed volumes that can be brought back', ({ volumes }) => volumes);
  gauge('bytes', 'Bytes that removed volumes take, once for all copies', ({ bytes }) => bytes);
}
