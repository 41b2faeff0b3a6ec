/** What the handlers of all calls have in common. */
import type { CallerRole } from '@holdfast/api/call';
import type { Family, TypesOf } from '@holdfast/api/table';
import { HoldfastError, type VolumeRights } from '@holdfast/protocol';

/** Who has made a call. */
export interface ApiCaller {
  readonly name: string;
  readonly role: CallerRole;
  /** Of a restricted client. */
  readonly rights?: VolumeRights | undefined;
  /** Of the certificate, if the caller has one. */
  readonly serial?: string;
}

/** What a handler knows beside the request. */
export interface CallContext<Answer = unknown> {
  readonly caller: ApiCaller;
  /** Whether the call came by the framed protocol. */
  readonly isWire: boolean;
  /** The caller has gone: what was ended with Ctrl-C must not take effect minutes later. */
  readonly signal: AbortSignal;
  /** Sends one line before the last, in a call that answers with lines. */
  readonly send?: (line: Answer) => void;
}

type Handler<Types> = Types extends { request: infer Request; answer: infer Answer }
  ? (request: Request, context: CallContext<Answer>) => Promise<Answer> | Answer
  : never;

/** A handler for each call of a family. It gets only requests of the right shape, from callers who may make them. */
export type HandlersOf<Of extends Family> = {
  readonly [Name in keyof TypesOf<Of>]: Handler<TypesOf<Of>[Name]>;
};

/** A handler for each call of the table. */
export type ApiHandlers = { readonly [Of in Family]: HandlersOf<Of> };

/** A host without a peer speaks only for itself. Throws FORBIDDEN. */
export function checkActsFor(
  caller: ApiCaller,
  host: string,
  advice = "see 'holdfast volume release'",
): void {
  if (caller.role !== 'client' || caller.name === host) return;
  throw new HoldfastError(
    'FORBIDDEN',
    `the certificate of '${caller.name}' does not allow changes for host '${host}'; ${advice}`,
  );
}

/** Without the fields that are undefined: to the registry, that is not the same as absent. */
export function present<T extends object>(
  fields: T,
): { [Field in keyof T]: Exclude<T[Field], undefined> } {
  const there = Object.entries(fields).filter(([, value]) => value !== undefined);
  return Object.fromEntries(there) as { [Field in keyof T]: Exclude<T[Field], undefined> };
}

/** The refusal of a name that no volume has. */
export function noSuchVolume(name: string, hint = ''): HoldfastError {
  return new HoldfastError('NOT_FOUND', `there is no volume '${name}'${hint}`);
}
