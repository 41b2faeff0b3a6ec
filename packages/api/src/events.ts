/** The events that calls leave in the cluster's history. */
import type { PeerNumber, VolumeNumber } from '@holdfast/protocol';

/** A call that has succeeded. */
export interface AnsweredCall<Request, Answer> {
  readonly request: Request;
  readonly answer: Answer;
  /** ISO 8601. */
  readonly calledAt: string;
  /** As it was before the call, which may have removed the peer. */
  readonly peerName: (peer: PeerNumber) => string;
  /** By this peer's replica of the registry. */
  readonly volumeName: (volume: VolumeNumber) => string;
}

/** Something that a caller has done. */
export interface UserAction {
  readonly kind: string;
  /** The rest of a sentence that begins with the caller, such as "created volume 'db'". */
  readonly did: string;
  readonly volume?: string | undefined;
  /** The host that it is about; the caller's own by default. */
  readonly host?: string | undefined;
}
