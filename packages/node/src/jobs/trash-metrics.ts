/** Metrics of the trash. */
import { Counter, Gauge, type Registry } from 'prom-client';

/** The trash as `holdfast status` shows it. */
export interface TrashStatus {
  readonly volumes: number;
  /** That come back when it is emptied, once for all copies. */
  readonly bytes: number;
  /** Volumes that were removed just now, and are not in `bytes` yet. */
  readonly unmeasured: number;
  /** What was removed first. */
  readonly oldest?: { readonly volume: string; readonly until: string };
  /** Volumes may have to be deleted before their time. */
  readonly isSpaceLow: boolean;
}

/** Metrics of the trash, told by the leader of the system shard alone. */
export class TrashMetrics {
  readonly early: Counter;

  constructor(registry: Registry, status: () => TrashStatus | undefined) {
    this.early = new Counter({
      name: 'holdfast_trash_deleted_early_total',
      help: 'Removed volumes that were deleted before their time because space was short, by this peer as the leader',
      registers: [registry],
    });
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
}
