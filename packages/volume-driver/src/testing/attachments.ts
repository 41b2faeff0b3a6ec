import { Attachments } from '@holdfast/attachment';
import type { VolumeBackend } from '../backend.ts';
import { DOCKER_USER } from '../mounts.ts';
import { QuietLog } from './quiet-log.ts';

/** The attachments of a host h1 that has no mount, with their records in `directory`. */
export function attachmentsIn(directory: string, cluster: VolumeBackend): Attachments {
  const place = { mountRoot: '/nowhere', directory };
  return new Attachments({ cluster, host: 'h1', user: DOCKER_USER, log: new QuietLog(), ...place });
}
