import { Attachments, type AttachmentsOptions } from '@holdfast/attachment';
import { DOCKER_USER } from '@holdfast/attachment/mount-counts';

/** Docker's attachments on a host h1 that has no mount, with their records in `directory`. */
export function attachmentsIn(
  directory: string,
  parts: Required<Pick<AttachmentsOptions, 'cluster' | 'engine' | 'log'>>,
): Attachments {
  return new Attachments({
    ...parts,
    host: 'h1',
    user: DOCKER_USER,
    mountRoot: '/nowhere',
    directory,
  });
}
