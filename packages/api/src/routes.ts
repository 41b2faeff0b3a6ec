/** How a call looks in HTTP. The door and the client both go by this. */

/** A method and a path, with fields of the request in braces. */
export type Route = `${'GET' | 'POST' | 'PATCH' | 'DELETE'} /v1/${string}`;

/** Fields that say which state the caller has seen (docs/decisions/0028-late-changes.md). They are never in a body. */
const CONDITIONS: ReadonlySet<string> = new Set(['since', 'number']);

/** The two parts of a route. */
export function splitRoute(route: Route): { readonly method: string; readonly path: string } {
  const [method = '', path = ''] = route.split(' ');
  return { method, path };
}

function hasBody(route: Route): boolean {
  return route.startsWith('POST') || route.startsWith('PATCH');
}

/** Where a field of the request stands. */
export function placeOf(route: Route, field: string): 'path' | 'query' | 'body' {
  if (route.includes(`{${field}}`)) return 'path';
  return hasBody(route) && !CONDITIONS.has(field) ? 'body' : 'query';
}

/** A request as HTTP carries it. */
export interface RouteRequest {
  readonly method: string;
  /** With its query. */
  readonly path: string;
  readonly body?: object;
}

/** Puts the fields of a request in their places. Those that are undefined are left out. */
export function requestOf(route: Route, fields: object): RouteRequest {
  const given = Object.entries(fields).filter(([, value]) => value !== undefined);
  const places = Object.groupBy(given, ([field]) => placeOf(route, field));
  const inPath = new Map(places.path);
  const { method, path: pattern } = splitRoute(route);
  const path = pattern.replaceAll(/\{(\w+)\}/g, (_, field: string) =>
    encodeURIComponent(inPath.get(field)),
  );
  const query = new URLSearchParams(places.query).toString();
  return {
    method,
    path: query === '' ? path : `${path}?${query}`,
    ...(hasBody(route) && { body: Object.fromEntries(places.body ?? []) }),
  };
}
