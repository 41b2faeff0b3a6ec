/** What all rules for calls of the framed protocol have in common. */
import { HoldfastError, type VolumeRights } from '@holdfast/protocol';
import type { WireAnswer, WireRequest } from '@holdfast/wire';

/** A call of a restricted client. Its header has the shape that its method asks for. */
export interface RestrictedCall<Header = never, Answer = unknown> extends WireRequest<Header> {
  readonly rights: VolumeRights;
  /** Has the method answer the call, or the same call with another header. */
  readonly pass: (header?: object) => Promise<WireAnswer & { readonly header: Answer }>;
}

/** Throws a refusal, or passes the call on and returns as much of the answer as the client may see. */
export type WireRule = (call: RestrictedCall<never, never>) => Promise<WireAnswer>;

/** The refusal of what no grant allows. */
export function closed(what: string): HoldfastError {
  return new HoldfastError(
    'FORBIDDEN',
    `the token of this host is restricted to some volumes, and does not allow ${what}; do it on a peer`,
  );
}
