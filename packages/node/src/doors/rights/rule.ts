/** What all rules for calls of the framed protocol have in common. */
import type { VolumeRights } from '@holdfast/protocol';
import type { WireAnswer, WireRequest } from '@holdfast/wire';

/** A call of a restricted client. Its header has the shape that its method asks for. */
export interface RestrictedCall<Header = never, Answer = unknown> extends WireRequest<Header> {
  readonly rights: VolumeRights;
  /** Has the method answer the call, or the same call with another header. */
  readonly pass: (header?: object) => Promise<WireAnswer & { readonly header: Answer }>;
}

/** Throws a refusal, or passes the call on and returns as much of the answer as the client may see. */
export type WireRule = (call: RestrictedCall<never, never>) => Promise<WireAnswer>;
