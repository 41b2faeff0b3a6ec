/** What a row of the table of calls consists of. */
import type { TokenRole } from '@holdfast/protocol';
import { z } from 'zod';
import type { AnsweredCall, UserAction } from './events.ts';
import type { Right } from './rights/right.ts';
import type { Route } from './routes.ts';

/** A viewer has no certificate: only the dashboard's server passes that role on. */
export type CallerRole = TokenRole | 'viewer';

/** For what changes the cluster as a whole, or shows a secret. */
export const ADMINS = ['node', 'admin'] as const;
/** Every host with a certificate. */
export const MEMBERS = [...ADMINS, 'client'] as const;
/** For what changes nothing, and shows no secret and no file. */
export const EVERYONE = [...MEMBERS, 'viewer'] as const;

/**
 * Which peer answers a method of the framed protocol. Others say NOT_LEADER, and the client goes on to the leader.
 * A `confirmed-leader` first has a quorum confirm it, and checks that the caller still waits: one that has stalled finds calls
 * which its successor has answered long ago, and would undo what was done since.
 */
export type Answerer = 'any-peer' | 'leader' | 'confirmed-leader';

type Fields<Shape extends z.ZodRawShape> = z.output<z.ZodObject<Shape>>;

interface Row<
  Shape extends z.ZodRawShape,
  Answer,
  Shown,
  HttpRoute extends Route,
  Method extends string,
  WireOnly extends keyof Shape,
> {
  /** One sentence. The OpenAPI document shows it. */
  readonly summary: string;
  /** All fields side by side. routes.ts says where each of them stands in a request of HTTP. */
  readonly request: Shape;
  readonly answer: z.ZodType<Answer>;
  readonly roles: readonly CallerRole[];
  /** What a restricted client needs for it. Without this, it is refused. */
  readonly right?: NoInfer<Right<Fields<Shape>, Answer>>;
  /** The event of a call that has succeeded. Its sentence must have no secret of the request or the answer. */
  readonly event?: NoInfer<(call: AnsweredCall<Fields<Shape>, Answer>) => UserAction | undefined>;
  /** For commands, the dashboard and users' programs. Any peer answers. */
  readonly http?: {
    readonly route: HttpRoute;
    /** Fields of the request that the route does not take. */
    readonly without?: readonly WireOnly[];
    /** If the route's answer is another one than that of the framed protocol. */
    readonly shown?: {
      readonly answer: z.ZodType<Shown>;
      readonly of: NoInfer<(answer: Answer) => Shown>;
    };
    /** `long`: the time grows with the cluster. `lines`: answers come one by one, as JSON lines. */
    readonly pace?: 'long' | 'lines';
  };
  /** For mounts, drivers and workers. Builds of the feature level before call these too, so none is renamed. */
  readonly wire?: { readonly method: Method; readonly by: Answerer };
}

/** The types of one call. Handlers and clients are derived from them. */
export interface CallTypes {
  /** As the handler gets it. */
  readonly request: object;
  /** As a caller writes it. */
  readonly asked: object;
  readonly answer: unknown;
  readonly shown: unknown;
  readonly route: Route;
  readonly method: string;
  readonly wireOnly: PropertyKey;
}

/** A row as the doors see it. */
export interface Call<Types extends CallTypes = CallTypes>
  extends Row<z.ZodRawShape, unknown, unknown, Route, string, string> {
  /** Only for the type checker. */
  readonly types?: Types;
}

/** Makes a row, and checks that its parts fit its request and its answer. */
export function call<
  Shape extends z.ZodRawShape,
  Answer,
  Shown = Answer,
  const HttpRoute extends Route = never,
  const Method extends string = never,
  const WireOnly extends keyof Shape = never,
>(
  row: Row<Shape, Answer, Shown, HttpRoute, Method, WireOnly>,
): NoInfer<
  Call<{
    request: Fields<Shape>;
    asked: z.input<z.ZodObject<Shape>>;
    answer: Answer;
    shown: Shown;
    route: HttpRoute;
    method: Method;
    wireOnly: WireOnly;
  }>
> {
  return row as never;
}

/** The answer of a method of the framed protocol, which only peers give and nobody checks. */
export function trusted<Answer>(): z.ZodType<Answer> {
  return z.custom<Answer>();
}
