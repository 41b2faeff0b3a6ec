/** Cuts a list of volumes into pages: thousands of them do not fit into one message. */
import type { VolumePage } from '@holdfast/api/shapes/volume';
import type { VolumeRecord } from '@holdfast/protocol';

/** A message has space for 4 KiB of each. */
const PAGE_VOLUMES = 1_024;

/** The next volumes whose number is above `after`. */
export function volumePage(all: readonly VolumeRecord[], after = 0): VolumePage {
  const rest = all.filter(({ number }) => number > after).sort((a, b) => a.number - b.number);
  const last = rest[PAGE_VOLUMES - 1];
  if (last === undefined || rest.length === PAGE_VOLUMES) return { volumes: rest };
  return { volumes: rest.slice(0, PAGE_VOLUMES), next: last.number };
}
