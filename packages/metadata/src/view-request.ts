import type { SessionId, View, VolumeNumber } from '@holdfast/protocol';

/** A query about one volume on behalf of a session. */
export interface ViewRequest<V extends View = View> {
  readonly session: SessionId;
  readonly volume: VolumeNumber;
  readonly view: V;
}
