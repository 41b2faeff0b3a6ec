/** The control calls between hosts: their names and what they carry (MessagePack over gRPC). */

import type {
  BucketAccess,
  ClientRecord,
  ClusterMap,
  CopyGoal,
  DefaultSchedule,
  Epoch,
  MapUpdate,
  MirrorRecord,
  OperationAnswer,
  PeerNumber,
  RepositoryRecord,
  TierBytes,
  TokenRecord,
  View,
  ViewAnswers,
  VolumeRecord,
} from '@holdfast/protocol';
import type { RegistryAnswer, RegistryChange, RegistryCommand } from '@holdfast/registry';
import { z } from 'zod';

/** gRPC paths. */
export const RPC = {
  join: '/holdfast.v1.Membership/Join',
  renew: '/holdfast.v1.Membership/Renew',
  heartbeat: '/holdfast.v1.Membership/Heartbeat',
  map: '/holdfast.v1.Membership/Map',
  twin: '/holdfast.v1.Membership/Twin',
  meet: '/holdfast.v1.Membership/Meet',
  view: '/holdfast.v1.Membership/View',
  execute: '/holdfast.v1.Membership/Execute',
  freeze: '/holdfast.v1.Membership/Freeze',
  group: '/holdfast.v1.Membership/Group',
  callBack: '/holdfast.v1.Membership/CallBack',
  authority: '/holdfast.v1.Membership/Authority',
  survey: '/holdfast.v1.Recovery/Survey',
  recover: '/holdfast.v1.Recovery/Recover',
  run: '/holdfast.v1.Shards/Run',
  look: '/holdfast.v1.Shards/Look',
  pause: '/holdfast.v1.Shards/Pause',
  replica: '/holdfast.v1.Shards/Replica',
  figures: '/holdfast.v1.Shards/Figures',
  repository: '/holdfast.v1.Shards/Repository',
  disk: '/holdfast.v1.Shards/Disk',
  tiers: '/holdfast.v1.Shards/Tiers',
  shards: '/holdfast.v1.Shards/Status',
  digests: '/holdfast.v1.Shards/Digests',
  report: '/holdfast.v1.History/Report',
  history: '/holdfast.v1.History/Ask',
} as const;

/**
 * The answer of each call, by its name in {@link RPC}. Handlers and callers are both checked against it. Where the type belongs to
 * a package above this one, the file that serves the call adds its row with `declare module '@holdfast/rpc'`.
 */
export interface RpcAnswers {
  join: JoinAnswer;
  renew: RenewAnswer;
  heartbeat: HeartbeatAnswer;
  map: MapAnswer;
  twin: TwinAnswer;
  view: RegistryViewAnswers[RegistryView['view']];
  execute: RegistryAnswer;
  freeze: { readonly isFrozen: boolean };
  callBack: { readonly isReached?: boolean };
  run: OperationAnswer;
  look: ViewAnswers[View['view']];
  pause: OperationAnswer;
  tiers: TierBytes;
  recover: object;
  report: object;
}

type AnswersByPath = { [Name in keyof RpcAnswers as (typeof RPC)[Name]]: RpcAnswers[Name] };

/** The answer of the call with this path. */
export type RpcAnswer<Path extends string> = Path extends keyof AnswersByPath
  ? AnswersByPath[Path]
  : unknown;

const FACTS = z.strictObject({
  name: z.string().max(253),
  grpcAddress: z.string().max(300),
  wireAddress: z.string().max(300),
  adminAddress: z.string().max(300),
  discoveryAddress: z.string().max(300),
  zone: z.string().max(253),
  weight: z.number().min(0).max(1_000_000),
  incarnation: z.string().max(32),
});

/** What a host without a certificate sends; the only foreign bytes that come from anyone. */
export const JOIN_REQUEST = z.strictObject({
  token: z.string().max(256),
  /** PEM. */
  request: z.string().max(8_192),
  role: z.enum(['node', 'client', 'admin']),
  name: z.string().min(1).max(253),
  /** Of a peer. */
  facts: FACTS.extend({ isWitness: z.literal(true).exactOptional() }).optional(),
  /** The host is a member that has missed a replacement of the authority. Since feature level 3. */
  isReturn: z.literal(true).optional(),
});

/** See {@link JOIN_REQUEST}. */
export type JoinRequest = z.infer<typeof JOIN_REQUEST>;

/** What makes a host a member. */
export interface JoinAnswer {
  readonly clusterId: string;
  readonly clusterName: string;
  readonly ca: string;
  readonly cert: string;
  /** The keys of all authorities so far, oldest first, PEM: peers only, so that any of them can admit the next. */
  readonly caKey?: string;
  readonly number?: PeerNumber;
  readonly map: ClusterMap;
}

/** Asks for a certificate for the caller's present key and identity; PEM. */
export const RENEW = z.strictObject({ request: z.string().max(8_192) });

/** Answers {@link RENEW}. */
export interface RenewAnswer {
  readonly cert: string;
}

/** Asks the leader of the system shard how far the authority is replaced, and perhaps to begin. Since feature level 3. */
export const AUTHORITY_REQUEST = z.strictObject({
  begin: z.strictObject({ replaces: z.int().min(1), waitMs: z.int().min(0) }).optional(),
});

/** See {@link AUTHORITY_REQUEST}. */
export type AuthorityRequest = z.infer<typeof AUTHORITY_REQUEST>;

/** A heartbeat. */
export const HEARTBEAT = FACTS.omit({ name: true }).extend({
  /** Its disk takes no chunks any more: they are to be copied elsewhere. */
  isDiskFailed: z.boolean().optional(),
});

/** See {@link HEARTBEAT}. */
export type HeartbeatRequest = z.infer<typeof HEARTBEAT>;

/** See {@link HeartbeatRequest}. */
export interface HeartbeatAnswer {
  readonly epoch: Epoch;
}

/** Asks any peer for the map it has. */
export const MAP = z.strictObject({
  sinceEpoch: z.int().min(0),
  takesChanges: z.boolean().optional(),
});

/** See {@link MAP}. */
export type MapRequest = z.infer<typeof MAP>;

/** `map` is absent when the peer has none that is newer. */
export interface MapAnswer extends MapUpdate {
  /** Who answers. */
  readonly peer?: PeerNumber;
}

/** Tells a peer that does not listen yet whether another process answers under its number. */
export interface TwinAnswer {
  /** host:port of that process; absent when none has answered. */
  readonly address?: string;
}

const NAME = z.string().max(1_024);

/** A linearizable look at the registry, by the leader of the system shard. */
export const REGISTRY_VIEW = z.discriminatedUnion('view', [
  z.strictObject({ view: z.literal('token'), id: NAME }),
  z.strictObject({ view: z.literal('tokens') }),
  z.strictObject({ view: z.literal('clients') }),
  z.strictObject({ view: z.literal('volume'), name: NAME }),
  z.strictObject({ view: z.literal('volumes') }),
  z.strictObject({ view: z.literal('repositories') }),
  z.strictObject({ view: z.literal('trash') }),
  z.strictObject({ view: z.literal('copy-goals') }),
  z.strictObject({ view: z.literal('revision') }),
  z.strictObject({ view: z.literal('webhook') }),
  z.strictObject({ view: z.literal('bucket') }),
  z.strictObject({ view: z.literal('peer-key'), peer: z.int() }),
  z.strictObject({ view: z.literal('default-schedules') }),
  z.strictObject({ view: z.literal('mirrors') }),
]);

/** See {@link REGISTRY_VIEW}. */
export type RegistryView = z.infer<typeof REGISTRY_VIEW>;

/** Answers of {@link RegistryView}, by name. */
export interface RegistryViewAnswers {
  token: { readonly token?: TokenRecord };
  tokens: { readonly tokens: readonly TokenRecord[] };
  clients: { readonly clients: readonly ClientRecord[] };
  volume: { readonly volume?: VolumeRecord };
  volumes: { readonly volumes: readonly VolumeRecord[] };
  repositories: { readonly repositories: readonly RepositoryRecord[] };
  /** Those that were removed last first. */
  trash: { readonly volumes: readonly VolumeRecord[] };
  'copy-goals': { readonly goals: readonly CopyGoal[] };
  /** What a change of volumes takes as `since`. */
  revision: { readonly revision: number };
  /** Since feature level 3. */
  'default-schedules': { readonly defaults: readonly DefaultSchedule[] };
  /** Since feature level 3. With their secrets. */
  mirrors: { readonly mirrors: readonly MirrorRecord[] };
  /** The public key on record. Since feature level 3. */
  'peer-key': { readonly key?: string };
  /** A secret: only peers may ask for views. */
  webhook: { readonly url?: string };
  /** Likewise. */
  bucket: { readonly bucket?: BucketAccess };
}

/** A change to be made by the leader of the system shard; answered by a RegistryAnswer, refusals travel as errors. */
export const EXECUTE = z.strictObject({
  command: z.strictObject({
    v: z.literal(1),
    id: z.string().min(1).max(64),
    time: z.iso.datetime(),
    change: z.custom<RegistryChange>(isNamed, 'a change is an object with the name of its kind'),
  }),
});

function isNamed(change: unknown): change is RegistryChange {
  return typeof (change as { op?: unknown } | null)?.op === 'string';
}

/** A change with a new id and the caller's time around it. */
export function commandOf(change: RegistryChange, id: string, now: number): RegistryCommand {
  return { v: 1, id, time: new Date(now).toISOString(), change };
}
