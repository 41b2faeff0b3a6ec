/** Releases volumes from hosts that are gone. */
import type { ChangeOf, RegistryResult } from './commands.ts';
import { refuseLateRelease } from './late-changes.ts';
import { checkHostName } from './names.ts';
import type { RegistryRecords } from './records.ts';
import { refuse } from './results.ts';
import { detach } from './volumes.ts';

/** See the change's own description. */
export function release(records: RegistryRecords, change: ChangeOf<'release'>): RegistryResult {
  const { name, host, force } = change;
  const wrong = checkHostName(host);
  if (wrong !== undefined) return refuse('BAD_REQUEST', wrong);
  const volume = records.volumeNamed(name);
  if (volume === undefined) return refuse('NOT_FOUND', `there is no volume '${name}'`);
  const { attachedTo } = volume.record;
  if (!attachedTo.includes(host)) {
    const users = attachedTo.length === 0 ? 'no host does' : `these do: ${attachedTo.join(', ')}`;
    const message = `host '${host}' does not use volume '${name}'; ${users}`;
    return refuse('NOT_FOUND', message, { attachedTo });
  }
  const late = refuseLateRelease(volume, change);
  if (late !== undefined) return late;
  const reason = force ? undefined : whyPerhapsAlive(records, host);
  if (reason !== undefined) return refuse('CONFLICT', `${reason}, or force it`, { host });
  return detach(records, { op: 'detach', name, host });
}

/** A host is gone for good: it uses no volume any more. */
export function detachEverywhere(records: RegistryRecords, host: string): void {
  const used = [...records.volumes.values()].filter(({ record }) =>
    record.attachedTo.includes(host),
  );
  for (const { record } of used) detach(records, { op: 'detach', name: record.name, host });
}

/** Undefined when the host is known to be gone; else what speaks against that, and what to do. */
function whyPerhapsAlive(records: RegistryRecords, host: string): string | undefined {
  const peer = records.peerNamed(host)?.record;
  if (peer === undefined) {
    return `host '${host}' is not a peer, so nobody knows whether it is alive: make sure that it is off`;
  }
  switch (peer.state) {
    case 'down':
    case 'out':
      return undefined;
    case 'up':
    case 'draining':
      return `host '${host}' is ${peer.state}: stop the containers there that use the volume`;
  }
}
