/** The versions of the wire protocol and of the on-disk format. */
import { HoldfastError } from './errors/errors.ts';

/** The highest feature level that this build supports. */
export const FEATURE_LEVEL = 1;

/**
 * Version of the protocol between hosts: frames, gRPC calls, and the fields of both. Raise it with each
 * change that an older release would misunderstand: hosts of different versions refuse each other.
 */
export const PROTOCOL_VERSION = 1;

/**
 * Version of all that lies in a data directory. Raise it with each change that an older release would
 * misread: it then refuses the directory. A newer release has to read older ones.
 */
export const DATA_VERSION = 1;

/** The error for a peer with another protocol version, worded for the host with version `here`. */
export function otherProtocol(version: {
  readonly here: number;
  readonly there: number;
}): HoldfastError {
  const { here, there } = version;
  const older = here < there ? 'this host' : 'the other host';
  return new HoldfastError(
    'OTHER_VERSION',
    `this host speaks version ${here} of Holdfast's protocol, the other host version ${there}; upgrade ${older}`,
    { detail: { here, there } },
  );
}

/** Checks what the file VERSION of a data directory says. Throws NEWER_FORMAT, CORRUPT. */
export function checkDataVersion(dataDirectory: string, text: string): void {
  const version = Number(text.trim());
  if (!Number.isInteger(version) || version < 1) {
    throw new HoldfastError(
      'CORRUPT',
      `${dataDirectory}/VERSION is damaged: it should hold a number`,
    );
  }
  if (version > DATA_VERSION) {
    throw new HoldfastError(
      'NEWER_FORMAT',
      `${dataDirectory} was written by a newer version of Holdfast (data format ${version}, this one knows ${DATA_VERSION}); install that version or a newer one on this host`,
    );
  }
}
