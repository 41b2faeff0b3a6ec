/** What a restricted client needs for a call. Other callers never meet these rules. */
import {
  HoldfastError,
  type VolumeNumber,
  type VolumeRight,
  type VolumeRights,
} from '@holdfast/protocol';

/** What a rule may ask the cluster. */
export interface RightLookups {
  /** The names of all volumes by number, as of now, with those in the trash. Throws outages. */
  readonly volumeNames: () => Promise<(volume: VolumeNumber) => string | undefined>;
  /** The volumes as far as this peer knows them without a quorum. */
  readonly knownVolumes: () => Promise<readonly { readonly name: string }[]>;
}

/** A call of a restricted client. */
export interface GuardedCall<Request, Answer> extends RightLookups {
  readonly request: Request;
  readonly rights: VolumeRights;
  /** Whether it came by the framed protocol. */
  readonly isWire: boolean;
  /** Has the handler answer the call, or the same call with another request. */
  readonly pass: (request?: Request) => Promise<Answer>;
}

/** Throws a refusal, or passes the call on and returns as much of the answer as the client may see. */
export type Right<Request, Answer> = (call: GuardedCall<Request, Answer>) => Promise<Answer>;

/** For what tells of no volume, and changes none. */
export function open<Request, Answer>({ pass }: GuardedCall<Request, Answer>): Promise<Answer> {
  return pass();
}

/** How a request names its volume. With a number, a call follows that volume whatever its name is. */
type OfVolume = { readonly number?: VolumeNumber | undefined } & (
  | { readonly volume: string }
  | { readonly name: string }
);

/** A right to the volume in the request's field `volume`, or else in `name`. */
export function needs(right: VolumeRight) {
  return async <Request extends OfVolume, Answer>(call: GuardedCall<Request, Answer>) => {
    const request: OfVolume = call.request;
    call.rights.check(right, 'volume' in request ? request.volume : request.name);
    if (request.number !== undefined) await checkNumbered(call, right, request.number);
    return call.pass();
  };
}

/** A right to each of the request's `volumes`. */
export function needsForAll(right: VolumeRight) {
  return async <Request extends { readonly volumes: readonly OfVolume[] }, Answer>(
    call: GuardedCall<Request, Answer>,
  ) => {
    for (const request of call.request.volumes)
      await needs(right)({ ...call, request, pass: () => Promise.resolve() });
    return call.pass();
  };
}

/** The right to write to the volume whose number is in the field `volume`. */
export async function byWriter<Request extends { readonly volume: VolumeNumber }, Answer>(
  call: GuardedCall<Request, Answer>,
): Promise<Answer> {
  await checkNumbered(call, 'write', call.request.volume);
  return call.pass();
}

/** Checks a right to a volume that a call names by number. Throws NOT_FOUND if the client may not see it, and FORBIDDEN. */
export async function checkNumbered(
  { rights, volumeNames }: Pick<GuardedCall<never, never>, 'rights' | 'volumeNames'>,
  right: VolumeRight,
  volume: VolumeNumber,
): Promise<void> {
  const name = (await volumeNames())(volume);
  if (name === undefined || !rights.allows('read', name))
    throw new HoldfastError('NOT_FOUND', 'there is no volume of that number');
  rights.check(right, name);
}

/** For a list of `volumes`: takes out those that the client may not see. */
export async function ownVolumes<
  Request,
  Answer extends { readonly volumes: readonly { readonly name: string }[] },
>({ rights, pass }: GuardedCall<Request, Answer>): Promise<Answer> {
  const answer = await pass();
  return { ...answer, volumes: visible(rights, answer.volumes) };
}

/** Those of the volumes that the client may see. */
export function visible<T extends { readonly name: string }>(
  rights: VolumeRights,
  volumes: readonly T[],
): T[] {
  return volumes.filter(({ name }) => rights.allows('read', name));
}

/** The refusal of what no grant allows. */
export function closed(what: string): HoldfastError {
  return new HoldfastError(
    'FORBIDDEN',
    `the token of this host is restricted to some volumes, and does not allow ${what}; do it on a peer`,
  );
}
