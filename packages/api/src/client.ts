/** The typed client of both doors. It imports only the types of the table, so a command does not wait for its schemas to load. */
import { type RouteRequest, requestOf } from './routes.ts';
import type { Received } from './shapes/received.ts';
import type { AnyCallTypes } from './table.ts';

type ByRoute = { [Types in AnyCallTypes as Types['route']]: Types };
type ByMethod = { [Types in AnyCallTypes as Types['method']]: Types };

/** A route of the admin API, such as 'GET /v1/volumes/{name}'. */
export type AdminRoute = keyof ByRoute;
/** The fields of its path, query and body, side by side. */
export type AdminRequest<Of extends AdminRoute> = Omit<
  ByRoute[Of]['asked'],
  ByRoute[Of]['wireOnly']
>;
/** Its answer, or one line of it. */
export type AdminAnswer<Of extends AdminRoute> = Received<ByRoute[Of]['shown']>;

/** How one call is made. */
export interface AdminOptions<Line> {
  readonly signal?: AbortSignal | undefined;
  /** Gets the lines of a route that answers with several, as they come, and may throw. The last one is also the answer. */
  readonly onLine?: (line: Line) => void;
}

type Arguments<Request, Line> =
  Record<never, never> extends Request
    ? [request?: Request, options?: AdminOptions<Line>]
    : [request: Request, options?: AdminOptions<Line>];

/** Calls the admin API. Throws what the peer has answered, or UNREACHABLE. */
export type Admin = <Of extends AdminRoute>(
  route: Of,
  ...rest: NoInfer<Arguments<AdminRequest<Of>, AdminAnswer<Of>>>
) => Promise<AdminAnswer<Of>>;

/** Carries a request to a peer, and returns the JSON of a success. */
export type AdminTransport = (
  request: RouteRequest,
  options: AdminOptions<unknown>,
) => Promise<unknown>;

/** The client of the peer that a transport reaches. */
export function adminClient(send: AdminTransport): Admin {
  const untyped = (route: AdminRoute, request: object = {}, options: AdminOptions<unknown> = {}) =>
    send(requestOf(route, request), options);
  return untyped as Admin;
}

/** A method of the framed protocol that the table has, such as 'registry.volume-create'. */
export type RegistryMethod = keyof ByMethod;
/** Its request. */
export type RegistryRequest<Of extends RegistryMethod> = ByMethod[Of]['asked'];
/** Its answer. */
export type RegistryReply<Of extends RegistryMethod> = ByMethod[Of]['answer'];
